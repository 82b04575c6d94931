import { existsSync, mkdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { removeExpired, tidyRepository } from '../../../agent/data/backups/after-backup.ts';
import { destroyBackup } from '../../../agent/data/backups/backup-files.ts';
import { BackupRunner } from '../../../agent/data/backups/backup-runner.ts';
import { HistoryDuty } from '../../../agent/data/backups/wal-history/history-duty.ts';
import { extendSpan } from '../../../agent/data/backups/wal-history/span-files.ts';
import { StoreKeeper } from '../../../agent/data/backups/wal-history/store-keeper.ts';
import { Stores } from '../../../agent/data/backups/wal-history/stores.ts';
import { DirectoryStorage } from '../../../agent/data/backups/directory-storage.ts';
import { freeSpace, pendingNotes } from '../../../agent/data/backups/restic/upkeep.ts';
import { DelayedDeletions } from '../../../agent/data/backups/sites/delayed-deletions.ts';
import { TargetChecks } from '../../../agent/data/backups/target-checks.ts';
import { expiredOfSchedule } from '../../../src/data/backups/retention.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { BackupRun, BackupSchedule } from '../../../src/ledger/backups/backup-types.ts';
import { A, B, REF, testDir, volumeStage } from '../volumes/volume-stage.ts';
import { DIRECT_CALLS } from '../../../agent/data/backups/folder-helper/file-calls.ts';
import { openStorage } from '../../../agent/data/backups/open-storage.ts';
import { placeId } from '../../../src/ledger/backups/schedule-names.ts';

const DAY_MS = 86_400_000;
const REPOSITORY = { target: { type: 'peer', peer: A }, name: 'repository', passphrase: null } as const;
const SCHEDULE: BackupSchedule = {
  id: 'nightly',
  subject: { type: 'volume', app: REF.app, name: 'data' },
  target: REPOSITORY.target,
  cron: '0 0 * * *',
  zone: 'UTC',
  keep: 2,
  passphrase: null,
  repository: REPOSITORY.name,
  isEnded: false,
};
const fail = () => Promise.reject(new Error('It failed'));
const snapshot = (serial: number) => String(serial).repeat(64);

function runOf(serial: number, change: Partial<BackupRun> = {}): BackupRun {
  const file = {
    name: REPOSITORY.name,
    sha256: snapshot(serial),
    bytes: 1,
    restic: {},
    passphrase: null,
  } as never;
  return {
    id: String(serial) as never,
    schedule: SCHEDULE.id,
    serial,
    attempts: 1,
    peer: A,
    at: 0,
    file,
    error: null,
    ...change,
  };
}

/** A host whose repository has the snapshots `stored`. */
async function host(stored: number[], runs: BackupRun[], schedules = [SCHEDULE]) {
  const [stage, path] = [volumeStage(), await testDir()];
  const root = join(path, 'backups', REPOSITORY.name);
  mkdirSync(join(root, 'snapshots'), { recursive: true });
  for (const file of ['config', ...stored.map((serial) => `snapshots/${snapshot(serial)}`)])
    writeFileSync(join(root, file), 'x');
  const backups = { checks: new Map(), schedules: new Map(schedules.map((each) => [each.id, each])), runs };
  const [view, command, notes] = [{ ...stage.ledger.view, backups }, vi.fn(), new Map<string, number[]>()];
  const resticWorkspace = {
    claim: () => null,
    isShared: () => false,
    noted: async (name: string) => (notes.get(name) ?? []).map((serial) => `snapshots/${snapshot(serial)}`),
    dropNote: async () => {},
    use: async () => {},
  };
  const localPeer = { self: A, view: () => view, peers: () => [], command };
  const parts = {
    ...stage.parts,
    localPeer,
    dir: { path },
    volumes: { drop: async () => {}, runningRestores: async () => [] },
    resticWorkspace,
  } as never;
  const left = () => stored.filter((serial) => existsSync(join(root, 'snapshots', snapshot(serial))));
  return { parts, path, root, view, command, notes, resticWorkspace, left };
}

test('only good backups of the same schedule displace a backup, and only while the target is there', async () => {
  const others = [runOf(6, { schedule: 'other' }), runOf(5, { point: 1 }), runOf(4, { error: 'Incomplete' })];
  const { parts, left } = await host([1, 2, 3, 4, 5, 6], [...others, runOf(3), runOf(2), runOf(1)]);
  await removeExpired(parts, SCHEDULE, false);
  expect(left()).toContain(1);
  await removeExpired(parts, SCHEDULE, true);
  expect(left()).toEqual([2, 3, 4, 5, 6]);
});

test('a backup does not expire while a restore reads it', async () => {
  const { parts, left } = await host([1, 2, 3, 4], [runOf(4), runOf(3), runOf(2), runOf(1)]);
  const volumes = { drop: async () => {}, runningRestores: async () => [{ backup: '1' }] };
  await removeExpired({ ...(parts as object), volumes } as never, SCHEDULE, true);
  expect(left()).toEqual([1, 3, 4]);
});

test("a restore point's snapshot stays while the point needs it, or no newer backup exists", async () => {
  const { view } = await host([], [runOf(3, { point: 0 }), runOf(2, { point: 1 }), runOf(1, { point: 0 })]);
  expect(expiredOfSchedule(view, SCHEDULE)).toMatchObject([{ serial: 1 }]);
});

test('a backup keeps its record until its file is gone', async () => {
  const [{ parts, command }, run] = [await host([1], []), runOf(1)];
  using _ = vi.spyOn(DirectoryStorage.prototype, 'remove').mockImplementation(fail);
  await expect(destroyBackup(parts, { schedule: SCHEDULE, run, file: run.file! })).rejects.toThrow(
    'It failed',
  );
  expect(command).not.toHaveBeenCalled();
});

test("a rehearsal neither deletes nor prunes the real cluster's backups", async () => {
  const [{ parts, path, view }, run] = [await host([1], []), runOf(1)];
  Object.assign(view, { standing: 'rehearsal' });
  const target = { type: 'directory', peer: A, path: join(path, 'backups') } as const;
  await expect(
    destroyBackup(parts, { schedule: { ...SCHEDULE, target }, run, file: run.file! }),
  ).rejects.toThrow('rehearsal');
  using list = vi.spyOn(DirectoryStorage.prototype, 'list');
  await freeSpace(parts, { ...REPOSITORY, target });
  expect(list).not.toHaveBeenCalled();
});

test("a restored cluster leaves its original's backups and leftovers until the owner confirms", async () => {
  const { parts, path, view, left } = await host([1, 2, 3], [runOf(3), runOf(2), runOf(1)]);
  const target = { type: 'directory', peer: A, path: join(path, 'backups') } as const;
  const leftover = join(target.path, 'kith-old.kith-partial');
  writeFileSync(leftover, 'x');
  utimesSync(leftover, 0, 0);
  const tidy = async (spared: readonly string[]) => {
    Object.assign(view.backups, { spared: new Set(spared) });
    await openStorage(parts, target).prepare();
    await removeExpired(parts, { ...SCHEDULE, target }, true);
    return [left(), existsSync(leftover)];
  };
  expect(await tidy([placeId(target)])).toEqual([[1, 2, 3], true]);
  expect(await tidy([])).toEqual([[2, 3], false]);
});

test('a failed backup removes only its own snapshots that are neither recorded nor pending', async () => {
  const { parts, notes, left } = await host([1, 2, 3, 4], [runOf(1)]);
  notes.set(REPOSITORY.name, [1, 2]).set(pendingNotes(REPOSITORY.name), [3]);
  await tidyRepository(parts, SCHEDULE.id, REPOSITORY, {
    error: 'Cut off',
    hasFile: false,
    signal: new AbortController().signal,
  });
  expect(left()).toEqual([1, 3, 4]);
});

test.for<[string, Parameters<typeof host>, boolean]>([
  ['goes once nothing uses it', [[], [], []], false],
  ['stays for a snapshot that the ledger lacks', [[1], [], []], true],
  ['stays for a recorded backup', [[], [runOf(1)], []], true],
  ['stays for a schedule', [[], [], [SCHEDULE]], true],
])('a repository %s', async ([, content, stays]) => {
  const { parts, path, root, resticWorkspace } = await host(...content);
  // The workspace runs no prune, so only the version is asked of this restic.
  writeFileSync(join(path, 'restic'), '#!/bin/sh\necho restic 0.14.0', { mode: 0o755 });
  vi.stubEnv('PATH', `${process.env['PATH']}:${path}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.spyOn(resticWorkspace, 'use').mockRejectedValueOnce(new Error('A backup holds the lock'));
  for (const exists of [true, stays]) {
    await freeSpace(parts, REPOSITORY);
    expect(existsSync(join(root, 'config'))).toBe(exists);
  }
});

test('a backup site keeps a deleted file for a full week of running time', async () => {
  const root = await testDir();
  const deletions = new DelayedDeletions(DIRECT_CALLS, root);
  mkdirSync(join(root, '.deleted'));
  const setHour = (hour: number) => writeFileSync(join(root, '.deleted/hour'), String(hour));
  setHour(1_000);
  writeFileSync(join(root, 'file'), '');
  await deletions.add('file');
  setHour(1_000 + 7 * 24 - 1);
  for (const isKept of [true, false]) {
    await deletions.passHour();
    expect((await deletions.find('file')) !== null).toBe(isKept);
  }
});

const LIMITS = { days: 7, budgetBytes: 1024 ** 3 };

/** A rollback history with one span. */
async function history() {
  const server = { position: 100, now: DAY_MS, system: '1', keptFrom: 0 };
  const disk = { names: new Set<string>(), refuses: /^$/, catalogue: [] as Uint8Array[] };
  const source = {
    head: async () => ({
      ...server,
      major: 15,
      timeline: 1,
      lineage: '',
      serverAt: server.now,
      askedAt: server.now,
      answeredAt: server.now,
    }),
    sizeMiB: async () => 1,
    keep: async (position: number) => void (server.keptFrom = Math.max(server.keptFrom, position)),
    fingerprint: async (_head: unknown, end: number) => String(end),
    wal: () => [],
    base: () => [Buffer.from('base')],
  };
  const files = {
    prepare: async () => {
      if (disk.catalogue.length === 0) throw new PlatformError('not_found', 'No catalogue');
    },
    mustFit: async () => {},
    read: () => disk.catalogue,
    has: async (name: string) => disk.names.has(name),
    remove: async (name: string) => disk.names.delete(name),
    write: async (name: string, chunks: AsyncIterable<Uint8Array>) => {
      if (disk.refuses.test(name)) await fail();
      const content = await Array.fromAsync(chunks);
      if (name.endsWith('.json')) disk.catalogue = content;
      return disk.names.add(name).size;
    },
  };
  const engine = {
    connect: (_app: unknown, _signal: unknown, work: (open: object) => unknown) => work(source),
  };
  const open = () =>
    new StoreKeeper(
      { ...volumeStage().parts, engine } as never,
      'server' as never,
      () => files as never,
      () => server.now,
    );
  await open().round(LIMITS);
  return { server, source, disk, files, open };
}

test('a server keeps its WAL until the history has stored and recorded it', async () => {
  const { server, source, disk, open } = await history();
  const { head } = source;
  source.head = () => head().finally(() => (server.position += 100));
  server.position = 200;
  for (disk.refuses of [/wal/, /json/]) await expect(open().round(LIMITS)).rejects.toThrow('It failed');
  expect(server.keptFrom).toBe(0);
  disk.refuses = /^$/;
  await open().round(LIMITS);
  expect((await open().catalogue()).spans).toMatchObject([{ end: server.keptFrom }]);
});

test('a base backup goes only after the catalogue has given it up', async () => {
  const { server, disk, open } = await history();
  expect(await open().retire(LIMITS)).toBe(false);
  [server.now, disk.refuses] = [30 * DAY_MS, /json/];
  await expect(open().retire(LIMITS)).rejects.toThrow('It failed');
  expect(disk.names).toContain('1.base');
});

test('time that the history does not cover expires no base backup', async () => {
  const { server, disk, open } = await history();
  Object.assign(server, { now: 30 * DAY_MS, system: 'restored' });
  await open().round(LIMITS);
  expect([...disk.names].filter((name) => name.endsWith('.base'))).toEqual(['1.base', '2.base']);
});

test('an unreadable catalogue is not taken for an empty one', async () => {
  const { files, open } = await history();
  files.prepare = fail;
  await expect(open().round(LIMITS)).rejects.toThrow('It failed');
});

test('WAL of a server that went back does not continue a span', async () => {
  const { files, source, open } = await history();
  const [span] = (await open().catalogue()).spans;
  source.fingerprint = async () => 'other';
  expect(await extendSpan(files as never, source as never, span!)).toMatchObject({ ending: 'diverged' });
});

test('a run deletes no backup until its outcome is recorded, nor without its target', async () => {
  const { parts, command, left } = await host([1, 2, 3], [runOf(3), runOf(2), runOf(1)]);
  const volumes = { backup: fail, status: fail, drop: async () => {}, runningRestores: async () => [] };
  const runner = new BackupRunner(
    { ...(parts as object), volumes, addons: { serverApp: () => null }, blobs: { write: fail } } as never,
    fail,
  );
  command.mockRejectedValueOnce(new Error('Not stored')).mockResolvedValue([]);
  await expect(runner.run(SCHEDULE, true, false)).rejects.toThrow('Not stored');
  using _ = vi.spyOn(TargetChecks.prototype, 'whyNot').mockResolvedValueOnce('Not mounted');
  await runner.run(SCHEDULE, true, false);
  expect(left()).toEqual([1, 2, 3]);
  await runner.run(SCHEDULE, true, false);
  expect(left()).toEqual([2, 3]);
});

test("a rehearsal adds nothing to the real cluster's backups, and deletes none of its history", async () => {
  const { parts, path, view } = await host([], []);
  const target = { type: 'directory', peer: A, path } as const;
  const histories = new Map([[REF.app, { stores: [{ id: 'real', keeper: A, target }] }]]);
  Object.assign(view, { standing: 'rehearsal', histories });
  await expect(new BackupRunner(parts, fail).run({ ...SCHEDULE, target }, true, false)).rejects.toThrow(
    'rehearsal',
  );
  for (const verb of ['round', 'retire', 'delete'] as const)
    await expect(new Stores(parts).ask(verb, { server: REF.app, store: 'real' })).rejects.toThrow(
      'rehearsal',
    );
});

test.for<[string, string[], { failing?: string; isGone?: boolean; isRemoved?: boolean }]>([
  ['is forgotten once it has expired', ['round', 'retire', 'forget'], { isGone: true }],
  ['stays until it has expired', ['round', 'retire'], {}],
  ['stays while it does not answer', ['round', 'retire'], { failing: 'retire' }],
  ['stays while its successor fails', ['round'], { failing: 'round' }],
  ["is only read if it may be another cluster's", ['round', 'list'], { isRemoved: true }],
])("a history's former store %s", async ([, expected, { failing, isGone = false, isRemoved }]) => {
  const [{ parts, report, show }, end] = [volumeStage(), new AbortController()];
  const stores = [
    { id: 'new', keeper: A, target: REPOSITORY.target, key: null },
    { id: 'former', keeper: B, target: { type: 's3' }, key: null },
  ];
  Object.assign(show({}, { ports: new Map([['db', {}]]) as never }), {
    histories: new Map([
      [REF.app, { isOn: true, target: REPOSITORY.target, days: 7, problem: null, stores }],
    ]),
    members: new Map([[B, { state: isRemoved === true ? 'removed' : 'member' }]]),
  });
  report(A, { dynos: [{ app: REF.app, type: 'db', phase: 'up' } as never] });
  const steps: string[] = [];
  const ask = async (verb: string) => {
    steps.push(verb);
    if (verb === failing) throw new Error('It failed');
    return verb === 'retire' ? isGone : { problem: null, spans: [{ to: DAY_MS }] };
  };
  const localPeer = {
    ...parts.localPeer,
    when: async () => end.abort(),
    command: async () => steps.push('forget'),
  };
  const all = { ...parts, localPeer, engine: { connect: async () => 1 } };
  await new HistoryDuty(
    all as never,
    { ask, expiryTime: () => 7 * DAY_MS } as never,
    REF.app,
    end.signal,
  ).run();
  expect(steps).toEqual(expected);
});
