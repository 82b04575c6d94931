import { randomBytes } from 'node:crypto';
import { PassThrough } from 'node:stream';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { FRESH_MS, TagChecks } from '../../../agent/api/updates/tag-checks.ts';
import { runPointJob } from '../../../agent/deploys/updates/point-job.ts';
import type { PointParts } from '../../../agent/deploys/updates/point-steps.ts';
import { runCli } from '../../../cli/lib/line/run-cli.ts';
import { mustFindApp } from '../../../src/api/app.ts';
import { backupResource } from '../../../src/api/data/backup.ts';
import { expiredOfSchedule } from '../../../src/data/backups/retention.ts';
import type { BackupId, BlobId, OpId, PeerId, VolumeId } from '../../../src/ids.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { activeBackupSchedules, backupRunsOf } from '../../../src/ledger/backups/backup-duties.ts';
import { pointSchedules, withoutOthersPoints } from '../../../src/ledger/backups/point-schedules.ts';
import type { Command } from '../../../src/ledger/command.ts';
import { FORMAT } from '../../../src/ledger/format.ts';
import { runningImage } from '../../../src/ledger/images/running-image.ts';
import { BACKUPS_IN_REACH } from '../../../src/ledger/reach.ts';
import { pointsOf, runningJob } from '../../../src/ledger/restore-points/points.ts';
import { wantedSlots } from '../../../src/dynos/placement/wanted.ts';
import { unfinishedUpdates } from '../../../src/monitoring/problems/checks/unfinished-updates.ts';
import { as, letIn, tokenFor } from '../../api/callers.ts';
import { startApi, type Harness } from '../../api/harness.ts';
import { fakeWorld, runKith, type Ran } from '../../cli/run-kith.ts';
import { blobId, sealed, slugOf, WEB } from '../../ledger/builders.ts';
import { policyOf } from '../../../src/ledger/protection/policy.ts';

const POINTS = '/kith/apps/wiki/restore-points';
const REPOSITORY = 'kith-restic-0123456789abcdef';
const LIMITS = { stopMs: 10, retry: { firstMs: 1, maxMs: 1 } };
const volume = '00000000-0000-4000-8000-000000000001' as VolumeId;
const archives = new Map<BlobId, string>();
let api: Harness;
/** The volume's content. `test/docker/updates.test.ts` uses real volumes, which cannot fail on demand. */
let data: string;
let pulls: number;

const app = (): App => mustFindApp(api.localPeer.view(), 'wiki');
const write = (command: Command): unknown =>
  api.localPeer.write(command, { user: 'ann@example.com', request: null });
const isRunning = (): boolean => wantedSlots(api.localPeer.view()).length > 0;
const problems = (statuses = api.localPeer.peers()): readonly unknown[] =>
  unfinishedUpdates({ view: api.localPeer.view(), statuses, now: Date.now() }, app());
const fail = (): Promise<never> => Promise.reject(new Error('The disk is full'));
const unplugged = (): Promise<never> => Promise.reject(new Error('The disk is not mounted'));

beforeEach(async () => {
  pulls = 0;
  const pull = (): never => {
    pulls += 1;
    throw new PlatformError('invalid_params', 'The image is unusable');
  };
  const check = async () => ({ status: 'available', digest: 'newer' }) as const;
  api = await startApi({ images: { pull, check, store: fail, architectures: fail, probe: fail } });
  archives.clear();
  announce();
  await api.call('POST', '/apps', { name: 'wiki' });
  write({
    type: 'volume.create',
    app: app().id,
    volume,
    name: 'data',
    place: { peer: api.localPeer.self, copy: 'a'.repeat(16) },
  });
  write({ type: 'volume.ready', app: app().id, volume, by: api.localPeer.self, copy: 'a'.repeat(16) });
  install('old');
});
afterEach(() => api[Symbol.asyncDispose]());

function announce(): void {
  api.localPeer.statuses.length = 0;
  api.localPeer.announce({ blobs: [...archives.keys()] });
}

function install(version: string): void {
  const { id } = app();
  const origin = { image: 'registry.invalid/wiki:1', digest: version, commands: {} };
  write({ type: 'release.deploy', app: id, slug: { ...slugOf(version), origin }, description: '' });
  write({ type: 'volume.mount', app: id, volume, mount: { process: WEB, path: `/data/${version}` } });
  write({ type: 'container.update', app: id, process: WEB, settings: { hostname: version }, files: {} });
  data = version;
}

