import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import { encode } from '@ipld/dag-cbor';
import { expect, test, vi } from 'vitest';
import { sealStream } from '../../../outside/age.ts';
import { BackupRunner } from '../../../agent/data/backups/backup-runner.ts';
import { ResticWorkspace } from '../../../agent/data/backups/restic/workspace.ts';
import { CLUSTER_ENTRY } from '../../../agent/data/backups/cluster-archive.ts';
import { originalWatch, signOfOriginal } from '../../../agent/data/backups/cluster/original-cluster.ts';
import { restoreCluster } from '../../../agent/data/backups/cluster/restore-cluster.ts';
import { changeAndMirror } from '../../../agent/data/backups/copies/restore-volume.ts';
import { finishRecovery } from '../../../agent/data/backups/finish-recovery.ts';
import { AgentHistories } from '../../../agent/data/backups/wal-history/histories.ts';
import { recoverFromBackup } from '../../../agent/data/backups/recover-volume.ts';
import { packEntries } from '../../../agent/data/lib/tar-entries.ts';
import type { BackupId } from '../../../src/ids.ts';
import { FORMAT } from '../../../src/ledger/format.ts';
import { emptyLedger, withStoredOps } from '../../../src/ledger/ledger.ts';
import { FROM_HISTORY } from '../../../src/ledger/volumes/recovery-types.ts';
import { FileBlobs } from '../../api/file-blobs.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';
import { addonId, createAddon, settleAddon } from '../../ledger/addon-builders.ts';
import { blobId, cluster, createApp, NOON } from '../../ledger/builders.ts';
import { sealedWith, theftOf } from '../../ledger/theft-commands.ts';
import { A, B, C, mirrorWith, REF, testDir, volumeStage } from '../volumes/volume-stage.ts';

/** The volume's host is down, and B has two backups. */
function lostVolume() {
  const { ledger, parts, report } = volumeStage(C);
  for (const backup of ['00000001', '00000002'] as BackupId[])
    ledger.run({
      type: 'volume.backup',
      ...REF,
      backup,
      kept: { archive: blobId(backup), bytes: 1, peer: B },
    });
  report(A, {}, 'down');
  const stage = vi.fn(async () => '00000000000000cc');
  const untilWriterStopped = vi.fn(async () => {});
  const others = {
    mirrors: { untilWriterStopped },
    localPeer: { ...parts.localPeer, command: () => Promise.reject(new Error('Took over')) },
    volumes: { restores: { stage } },
    addons: { serverApp: () => null },
    servers: { checkArrival: async () => ({ obstacle: null }), finishRestore: async () => [] },
  };
  const recover = () => recoverFromBackup({ ...parts, ...others } as never, { ...REF, backup: null });
  return { report, stage, recover, untilWriterStopped };
}

test('a backup does not replace a volume whose app may run, and stops that app only after the transfer', async () => {
  const { stage, recover, untilWriterStopped } = lostVolume();
  untilWriterStopped.mockRejectedValue(new Error('Still on'));
  await expect(recover()).rejects.toThrow('Still on');
  expect(stage).toHaveBeenCalledOnce();
});

test('a backup does not replace a volume whose host returns during the transfer', async () => {
  const { report, stage, recover } = lostVolume();
  await expect(recover()).rejects.toThrow('Took over');
  stage.mockImplementation(async () => {
    report(A);
    return '00000000000000cc';
  });
  await expect(recover()).rejects.toThrow('is alive');
});

test('a recovery falls back neither on an older backup nor on an empty volume', async () => {
  const { report, stage, recover } = lostVolume();
  stage.mockRejectedValueOnce(new Error('Damaged'));
  await expect(recover()).rejects.toThrow('Damaged');
  report(B, {}, 'down');
  await expect(recover()).rejects.toThrow('no reachable backup');
});

test.for([
  [
    'waiting',
    false,
    ['lock out', 'locked', 'waiting', 'other password', 'load', 'loaded', "app's password", 'open'],
  ],
  ['waiting', true, ['lock out', 'locked', 'waiting', 'other password', 'failure']],
  ['loaded', false, ['lock out', 'locked', "app's password", 'open']],
  ['open', false, ['lock out', 'locked']],
] as const)(
  'a recovered database is loaded once, while its app is locked out (%s, fails: %s)',
  async ([stage, fails, expected]) => {
    const { ledger, parts, volume } = volumeStage();
    for (const command of [createAddon(), settleAddon(1, 'provisioned')]) ledger.run(command);
    const steps: string[] = [];
    const take = async (step: string) => {
      const before = steps.length;
      await turn();
      steps.push(steps.length === before ? step : `${step} too early`);
    };
    const others = {
      localPeer: {
        ...parts.localPeer,
        when: async () => true,
        command: ({ progress }: { progress: string | { stage: string } }) =>
          take(typeof progress === 'string' ? progress : progress.stage),
      },
      addons: {
        serverApp: (service: string) => (service === 'kith-postgresql' ? ledger.app().id : null),
        lockOut: () => take('lock out'),
        withOtherPassword: () => 'closed',
        revive: (addon: unknown) => take(addon === 'closed' ? 'other password' : "app's password"),
      },
      histories: () => ({
        survey: async () => ({ spans: [{ from: 0, to: 1 }] }),
        rollBack: () => (fails ? Promise.reject(new Error('Damaged')) : take('load')),
      }),
    };
    const databases = [{ addon: addonId(1), stage, dump: { id: FROM_HISTORY, at: 1 } }];
    const server = { app: ledger.app(), volume: volume(), recovery: { files: null, databases } };
    await finishRecovery({ ...parts, ...others } as never, server as never, databases as never).catch(() =>
      steps.push('failure'),
    );
    expect(steps).toEqual(expected);
  },
);

