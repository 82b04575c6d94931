import { hash } from 'node:crypto';
import { chmodSync, existsSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { readCopy } from '../../../agent/data/backups/copies/read-copy.ts';
import { makeSnapshot } from '../../../agent/data/backups/restic/make-snapshot.ts';
import { Restic } from '../../../agent/data/backups/restic/restic.ts';
import { SiteClient } from '../../../agent/data/backups/sites/site-client.ts';
import { undeleteBackups } from '../../../agent/data/backups/sites/undelete-backups.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';
import { A, B, volumeStage } from '../volumes/volume-stage.ts';

const NAME = 'kith-data.restic';
const ID = 'a'.repeat(64);

test.for([true, false])(
  'reading a backup removes only a blob that it has fetched (held: %s)',
  async (isHeld) => {
    const [disk, remove] = [new WatchedDisk({ blob: 'data' }), vi.fn()];
    const blobs = { has: () => isHeld, path: () => disk.at('blob'), fetch: async () => {}, remove };
    const parts = { ...volumeStage().parts, blobs, holders: () => [] };
    await Array.fromAsync(readCopy(parts as never, { blob: hash('sha256', 'data'), peer: B } as never, null));
    expect(remove).toHaveBeenCalledTimes(isHeld ? 0 : 1);
  },
);

test.for([
  ['stays if it has a config', 'config', true],
  ['stays if it has a snapshot', `snapshots/${ID}`, true],
  ['stays if it has data', `data/aa/${ID}`, true],
  ['goes if it is otherwise empty', 'data/', false],
] as const)("a repository's key %s", async ([, file, stays]) => {
  const key = `backups/${NAME}/keys/${ID}`;
  const disk = new WatchedDisk({
    [key]: 'key',
    [`backups/${NAME}/${file}`]: 'x',
    restic: '#!/bin/sh\necho restic 0.14.0',
  });
  chmodSync(disk.at('restic'), 0o755);
  vi.stubEnv('PATH', `${disk.dir}:${process.env['PATH']}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  using _ = vi.spyOn(Restic.prototype, 'run').mockRejectedValue(new Error('restic has started'));
  const resticWorkspace = {
    noted: async () => [],
    isShared: () => false,
    use: (_signal: unknown, work: () => unknown) => work(),
  };
  const parts = { ...volumeStage().parts, dir: { path: disk.dir }, resticWorkspace };
  const [repository, job] = [{ name: NAME, target: { type: 'peer', peer: A } }, { signal: parts.closing }];
  await expect(makeSnapshot(parts as never, repository as never, disk.dir, job as never)).rejects.toThrow(
    'restic has started',
  );
  expect(existsSync(disk.at(key))).toBe(stays);
});

test('undeleting removes only unrecorded snapshots that it has brought back to a repository in use', async () => {
  const { parts, show } = volumeStage();
  const runs = [{ file: { name: NAME, sha256: 'recorded', restic: {} } }];
  Object.assign(show({}), { backups: { schedules: new Map(), runs } });
  const snapshots = ['running'];
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(SiteClient.prototype, 'names').mockResolvedValue(
    new Map([NAME, 'kith-unknown.restic'].map((name) => [name, 0])),
  );
  vi.spyOn(SiteClient.prototype, 'list').mockImplementation(async () =>
    snapshots.map((name) => ({ name, size: 0 })),
  );
  vi.spyOn(SiteClient.prototype, 'ask').mockImplementation(async () =>
    snapshots.push('recorded', 'unfinished'),
  );
  const remove = vi.spyOn(SiteClient.prototype, 'remove').mockResolvedValue();
  await undeleteBackups({ ...parts, store: { all: () => [] } } as never, 'leeds');
  expect(remove.mock.calls).toEqual([[`${NAME}/snapshots/unfinished`]]);
});