function state(): readonly unknown[] {
  const { volumes, containers } = app();
  return [
    data,
    runningImage(app())?.origin.digest,
    volumes.get(volume)?.mount?.path,
    containers.get(WEB)?.settings.hostname,
  ];
}

async function store(): Promise<BackupId> {
  const backup = randomBytes(4).toString('hex') as BackupId;
  const kept = { peer: api.localPeer.self, archive: blobId(data), bytes: 1 };
  archives.set(kept.archive, data);
  announce();
  write({ type: 'volume.backup', app: app().id, volume, backup, kept });
  return backup;
}

/** Names the snapshot's folder after the state of the app. */
async function snapshot(schedule: string, point?: number): Promise<OpId> {
  const restic = { folder: isRunning() ? 'running' : 'stopped', sentBytes: 1 };
  const file = { name: REPOSITORY, sha256: blobId(data), bytes: 1, passphrase: null, restic };
  const outcome = { schedule, attempts: 1, peer: api.localPeer.self, at: Date.now(), file, error: null };
  write({ type: 'backup.run', outcome: { ...outcome, ...(point !== undefined && { point }) } });
  return api.localPeer.view().backups.runs[0]?.id as OpId;
}

async function restoreBackup(_: unknown, archive: BlobId): Promise<void> {
  data = archives.get(archive) ?? 'missing';
}

async function work(
  faults: Partial<PointParts['volumes']> = {},
  signal = new AbortController().signal,
): Promise<string> {
  const id = app().restorePoints?.job?.id ?? '';
  const parts = {
    localPeer: api.localPeer,
    volumes: { store, restoreBackup, status: async () => ({ bytes: 2 ** 40, doing: null }), ...faults },
    backups: {
      run: snapshot,
      mustHaveSnapshot: unplugged,
      restoreVolume: fail,
      whyNoRestic: async () => null,
    },
    addons: { dump: fail, restore: fail, serverApp: () => null },
    dumps: { store: fail, open: fail },
  };
  await runPointJob(parts, { kind: 'point', key: `point/${id}` }, signal, LIMITS);
  return id;
}

async function update(): Promise<string> {
  expect(await api.call('POST', POINTS, { reason: 'update' })).toMatchObject({ status: 202 });
  const id = await work();
  install('new');
  return id;
}

const goBack = (id: string): Promise<unknown> => api.call('POST', `${POINTS}/${id}/returns`, {});

const apply = (): Promise<Ran> =>
  runKith(['updates:apply', '-a', 'wiki'], { env: { KITH_HOST: api.url, KITH_TOKEN: api.token } });

async function applyWith(faults: Partial<PointParts['volumes']>): Promise<Ran> {
  const ran = apply();
  await expect.poll(() => runningJob(app()), { timeout: 60_000 }).not.toBeNull();
  await work(faults);
  return ran;
}

test('an update pulls nothing if its backup fails', async () => {
  expect(await applyWith({ store: fail })).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('Nothing was updated'),
  });
  expect([pulls, isRunning()]).toEqual([0, true]);
});

test('a repeated update still offers the point from before its first attempt', async () => {
  const first = await update();
  const { status, stderr } = await applyWith({});
  expect([status, pulls]).toEqual([2, 1]);
  expect(stderr).toContain(`rollback ${first}`);
  expect(pointsOf(app())).toMatchObject([{ reason: 'retry' }, { id: first, outcome: 'failed' }]);
});

async function rollBack(words: readonly string[], typed?: string): Promise<string> {
  const world = fakeWorld({ env: { KITH_HOST: api.url, KITH_TOKEN: api.token }, stdin: typed ?? '' });
  if (typed === '') Object.assign(world, { stdin: new PassThrough() });
  for (const stream of [world.stdin, world.stdout, world.stderr])
    Object.assign(stream, { isTTY: typed !== undefined });
  return `${await runCli(['rollback', ...words, '-a', 'wiki'], world)} ${world.text('stderr')}`;
}

test('without a terminal, a rollback leaves the data, and prints the command that brings it', async () => {
  const point = await update();
  const said = await rollBack([]);
  expect(said).toMatch(/^0 .*may have converted it/s);
  expect(said).toContain(`kith rollback ${point} --with-data -a wiki`);
  for (const words of [[point], ['--with-data']])
    expect(await rollBack(words)).toMatch(
      new RegExp(`^2 .*${point}.*discards everything.*--confirm wiki`, 's'),
    );
  expect([...state().slice(0, 2), runningJob(app())]).toEqual(['new', 'old', null]);
});