test('a rollback does not touch the database if the replay fails at its end', async () => {
  const restore = vi.fn();
  async function* replay() {
    yield Buffer.from('half a dump');
    throw new Error('Cut off');
  }
  const parts = {
    ...volumeStage().parts,
    blobs: new FileBlobs(await testDir()),
    engine: { connect: async () => 1, replay },
    addons: { restore },
  };
  const found = { from: 0, span: { from: 0, baseBytes: 1, start: 0, end: 1 } };
  const rollback = { server: REF.app, from: {}, into: {}, found, at: 0 };
  await expect(new AgentHistories(parts as never).rollBack(rollback as never, parts.closing)).rejects.toThrow(
    'Cut off',
  );
  expect(restore).not.toHaveBeenCalled();
});

test('restored files count as copied only after a later round to the live copy', async () => {
  const { parts, show } = volumeStage();
  show({ mirror: mirrorWith() });
  const steps: string[] = [];
  const refresh = vi.fn(async () => void steps.push('round'));
  const restore = () =>
    changeAndMirror(
      { ...parts, mirrors: { refresh } } as never,
      REF,
      async () => void steps.push(await turn('change')),
    );
  expect([await restore(), steps]).toEqual([true, ['change', 'round']]);
  refresh.mockRejectedValue(new Error('Cut off'));
  expect(await restore()).toBe(false);
});

test.for([
  ['an app', [A], ['blog']],
  ['another host', [A, B], []],
] as const)('a restore does not replace a cluster with %s', async ([, peers, names]) => {
  const localPeer = { peers: () => peers, view: () => ({ names: new Set<string>(names) }) };
  await expect(restoreCluster({ localPeer } as never, {} as never, () => {})).rejects.toThrow('already has');
});

test.for([
  [
    'durably records a restore before it switches to the restored cluster',
    false,
    ['replace restored.json', 'adopt'],
  ],
  ['discards a restore if an app was created meanwhile', true, ['discard', 'conflict']],
] as const)('a host %s', async ([, getsApp, expected]) => {
  const [disk, running] = [new WatchedDisk(), cluster(1)[0]!];
  const saved = encode({
    format: FORMAT,
    seed: createHash('sha256').update('peer 0').digest(),
    keys: {},
    ops: [],
  });
  const entry = { name: CLUSTER_ENTRY, size: saved.length, chunks: [saved] };
  const file = sealStream(packEntries(Readable.from([entry])), 'secret', 1);
  const host = {
    name: 'shed',
    dir: { path: disk.dir },
    seed: () => Buffer.alloc(32, 9),
    blobs: { list: () => [] },
    keys: { add() {}, create: () => 'a'.repeat(16) },
    localPeer: { peers: () => [], view: () => running.view },
    stageLedger: async () => ({
      load: async () => withStoredOps(emptyLedger(), running.ops, NOON),
      close: async () => getsApp && running.run(createApp()),
      discard: async () => disk.note('discard'),
    }),
    adopt: async () => disk.note('adopt'),
  };
  const asked = { file, passphrase: 'secret', target: null, name: null, isRehearsal: false };
  const restore = () =>
    restoreCluster(host as never, asked as never, () => {}).catch(({ code }: { code: string }) =>
      disk.note(code),
    );
  expect(await disk.steps(restore)).toEqual(expected);
});

test('a restored cluster yields to an original that still runs', async () => {
  const { parts, ledger } = volumeStage();
  const view = { ...ledger.view, standing: 'provisional', addresses: new Map([['192.0.2.1', {}]]) } as never;
  const end = new AbortController();
  const command = vi.fn(async (_command: unknown) => {});
  const host = {
    ...parts,
    closing: end.signal,
    localPeer: { peers: () => [], view: () => view, command },
    mesh: { probePort: async () => 'open' },
    isPeerAt: async () => true,
    isAddressAnswered: async () => true,
  } as never;
  const hosts = [{ peer: 'original', addrs: ['/ip4/192.0.2.2/tcp/1'] }] as never;
  expect(await signOfOriginal(host, view, hosts)).toContain('answers');
  expect(await signOfOriginal(host, view, [])).toContain('is in use');
  await originalWatch(host, { hosts, at: Date.now() } as never).run(end.signal);
  expect(command.mock.lastCall?.[0]).toEqual({ type: 'cluster.standing', standing: 'rehearsal' });
});

test('the keys do not leave the cluster under a passphrase that a stolen host knows', async () => {
  const { ledger, parts } = volumeStage();
  for (const step of theftOf(C, 'b'.repeat(16))) ledger.run(step);
  const command = vi.fn(async (_command: unknown) => []);
  const host = {
    ...parts,
    localPeer: { ...parts.localPeer, command },
    addons: { serverApp: () => null },
    resticWorkspace: new ResticWorkspace(await testDir()),
  };
  const target = { type: 'directory', peer: B, path: await testDir() };
  const schedule = {
    id: 'all',
    subject: { type: 'cluster' },
    target,
    passphrase: sealedWith('a'.repeat(16), 'old'),
  };
  await new BackupRunner(host as never, null as never).run(schedule as never, true, false);
  expect(JSON.stringify(command.mock.lastCall)).toContain('A stolen host has the passphrase');
});
