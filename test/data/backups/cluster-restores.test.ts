import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { ClusterRestores } from '../../../agent/data/backups/cluster/cluster-restores.ts';
import { writeRestoreRecord } from '../../../agent/data/backups/cluster/restore-record.ts';
import type { BackupParts } from '../../../agent/data/backups/parts.ts';
import { Recoveries } from '../../../agent/data/backups/recoveries.ts';
import { HostSetbacks } from '../../../agent/monitoring/notifications/host-setbacks.ts';
import type { VolumeId } from '../../../src/ids.ts';
import { appId, clusterWithApp } from '../../ledger/builders.ts';

test('the doctor reports a failed restore until it is finished', async () => {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'kith-restore-'));
  const [peer] = clusterWithApp(1);
  if (peer === undefined) throw new Error('No peer');
  const [app, volume, copy] = [appId(1), appId(2) as string as VolumeId, 'a'.repeat(16)];
  peer.run({ type: 'volume.create', app, volume, name: 'data', place: { peer: peer.id, copy } });
  let now = 0;
  const setbacks = new HostSetbacks(join(dir.path, 'setbacks'), pino({ enabled: false }), () => now);
  const localPeer = {
    self: peer.id,
    view: () => peer.view,
    peers: () => [],
    when: async (isMet: () => boolean) => isMet(),
  };
  const parts = { dir, setbacks, localPeer, closing: new AbortController().signal } as unknown as BackupParts;
  const cluster = peer.view.cluster ?? '';
  await writeRestoreRecord(parts, { cluster, source: null, at: 0, hosts: [], notes: [], isFinished: false });
  const restores = new ClusterRestores(parts, new Recoveries(parts));

  await expect(restores.finish(null)).rejects.toThrow('not ready');
  now += 30 * 24 * 3_600_000;
  expect(setbacks.problems(peer.view, 'pi', [])).toMatchObject([
    { id: 'restore_unfinished', message: expect.stringContaining('not ready') },
  ]);

  peer.run({ type: 'volume.ready', app, volume, by: peer.id, copy });
  await restores.finish(null);
  expect(setbacks.problems(peer.view, 'pi', [])).toEqual([]);
});