test('at a terminal, a rollback asks only if a point fits', async () => {
  await update();
  expect(await rollBack([], 'n\n')).toMatch(/^0 .*Bring back the data too/s);
  install('third');
  install('fourth');
  expect(await rollBack(['--with-data', '--confirm', 'wiki'])).toMatch(/^1 .*No restore point/s);
  expect(await rollBack([], 'y\n')).not.toContain('[y/N]');
  expect(state().slice(0, 2)).toEqual(['fourth', 'third']);
});

test('a script that has a terminal and never answers still rolls back the code', async () => {
  await update();
  const timeout = AbortSignal.timeout.bind(AbortSignal);
  using _ = vi.spyOn(AbortSignal, 'timeout').mockImplementation((ms) => timeout(ms === 60_000 ? 1 : ms));
  expect(await rollBack([], '')).toMatch(/^0 .*Bring back the data too/s);
  expect(state().slice(0, 2)).toEqual(['new', 'old']);
});

test('warns that a point leaves out a volume that nothing mounts', async () => {
  write({ type: 'volume.mount', app: app().id, volume, mount: null });
  expect((await api.call('GET', '/kith/apps/wiki/updates')).body).toMatchObject({
    cautions: [expect.stringContaining('"data" of "wiki" is not mounted')],
  });
});

test("gives up without a change if the data's host stays unreachable", async () => {
  await goBack(await update());
  api.localPeer.statuses.length = 0;
  await work();
  expect([app().restorePoints?.job?.stage, data, isRunning()]).toEqual(['abandoned', 'new', true]);
});

test("a point's snapshot follows a pass beside the running app, and neither expires nor displaces others", async () => {
  const schedule = {
    id: 'abcdef01',
    subject: { type: 'volume', app: app().id, name: 'data' },
    target: { type: 'peer', peer: api.localPeer.self },
    cron: '0 3 * * *',
    zone: 'UTC',
    keep: 1,
    passphrase: null,
    repository: REPOSITORY,
    isEnded: false,
  } as const;
  const expired = (): readonly OpId[] =>
    expiredOfSchedule(api.localPeer.view(), schedule).map(({ id }) => id);
  write({ type: 'backup.schedule', schedule });
  const nightly = await snapshot(schedule.id);
  await update();
  const [second, first] = api.localPeer.view().backups.runs;
  expect([first?.file?.restic?.folder, second?.file?.restic?.folder, archives.size]).toEqual([
    'running',
    'stopped',
    0,
  ]);
  expect(expired()).toEqual([first?.id]);
  // This peer has not heard of that job yet.
  await snapshot(schedule.id, 2);
  await snapshot(schedule.id);
  expect(expired()).toEqual([nightly, first?.id]);
});

test.for([
  [200_000, 1],
  [10_000, 0],
] as const)(
  'without the policy, %i MiB free get %i archives of a TiB, which may compress',
  async ([freeMiB, count]) => {
    api.localPeer.statuses.length = 0;
    api.localPeer.announce({ format: FORMAT, disk: { freeMiB, totalMiB: 2_000_000 } });
    await update();
    expect([archives.size, isRunning()]).toEqual([count, true]);
  },
);

test('waits for the size of a volume before it decides on an archive', async () => {
  write({ type: 'protection.set', policy: { ...policyOf(api.localPeer.view()), hasBackups: true } });
  api.localPeer.statuses.length = 0;
  api.localPeer.announce({ format: FORMAT, disk: { freeMiB: 10_000, totalMiB: 10_001 } });
  const answers = [{ bytes: 1, isMeasuring: true }, { bytes: 2 ** 40 }];
  await api.call('POST', POINTS, {});
  await work({ status: async () => ({ bytes: null, ...answers.shift(), doing: null }) });
  expect(app().restorePoints?.job?.error).toContain('has 10000 MiB free');
});

test("a point in the cluster's repository is a backup of its volume alone, and ends with the point", async () => {
  const target = {
    type: 's3',
    url: 'https://s3.invalid/b',
    region: 'r',
    keyId: 'old',
    secret: sealed('s'),
  } as const;
  const cluster = {
    id: 'abcdef01',
    subject: { type: 'cluster' },
    target,
    cron: '0 3 * * *',
    zone: 'UTC',
    keep: 1,
    passphrase: sealed('p'),
    repository: REPOSITORY,
    isEnded: false,
  } as const;
  const common = { peer: api.localPeer.self, at: Date.now() };
  const part = { ...common, id: blobId('part'), volume, bytes: 1, restic: { folder: 'f', sentBytes: 1 } };
  const snapshots = { repository: REPOSITORY, list: [part] };
  const file = { name: 'kith-a', sha256: blobId('a'), bytes: 1, passphrase: null, snapshots };
  write({ type: 'backup.schedule', schedule: cluster });
  write({ type: 'backup.run', outcome: { ...common, schedule: cluster.id, attempts: 1, file, error: null } });
  await api.call('POST', POINTS, {});
  const point = await work();
  const view = () => api.localPeer.view();
  const own = () => pointSchedules(view().backups)[0]!;
  expect([archives.size, own().subject, activeBackupSchedules(view())]).toEqual([
    0,
    { type: 'volume', app: app().id, name: 'data' },
    [cluster],
  ]);
  expect([backupRunsOf(view(), cluster.id).length, expiredOfSchedule(view(), cluster)]).toEqual([1, []]);
  const expired = () => expiredOfSchedule(view(), own()).map((run) => run.file?.restic?.folder);
  expect(expired()).toEqual(['running']);
  const [saved] = backupRunsOf(view(), own().id);
  const inRepository = { ...saved!, file: { ...saved!.file!, passphrase: cluster.passphrase } };
  expect(backupResource(view(), own(), inRepository).sealed).toBe(false);
  const parents = (id: string) => withoutOthersPoints(view(), { app: app().id, volume: id as VolumeId });
  expect([parents(volume).length, parents('another').length]).toEqual([3, 1]);
  write({ type: 'backup.schedule', schedule: { ...cluster, target: { ...target, keyId: 'new' } } });
  expect(own().target).toMatchObject({ keyId: 'new' });
  write({ type: 'point.forget', id: point });
  expect(expired()).toEqual(['stopped', 'running']);
});

test('stops nothing to go back to a snapshot whose disk is unplugged', async () => {
  const schedule = {
    id: 'abcdef01',
    subject: { type: 'volume', app: app().id, name: 'data' },
    target: { type: 'peer', peer: api.localPeer.self },
    cron: '0 3 * * *',
    zone: 'UTC',
    keep: 1,
    passphrase: null,
    repository: REPOSITORY,
    isEnded: false,
  } as const;
  write({ type: 'backup.schedule', schedule });
  await goBack(await update());
  await work();
  expect(app().restorePoints?.job).toMatchObject({ stage: 'abandoned', error: 'The disk is not mounted' });
  expect([pointsOf(app()).length, isRunning()]).toEqual([1, true]);
});

test('refuses an archive that cannot fit', async () => {
  write({ type: 'protection.set', policy: { ...policyOf(api.localPeer.view()), hasBackups: true } });
  api.localPeer.statuses.length = 0;
  api.localPeer.announce({ format: FORMAT, disk: { freeMiB: 10_000, totalMiB: 2_000_000 } });
  await update();
  expect(app().restorePoints?.job?.error).toContain('has 10000 MiB free');
  expect([archives.size, isRunning()]).toEqual([0, true]);
});

test('goes back after many later backups, and keeps the replaced data', async () => {
  const before = await update();
  for (let n = 0; n < BACKUPS_IN_REACH; n += 1) await store();
  await goBack(before);
  const replaced = await work();
  expect(state()).toEqual(['old', 'old', '/data/old', 'old']);
  await goBack(replaced);
  await work();
  expect(state()).toEqual(['new', 'new', '/data/new', 'new']);
  expect(isRunning()).toBe(true);
});

test('replaces nothing if the present data cannot be saved', async () => {
  await goBack(await update());
  await work({ store: fail });
  expect(app().restorePoints?.job).toMatchObject({ stage: 'abandoned', error: 'The disk is full' });
  expect([data, isRunning()]).toEqual(['new', true]);
});

test('goes back without saving on request, and never offers the point that lacks data', async () => {
  await api.call('POST', `${POINTS}/${await update()}/returns`, { backup: false });
  const empty = await work({ store: fail });
  expect([data, isRunning()]).toEqual(['old', true]);
  expect(JSON.stringify(await goBack(empty))).toContain('Its data was not saved');
});

test('leaves a mount alone that has not changed', async () => {
  const mount = app().volumes.get(volume)?.mount;
  await api.call('POST', POINTS, {});
  await goBack(await work());
  await work();
  expect(app().volumes.get(volume)?.mount).toEqual(mount);
});

test("a point from before the upgrade leaves a sidecar's guess that its VPN has no tunnel", async () => {
  const before = await update();
  const settings = { needsTunnel: false, isTunnelGuessed: true };
  write({ type: 'container.update', app: app().id, process: WEB, settings, files: {} });
  await goBack(before);
  await work();
  expect(app().containers.get(WEB)?.settings).toEqual({ hostname: 'old', ...settings });
});

test('a second worker finishes an interrupted restore, and does not save the half-restored data', async () => {
  await goBack(await update());
  const kill = new AbortController();
  const interrupt = async (): Promise<void> => {
    data = 'half';
    kill.abort();
  };
  await expect(work({ restoreBackup: interrupt }, kill.signal)).rejects.toThrow('aborted');
  expect(problems()).toEqual([]);
  expect(JSON.stringify(problems([]))).toContain('waiting for an unreachable host');
  expect(isRunning()).toBe(false);
  await work();
  expect([data, isRunning(), [...archives.values()]]).toEqual(['old', true, ['old', 'new']]);
});

test('a restore that keeps failing leaves the app stopped and reported, until a repeat works', async () => {
  const before = await update();
  await goBack(before);
  await work({ restoreBackup: fail });
  expect(isRunning()).toBe(false);
  expect(problems()).toHaveLength(1);
  await goBack(before);
  await work();
  expect([data, isRunning()]).toEqual(['old', true]);
  expect(pointsOf(app()).map(({ reason }) => reason)).toEqual(['retry', 'return', 'update']);
});

const SILENT = { peer: 'silent' as PeerId, verdict: 'down', facts: null } as const;

async function beginRestoring(): Promise<(stage: 'succeeded') => unknown> {
  await goBack(await update());
  const step = { type: 'point.advance', id: runningJob(app())?.id ?? '', error: null, saved: {} } as const;
  write({ ...step, from: 'preparing', stage: 'restoring' });
  return (stage) => write({ ...step, from: 'restoring', stage });
}

test('one of two hosts writes nothing if its restore fails, and finishes alone if it works', async () => {
  await beginRestoring();
  api.localPeer.statuses.push(SILENT);
  const before = app();
  await expect(work({ restoreBackup: fail })).rejects.toThrow('The disk is full');
  expect(app()).toBe(before);
  await work();
  expect([data, isRunning()]).toEqual(['old', true]);
});

test('an owner changes nothing if most hosts only seem to be alive', async () => {
  await beginRestoring();
  vi.spyOn(api.localPeer, 'catchUp').mockResolvedValue([...api.localPeer.peers(), SILENT, SILENT]);
  const before = app();
  await expect(work()).rejects.toThrow('cannot be reached');
  expect([data, app() === before]).toEqual(['new', true]);
});

test('an owner whose link returns hears that the job is over before it restores', async () => {
  const end = await beginRestoring();
  vi.spyOn(api.localPeer, 'catchUp').mockImplementation(async () => {
    end('succeeded');
    return api.localPeer.peers();
  });
  await work();
  expect([data, isRunning()]).toEqual(['new', true]);
});

test('refuses without the backup, and without rights', async () => {
  const before = await update();
  const bob = as(api, tokenFor(api, 'bob@example.com', { role: 'member' }));
  for (const permission of ['view', 'deploy', 'operate'] as const) {
    letIn(api, app().id, 'bob@example.com', [permission]);
    expect(await bob('POST', `${POINTS}/${before}/returns`, {})).toMatchObject({ status: 403 });
  }
  letIn(api, app().id, 'bob@example.com', ['deploy']);
  expect(await bob('POST', POINTS, {})).toMatchObject({ status: 403 });
  archives.clear();
  announce();
  expect(JSON.stringify(await goBack(before))).toContain('No running host has the backup');
  expect(isRunning()).toBe(true);
});

test('readers cause one request to a registry in six hours, even if it fails', async () => {
  let [now, requests] = [0, 0];
  let running: unknown;
  const check = (): Promise<never> => {
    requests += 1;
    return fail();
  };
  const checks = new TagChecks(
    {
      images: { check },
      tasks: { run: (_, task) => void (running = task()) },
      closing: new AbortController().signal,
    },
    () => now,
  );
  const counts = [];
  for (const ms of [0, FRESH_MS - 1, 1]) {
    now += ms;
    checks.refresh([app()]);
    checks.refresh([app()]);
    await running;
    counts.push(requests);
  }
  expect(counts).toEqual([1, 1, 2]);
  expect(checks.newsOf(app()).status).toBe('failed');
  install('new');
  expect(checks.newsOf(app()).status).toBe('unknown');
});
