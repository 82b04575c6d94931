import { randomUUID } from 'node:crypto';
import { rmSync, statSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { zstdCompressSync } from 'node:zlib';
import { afterAll, afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { tagFollower, updateImage } from '../../../agent/deploys/images/follow-tag.ts';
import { AgentImages } from '../../../agent/deploys/images/images.ts';
import { recordServed } from '../../../agent/deploys/updates/record-served.ts';
import { saveTrial, watchUpdate } from '../../../agent/deploys/updates/watch-update.ts';
import { mustFindApp } from '../../../src/api/app.ts';
import type {
  AppId,
  BackupId,
  BlobId,
  OpId,
  PeerId,
  ProcessType,
  ReleaseId,
  VolumeId,
} from '../../../src/ids.ts';
import { hasServed, judgeUpdate } from '../../../src/peer/updates/judge-update.ts';
import type { PeerStatus } from '../../../src/interfaces/local-peer.ts';
import type { ImageTrial } from '../../../src/ledger/images/image-types.ts';
import { wantedSlots } from '../../../src/dynos/placement/wanted.ts';
import { mayUpdate } from '../../../src/deploys/images/may-update.ts';
import type { AnyBuildRequest, BuildOutcome, ImageBuild } from '../../../src/interfaces/builds.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { FORMAT } from '../../../src/ledger/format.ts';
import { runningImage } from '../../../src/ledger/images/running-image.ts';
import type { SlugRef } from '../../../src/ledger/releases/release-types.ts';
import { as, letIn, tokenFor } from '../../api/callers.ts';
import { FileBlobs } from '../../api/file-blobs.ts';
import { startApi, type Harness } from '../../api/harness.ts';
import { LedgerPeer } from '../../api/ledger-peer.ts';
import { makeImage } from '../../helpers/images.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { HostedRegistry, LOGIN } from './hosted-registry.ts';
import { volumesOf } from '../../../src/dynos/placement/slot-volumes.ts';
import { imageDuties } from '../../../src/ledger/images/image-duties.ts';
import { alarmsIn, pastSubjects } from '../../../src/monitoring/problems/alarms.ts';
import { sightOf } from '../../monitoring/problems/sights.ts';
import { LONG_START_MS } from '../../../src/dynos/life/timeouts.ts';
import { mayBeMigrating } from '../../../src/peer/dynos/long-starts.ts';
import { runPointJob } from '../../../agent/deploys/updates/point-job.ts';
import type { PointParts } from '../../../agent/deploys/updates/point-steps.ts';
import { UPDATE_AGE_MS_MAX } from '../../../src/outcomes/limits.ts';
import { whyNotReturn } from '../../../src/peer/updates/return-guards.ts';
import type { Command } from '../../../src/ledger/command.ts';
import { pointsOf, runningJob } from '../../../src/ledger/restore-points/points.ts';
import { saveApp, type PointWork } from '../../../agent/deploys/updates/point-steps.ts';
import { stepUpdate } from '../../../src/peer/updates/step-update.ts';
import { appId, blobId, slugOf } from '../../ledger/builders.ts';
import { listEvents } from '../../../src/api/events/list-events.ts';
import { testChores } from '../../helpers/chores.ts';

const NEVER = new AbortController().signal;
const ANN = { user: 'ann@example.com', request: null };
const BOB = 'bob@example.com';
const dir = await tempDir();
const RECORD = join(dir.path, 'record');
const registry = await new HostedRegistry().start();
const access = { ...LOGIN, ca: registry.ca };
let api: Harness;
let images: AgentImages;
let blobs: FileBlobs;
let bob: Harness['call'];
let built: Promise<BuildOutcome>;
let duringPull: () => void;
/** By default too much for a restore point. */
let volumeBytes: number | null;
let isDiskFull: boolean;
/** Each volume's content. `test/docker/updates.test.ts` uses real volumes. */
const files = new Map<VolumeId, string>();
const archives = new Map<BlobId, string>();
const volumes: PointParts['volumes'] = {
  status: async () => ({ bytes: volumeBytes, doing: null }),
  restoreBackup: async ({ volume }, archive) => void files.set(volume, archives.get(archive) ?? ''),
  async store(ref) {
    if (isDiskFull) throw new Error('The disk is full');
    const backup = String(archives.size).padStart(8, '0') as BackupId;
    const kept = { peer: api.localPeer.self, archive: blobId(backup), bytes: 1 };
    archives.set(kept.archive, files.get(ref.volume) ?? 'old');
    api.localPeer.statuses.length = 0;
    api.localPeer.announce({
      runtime: 'docker',
      arch: process.arch,
      format: FORMAT,
      blobs: [...archives.keys()],
    });
    write({ type: 'volume.backup', ...ref, backup, kept });
    return backup;
  },
};

beforeEach(async () => {
  const localPeer = new LedgerPeer();
  localPeer.announce({ runtime: 'docker', arch: process.arch, format: FORMAT });
  blobs = new FileBlobs(dir.path);
  const store = { blobs, holders: () => [], recordPath: RECORD };
  images = new AgentImages({
    ...store,
    localPeer,
    volumes,
    backups: { whyNoRestic: async () => null, run: recordBackup },
    readCatalogue: async () => [],
  });
  volumeBytes = 2 ** 40;
  isDiskFull = false;
  files.clear();
  api = await startApi({ localPeer, images });
  api.builds.run = (request) => (built = build(request));
  duringPull = () => {};
  await api.call('POST', '/apps', { name: 'wiki' });
  bob = as(api, tokenFor(api, BOB, { role: 'member' }));
  letIn(api, app().id, BOB, ['deploy']);
  await api.call('PUT', `/kith/registries/${registry.host}`, access);
  await publish('one');
});
afterEach(() => api[Symbol.asyncDispose]());
afterAll(async () => {
  registry.dispose();
  await dir[Symbol.asyncDispose]();
});

const app = (): App => mustFindApp(api.localPeer.view(), 'wiki');
const write = (command: Command): unknown => api.localPeer.write(command, ANN);
const running = (): string | undefined => runningImage(app())?.processTypes['web'];
const mayBeRoot = (): boolean => app().containers.get('web' as ProcessType)?.mayBeRoot === true;
const check = (user = ANN.user): Promise<void> =>
  updateImage({ ...api, images, clusterBuilds: api.builds }, app(), user, NEVER);

async function publish(command: string): Promise<void> {
  registry.image = await makeImage({ isBare: true, config: { Cmd: [command] } });
}

async function build(request: AnyBuildRequest): Promise<BuildOutcome> {
  const slug = await (request as ImageBuild).make(() => {}, NEVER);
  duringPull();
  const done = new AbortController();
  const hasJob = api.localPeer.when(() => runningJob(app()) !== null, {
    withinMs: UPDATE_AGE_MS_MAX.undo,
    signal: done.signal,
  });
  await Promise.all([
    (request as ImageBuild).prepare?.(() => {}, NEVER).finally(() => done.abort()),
    hasJob.then(runJob, () => {}),
  ]);
  const reason = request.refuse?.() ?? null;
  if (reason !== null) return { status: 'failed', reason };
  api.localPeer.write({ type: 'release.deploy', app: request.app, slug, description: '' }, request);
  return { status: 'succeeded', release: app().current as ReleaseId };
}

function runJob(): Promise<void> {
  const parts = { localPeer: api.localPeer, volumes } as unknown as PointParts;
  return runPointJob(parts, { kind: 'point', key: `point/${runningJob(app())?.id}` }, NEVER);
}

async function deploy(body: object = {}, call = as(api, api.token)): Promise<ReleaseId> {
  const answer = await call('POST', '/kith/apps/wiki/image/deploys', {
    image: `${registry.host}/wiki`,
    ...body,
  });
  if (answer.status !== 201) throw new Error(JSON.stringify(answer.body));
  await built;
  return app().current as ReleaseId;
}

function rollBack(to: ReleaseId): void {
  api.localPeer.write({ type: 'release.rollback', app: app().id, to }, ANN);
}

test('a check that finds nothing new writes no op and uses up no pull', async () => {
  await deploy({ auto_update: true });
  const { known } = api.localPeer.view();
  registry.requests.length = 0;
  await check();
  expect(api.localPeer.view().known).toBe(known);
  expect(registry.requests.filter(({ method, url }) => method === 'GET' && url?.startsWith('/v2'))).toEqual(
    [],
  );
});

test('an update keeps chosen commands, and a rollback lasts until the tag moves again', async () => {
  const first = await deploy({ auto_update: true, process_types: { web: null, clock: 'tick' } });
  await publish('two');
  await check();
  expect(runningImage(app())?.processTypes).toEqual({ web: '["two"]', clock: 'tick' });
  rollBack(first);
  await api.call('PATCH', '/apps/wiki/config-vars', { A: '1' });
  await check();
  expect(running()).toBe('["one"]');
  await publish('three');
  await check();
  expect(running()).toBe('["three"]');
});

test('a rollback during a pull wins', async () => {
  const first = await deploy({ auto_update: true });
  await publish('two');
  duringPull = () => rollBack(first);
  await expect(check()).rejects.toThrow(/another release/);
  expect(running()).toBe('["one"]');
});

test('updates pause on a peer that is cut off, and after a rollback to another tag', async () => {
  const first = await deploy({ auto_update: true });
  await deploy({ image: `${registry.host}/wiki:2` });
  const down = { peer: 'other' as PeerId, verdict: 'down', facts: null } as const;
  const peers = api.localPeer.peers();
  expect(mayUpdate({ apps: new Map() }, app(), [...peers, down])).toBe(true);
  expect(mayUpdate({ apps: new Map() }, app(), [...peers, down, down])).toBe(false);
  rollBack(first);
  expect(mayUpdate({ apps: new Map() }, app(), peers)).toBe(false);
});

test('a login serves only its owner until an admin shares it, and is never shown', async () => {
  expect((await bob('PUT', `/kith/registries/${registry.host}`, { ...access, password: 'old' })).status).toBe(
    422,
  );
  expect((await bob('GET', '/kith/registries')).body).toEqual([]);
  expect((await bob('PUT', `/kith/registries/${registry.host}`, { ca: registry.ca })).status).toBe(200);
  await expect(deploy({}, bob)).rejects.toThrow(/denied access/);
  await bob('DELETE', `/kith/registries/${registry.host}`);
  await api.call('PUT', `/kith/shared-registries/${registry.host}`, access);
  await deploy({}, bob);
  expect(mayBeRoot()).toBe(false);
  expect((await bob('GET', '/kith/registries')).body).toEqual([
    { host: registry.host, shared: true, username: 'ann', has_ca: true, plain_http: false },
  ]);
  letIn(api, app().id, BOB, ['view']);
  await expect(check(BOB)).rejects.toThrow(/may no longer deploy/);
});

test('only admins allow root, and a later deploy does not allow it again', async () => {
  await expect(deploy({ root: true }, bob)).rejects.toThrow(/must be an admin/);
  await deploy();
  expect(mayBeRoot()).toBe(true);
  await deploy({ root: false });
  await deploy();
  expect(mayBeRoot()).toBe(false);
});

test('applies --port only when the image is ready to be released', async () => {
  const port = (): number | undefined => app().containers.get('web' as ProcessType)?.settings.port;
  duringPull = () => expect(port()).toBeUndefined();
  await deploy({ port: 81 });
  expect(port()).toBe(81);
});

test("takes a layer from another app's release only if it matches its digest", async () => {
  const downloads = async (name: string): Promise<number> => {
    await api.call('POST', '/apps', { name });
    // As on a peer that has only received copies.
    rmSync(RECORD);
    registry.requests.length = 0;
    await api.call('POST', `/kith/apps/${name}/image/deploys`, { image: `${registry.host}/wiki` });
    await built;
    return registry.requests.filter(({ url }) => url?.startsWith('/cdn')).length;
  };
  await deploy();
  expect(await downloads('copy')).toBe(1);
  const slug = runningImage(app()) as SlugRef;
  const layers = [await blobs.write(Readable.from([zstdCompressSync('other')]))];
  api.localPeer.write(
    { type: 'release.deploy', app: app().id, slug: { ...slug, layers }, description: '' },
    ANN,
  );
  await deploy();
  expect(runningImage(app())?.layers).toEqual(slug.layers);
});

test('protects a reused layer from garbage collection', async () => {
  await deploy();
  const path = blobs.path(runningImage(app())?.layers?.[0]?.id as BlobId);
  utimesSync(path, 0, 0);
  await deploy();
  expect(statSync(path).mtimeMs).toBeGreaterThan(0);
});

/** This host, with one dyno of the current release. */
function hostWith(dyno: object): PeerStatus {
  const [own] = api.localPeer.peers();
  const base = { app: app().id, release: app().current, type: 'web', index: 1, since: 0, phase: 'crashed' };
  return {
    ...own,
    facts: { ...own?.facts, dynos: [{ ...base, crashes: 8, ...dyno }] },
  } as unknown as PeerStatus;
}

const judge = (host = hostWith({}), wallMs = 0): ImageTrial | null =>
  judgeUpdate(api.localPeer.view(), app(), [host], wallMs, api.localPeer);

/** Makes an automatic update, and returns the verdict if it keeps crashing. */
async function failingUpdate(): Promise<ImageTrial> {
  await deploy({ auto_update: true });
  await publish('two');
  await check();
  return judge() as ImageTrial;
}

test('undoes an update that keeps crashing once, reports it, and skips its image', async () => {
  const verdict = await failingUpdate();
  expect(judge(hostWith({ crashes: 7 }))).toBeNull();
  await saveTrial(api.localPeer, app().id, verdict);
  const { current } = app();
  await saveTrial(api.localPeer, app().id, verdict);
  await check();
  expect([running(), app().current]).toEqual(['["one"]', current]);
  expect(pastSubjects(api.localPeer.view())).toEqual([`update/${verdict.request}`]);
});

test('keeps a live update whose worker does its work and ends', async () => {
  await failingUpdate();
  const ending = () => judge(hostWith({ type: 'worker', hasEnded: true }))?.state;
  expect(ending()).toBe('undone');
  const launch = { isCanary: false, failure: null };
  write({ type: 'release.outcome', app: app().id, release: app().current as ReleaseId, launch });
  expect(ending()).toBe('kept');
});

test('never undoes an update that has served', async () => {
  const verdict = await failingUpdate();
  const worker = hostWith({ phase: 'up', type: 'worker' });
  expect(hasServed(app(), hostWith({ phase: 'up' }), 0)).toBe(true);
  expect([-1, 1_000, 10_000].map((wallMs) => hasServed(app(), worker, wallMs))).toEqual([true, false, true]);
  await saveTrial(api.localPeer, app().id, { ...verdict, state: 'kept' });
  await saveTrial(api.localPeer, app().id, verdict);
  expect([running(), judge()]).toEqual(['["two"]', null]);
});

test("keeps an update after a day and after a user's release", async () => {
  const verdict = await failingUpdate();
  expect(judge(hostWith({}), Date.now() + 2 * UPDATE_AGE_MS_MAX.undo)?.state).toBe('kept');
  await api.call('PATCH', '/apps/wiki/config-vars', { FIX: '1' });
  await saveTrial(api.localPeer, app().id, verdict);
  expect(running()).toBe('["two"]');
});

async function recordBackup(schedule: string): Promise<OpId> {
  const file = { name: null, sha256: 'a'.repeat(64) as BlobId, bytes: 1, passphrase: null };
  const outcome = { schedule, attempts: 1, peer: api.localPeer.self, at: 1, file, error: null };
  return (await api.localPeer.command({ type: 'backup.run', outcome }, ANN))[0] as OpId;
}

function addBackedUpVolume(name: string, path: string | null, owner = app().id): VolumeId {
  const { localPeer } = api;
  const [ref, peer] = [{ app: owner, volume: randomUUID() as VolumeId }, localPeer.self];
  localPeer.write({ type: 'volume.create', ...ref, name, place: { peer, copy: 'a'.repeat(16) } }, ANN);
  localPeer.write({ type: 'volume.ready', ...ref, by: peer, copy: 'a'.repeat(16) }, ANN);
  if (path !== null) localPeer.write({ type: 'volume.mount', ...ref, mount: { process: 'web', path } }, ANN);
  const rest = { cron: '0 0 * * *', zone: 'UTC', keep: 1, passphrase: null, isEnded: false };
  const about = { subject: { type: 'volume', app: ref.app, name }, target: { type: 'peer', peer } } as const;
  localPeer.write(
    { type: 'backup.schedule', schedule: { id: ref.volume.slice(0, 8), ...about, ...rest } },
    ANN,
  );
  return ref.volume;
}

test('without a point, restores mounted volumes while the app is stopped, and continues after an interruption', async () => {
  const mounted = [addBackedUpVolume('first', '/app/a'), addBackedUpVolume('second', '/app/b')];
  addBackedUpVolume('unused', null);
  await deploy({ back_up_first: true });
  const verdict = await failingUpdate();
  await saveTrial(api.localPeer, app().id, verdict);
  const killed = new AbortController();
  const restored: VolumeId[] = [];
  const restoreVolume = async (_: unknown, { volume }: { volume: VolumeId }): Promise<void> => {
    if (restored.push(volume) === 2) killed.abort();
  };
  const work = (signal: AbortSignal): Promise<void> =>
    watchUpdate({ ...api, backups: { restoreVolume } }, { kind: 'trial', key: `trial/${app().id}` }, signal);
  await expect(work(killed.signal)).rejects.toThrow(/abort/);
  expect([running(), wantedSlots(api.localPeer.view())]).toEqual(['["two"]', []]);
  expect(volumesOf(api.localPeer.view(), app(), 'web')[0]?.stopped).toBe('is being restored');
  await work(NEVER);
  expect([new Set(restored), restored.length]).toEqual([new Set(mounted), 3]);
  expect([running(), wantedSlots(api.localPeer.view()).length]).toEqual(['["one"]', 1]);
});

test('a dyno that clients reach directly has served, although its check fails', async () => {
  await failingUpdate();
  const plain = hostWith({ phase: 'starting', dyno: 'new' });
  const host = { ...plain, facts: { ...plain.facts, checkProblems: { new: 'no curl' } } } as PeerStatus;
  expect(hasServed(app(), host, 10_000)).toBe(false);
  await api.call('PATCH', '/kith/apps/wiki/containers/web', { privileges: [{ kind: 'host_network' }] });
  expect(hasServed(app(), host, 10_000)).toBe(true);
});

test('a running worker, project service or published port has served before it is up', async () => {
  await failingUpdate();
  const served = (dyno: object, changes = {}, wallMs = 10_000): boolean =>
    hasServed({ ...app(), ...changes }, hostWith({ phase: 'starting', ...dyno }), wallMs);
  expect(served({ type: 'worker' })).toBe(true);
  expect(served({}, { group: { id: 'project' } })).toBe(true);
  expect(served({}, { published: new Map([['53', { type: 'web' }]]) })).toBe(true);
  expect(served({ type: 'worker' }, {}, 9_000)).toBe(false);
  expect(served({ type: 'worker', phase: 'fetching' })).toBe(false);
});

test('a job has served as soon as it starts, unlike the release command', async () => {
  await failingUpdate();
  const host = hostWith({});
  const served = (name: string): boolean => {
    const oneOffs = [{ app: app().id, release: app().current, name, phase: 'starting', since: 0 }];
    return hasServed(app(), { ...host, facts: { ...host.facts, oneOffs } } as unknown as PeerStatus, 0);
  };
  expect(['scheduler.1', 'run.1', 'release.1'].map(served)).toEqual([true, true, false]);
});

test('waits for a long start, and undoes the update if the start never ends', async () => {
  await failingUpdate();
  const host = hostWith({ dyno: 'dyno-1', phase: 'starting', crashes: 0 });
  const after = (ms: number) => [
    judge(host, ms)?.state,
    mayBeMigrating(api.localPeer.view(), app(), [host], ms),
  ];
  expect(after(LONG_START_MS - 1)).toEqual([undefined, true]);
  expect(after(LONG_START_MS + 1)).toEqual(['undone', false]);
});

test('keeps an update whose worker never passed its check, and reports the app as down', async () => {
  await failingUpdate();
  const unhealthy = (type: string): PeerStatus => {
    const host = hostWith({ type, slot: 'slot', crashes: 1, wasOverdue: true });
    return {
      ...host,
      facts: { ...host.facts, ends: { slot: 'never passed its health check' } },
    } as PeerStatus;
  };
  expect(['web', 'worker'].map((type) => judge(unhealthy(type))?.state)).toEqual(['undone', 'kept']);
  const findings = alarmsIn(sightOf(api.localPeer.view(), [unhealthy('web')]), null);
  expect(JSON.stringify(findings)).toContain('app.down');
});

test.each(['restart', 'release'])("a volume's host keeps an update after a %s", async (event) => {
  const closing = new AbortController();
  onTestFinished(() => closing.abort());
  const chores = testChores({ closing: closing.signal });
  const start = (): (() => void) => recordServed({ ...api, chores });
  addBackedUpVolume('data', '/app/a');
  await deploy({ back_up_first: true });
  const look = start();
  look();
  await failingUpdate();
  look();
  await chores.settled();
  expect(app().imageTrial?.state).not.toBe('kept');
  if (event === 'release') await api.call('PATCH', '/apps/wiki/config-vars', { FIX: '1' });
  (event === 'restart' ? start() : look)();
  await chores.settled();
  expect(app().imageTrial?.state).toBe('kept');
});

test('reports a registry that refuses the login of an automatic check', async () => {
  const stop = new AbortController();
  const setbacks = {
    failed: (_: unknown, cause: unknown) => stop.abort(cause),
    succeeded: () => stop.abort(''),
  };
  const follow = tagFollower({ ...api, images, clusterBuilds: api.builds, setbacks });
  await deploy({ auto_update: true });
  await api.call('DELETE', `/kith/registries/${registry.host}`);
  await api.call('PUT', `/kith/registries/${registry.host}`, { ca: registry.ca });
  await follow(imageDuties(api.localPeer.view())[0] ?? expect.unreachable(), stop.signal);
  expect(stop.signal.reason).toContain(registry.host);
});

function addSmallVolume(): VolumeId {
  volumeBytes = 1;
  return addBackedUpVolume('data', '/app/a');
}

/** Makes an automatic update that converts all volumes, comes up, and answers with errors. */
async function brokenUpdate(cause = 'errors'): Promise<void> {
  await failingUpdate();
  for (const volume of app().volumes.keys()) files.set(volume, 'converted');
  await saveTrial(api.localPeer, app().id, { ...(app().imageTrial as ImageTrial), state: 'kept' });
  const launch = { isCanary: false, failure: { cause, reason: 'It answers 500' } };
  write({ type: 'release.outcome', app: app().id, release: app().current as ReleaseId, launch });
}

/** Takes all steps that are due, and returns the running command, the content of the volumes and the notes. */
async function settled(laterMs = 0): Promise<string> {
  const now = (app().releases.get(app().current as ReleaseId)?.createdAt ?? 0) + laterMs;
  for (let steps = 0; steps < 10; steps += 1) {
    const command = stepUpdate(api.localPeer.view(), app(), api.localPeer.peers(), now, api.localPeer);
    if (command !== null) write(command);
    await runJob();
  }
  expect(imageDuties(api.localPeer.view()).map(({ kind }) => kind)).toEqual(['image']);
  expect(wantedSlots(api.localPeer.view())).not.toEqual([]);
  return [running(), ...files.values(), ...(app().imageTrial?.notes ?? [])].join(' ');
}

function addApp(n: number, name: string): AppId {
  write({ type: 'app.create', app: appId(n), name, fallbackName: name });
  return appId(n);
}

function share(volume: VolumeId): void {
  const from = { owner: app().id, volume, isReadOnly: false };
  write({ type: 'volume.share', app: addApp(7, 'other'), process: 'web', path: '/srv', from });
}

test('an update that answers with errors keeps its data, until a person takes it back', async () => {
  addSmallVolume();
  await brokenUpdate();
  const point = pointsOf(app())[0]?.id;
  expect(await settled()).toMatch(new RegExp(`^."two". converted .*500.*kith rollback ${point} -a wiki`));
  await api.call('POST', `/kith/apps/wiki/restore-points/${point}/returns`, {});
  expect(await settled()).toMatch(/^."one". old/);
});

test('finishes a restore that an older agent has begun after errors', async () => {
  const restores = [addSmallVolume()];
  await brokenUpdate();
  const trial = app().imageTrial as ImageTrial;
  await saveTrial(api.localPeer, app().id, { ...trial, state: 'restoring', hasServed: true, restores });
  expect(await settled()).toMatch(/^."one". old/);
});

test.each([
  ['one', 'errors', {}],
  ['two', 'visitor_errors', {}],
  ['two', 'errors', { DB_HOST: 'nas' }],
  ['two', 'errors', { STORE: 'libsql://nas' }],
  ['two', 'errors', { PAPERLESS_DBHOST: 'nas' }],
])('an app without volumes runs image %s after %s, with the vars %j', async (image, cause, vars) => {
  await api.call('PATCH', '/apps/wiki/config-vars', vars);
  await brokenUpdate(cause);
  expect(await settled()).toContain(`["${image}"]`);
});

test.each<[string, () => unknown]>([
  ['a huge volume', () => (volumeBytes = 2 ** 40)],
  ['a volume of unknown size', () => (volumeBytes = null)],
  ['an opt-out', () => deploy({ auto_update: true, back_up_first: false })],
])('with %s, an update that answers with errors has no restore point', async (_, arrange) => {
  addSmallVolume();
  await arrange();
  await brokenUpdate();
  expect(await settled()).toMatch(/^."two". converted .*no restore point.*kith rollback v\d+ -a wiki/);
});

test.each<[string, () => unknown, number]>([
  ['real work', () => {}, UPDATE_AGE_MS_MAX.restore + 1],
  ['lacks some of the data', () => addBackedUpVolume('later', '/app/b'), 0],
])('not all data goes back in spite of a restore point: %s', async (why, arrange, ageMs) => {
  addSmallVolume();
  await failingUpdate();
  arrange();
  const point = pointsOf(app())[0] ?? expect.unreachable();
  expect(whyNotReturn(api.localPeer.view(), api.localPeer.peers(), app(), point, ageMs)).toContain(why);
});

test("a project's database goes back only if no other service can have written to it", async () => {
  addSmallVolume();
  await deploy();
  const [db, worker] = [addApp(7, 'store'), addApp(8, 'worker')];
  const volume = addBackedUpVolume('rows', null, db);
  const scale = (id: AppId, type: string, quantity: number): unknown =>
    write({ type: 'formation.scale', app: id, updates: [{ type, quantity }] });
  for (const id of [db, worker])
    write({
      type: 'release.deploy',
      app: id,
      slug: { ...slugOf(id), processTypes: { main: 'run' } },
      description: '',
    });
  write({ type: 'volume.mount', app: db, volume, mount: { process: 'main', path: '/app/rows' } });
  scale(db, 'main', 1);
  const apps = [app().id, db, worker];
  for (const id of apps)
    write({ type: 'group.set', app: id, group: { id: 'shop', name: 'shop', services: [] } });
  const head = { id: 'a', reason: 'update', to: null, apps, user: ANN.user, at: 0, revision: null } as const;
  write({ type: 'point.start', job: { ...head, holds: true, caches: [], staysStopped: false } });
  await runJob();
  const why = (): string | null =>
    whyNotReturn(
      api.localPeer.view(),
      api.localPeer.peers(),
      app(),
      pointsOf(app())[0] ?? expect.unreachable(),
      0,
    );
  expect(why()).toBeNull();
  scale(worker, 'main', 1);
  expect(why()).toContain('"worker" may have written');
  await api.call('PATCH', '/apps/store/config-vars', { A: '1' });
  expect(why()).toContain('"store" has changed');
});

test('an image that never came up goes back, with only the volumes that no other app uses', async () => {
  const [own, shared] = [addSmallVolume(), addBackedUpVolume('shared', '/app/b')];
  share(shared);
  await saveTrial(api.localPeer, app().id, await failingUpdate());
  files.set(own, 'converted').set(shared, 'theirs');
  expect(await settled()).toMatch(/^."one". old theirs/);
});

test.each([
  { isAutomatic: false, points: 0 },
  { isAutomatic: true, points: 1 },
])('--backup-first always runs the schedules, and does not itself stop the app: %o', async (given) => {
  addSmallVolume();
  await deploy({ back_up_first: true, auto_update: true });
  await publish('two');
  await (given.isAutomatic ? check() : deploy());
  expect([pointsOf(app()).length, api.localPeer.view().backups.runs.length]).toEqual([given.points, 1]);
});

test.each([
  [{ PAPERLESS_DBHOST: 'nas' }, false],
  [{ database__connection__host: 'nas:3306' }, false],
  [{ MEMOS_DSN: 'postgresql://ann:secret@nas/memos' }, false],
  [{ MEMOS_DSN: 'ann:secret@tcp(nas:3306)/memos' }, false],
  [{ SOURCE: 'jdbc:mariadb://nas/wiki' }, false],
  [{ DB_HOST: 'db:5432', DATABASE_URL: 'postgres://ann:a/b@db/wiki?sslmode=disable' }, true],
  [{ DATABASE_URL: 'sqlite:///data/db', DB_HOST: 'localhost', DB_USER: 'ann', SMTP_HOST: 'nas' }, true],
])('an image that never came up stays beside a database that the point lacks: %j', async (vars, goesBack) => {
  addSmallVolume();
  await deploy();
  const services = [{ type: 'web' as ProcessType, names: ['db'], ports: [] }];
  write({ type: 'group.set', app: app().id, group: { id: 'shop', name: 'shop', services } });
  await api.call('PATCH', '/apps/wiki/config-vars', vars);
  await saveTrial(api.localPeer, app().id, await failingUpdate());
  for (const volume of app().volumes.keys()) files.set(volume, 'converted');
  expect(await settled()).toMatch(goesBack ? /^."one". old/ : /^."two". converted .*names a database/);
});

test('an update stays if the image before it had errors too', async () => {
  await brokenUpdate();
  const launch = { isCanary: false, failure: { cause: 'errors', reason: 'It answers 500' } };
  write({ type: 'release.outcome', app: app().id, release: app().imageTrial?.from as ReleaseId, launch });
  expect(await settled()).toMatch(/^."two". .*had errors too/);
});

test('a restore point that fails stops the update', async () => {
  addSmallVolume();
  isDiskFull = true;
  await expect(failingUpdate()).rejects.toThrow('The backup failed: The disk is full');
  expect(await settled()).toBe('["one"]');
});

test('the timeline has one row for an automatic update and its way back, and never calls it a success', async () => {
  addSmallVolume();
  await saveTrial(api.localPeer, app().id, await failingUpdate());
  await settled();
  const reader = { ...ANN, role: 'admin' } as const;
  const rows = listEvents(
    api.localPeer.view(),
    { away: [], reports: [] },
    reader,
    { limit: 9, type: 'update', isFolded: true },
    Date.now(),
  );
  expect(rows).toMatchObject([
    { message: expect.stringMatching(/^Failed to update wiki automatically from /), user: null },
  ]);
  const steps = rows[0]?.steps?.map(({ message }) => message).join();
  expect(steps).toMatch(/Saved the restore point.*Deploy.*Went back.*Rollback/);
  expect(steps).not.toContain('succeeded');
});

test.each(['watching', 'kept'] as const)(
  'a %s update that is held back gets its chance, and is then discarded without a restore',
  async (state) => {
    addSmallVolume();
    await deploy({ auto_update: true });
    const about = () =>
      ({ type: 'release.outcome', app: app().id, release: app().heads[0] as ReleaseId }) as const;
    write({ ...about(), launch: { isCanary: false, failure: null } });
    await publish('two');
    await check();
    const verdict = judge() as ImageTrial;
    await saveTrial(api.localPeer, app().id, { ...(app().imageTrial as ImageTrial), state });
    const failure = { cause: 'crash', reason: 'web.1 keeps crashing' };
    const hold = (stage: 'excused' | 'ended') =>
      write({ ...about(), launch: { isCanary: false, failure, hold: { round: 0, stage, type: 'web' } } });
    hold('excused');
    for (const volume of app().volumes.keys()) files.set(volume, 'newer');
    const { heads } = app();
    await check();
    await saveTrial(api.localPeer, app().id, verdict);
    expect([verdict.state, judge(), app().heads, app().imageTrial?.state]).toEqual([
      'restoring',
      null,
      heads,
      state,
    ]);
    hold('ended');
    expect(await settled()).toMatch(/^."one". newer .*no data was restored.*kith rollback/);
    await check();
    expect([running(), app().heldBack, app().imageTrial?.state]).toEqual(['["one"]', undefined, 'undone']);
  },
);

test('a var that is set while an update is held back reaches the old image, and updates go on', async () => {
  await deploy({ auto_update: true });
  const settle = (launch: object) =>
    write({
      type: 'release.outcome',
      app: app().id,
      release: app().current as ReleaseId,
      launch: { isCanary: false, failure: null, ...launch },
    });
  const held = {
    failure: { cause: 'crash', reason: 'web.1 keeps crashing' },
    hold: { round: 0, stage: 'excused', type: 'web' },
  };
  write({ type: 'formation.scale', app: app().id, updates: [{ type: 'web', quantity: 1 }] });
  settle({});
  await publish('two');
  await check();
  settle(held);
  const config = { A: api.localPeer.seal(app().id, 'A', '1') };
  api.localPeer.write({ type: 'config.patch', app: app().id, config }, ANN);
  expect([running(), judge()]).toEqual(['["one"]', null]);
  settle({});
  expect([running(), judge()]).toEqual(['["two"]', null]);
  settle(held);
  await check();
  expect([running(), mayUpdate(api.localPeer.view(), app(), api.localPeer.peers())]).toEqual([
    '["one"]',
    true,
  ]);
  await publish('three');
  await check();
  expect([running(), app().config.get('A')?.value]).toEqual(['["three"]', config.A]);
});

test('a restore point names the held release if only that one runs', async () => {
  const old = await deploy({ process_types: { web: null, worker: 'work' } });
  const scale = (type: string, quantity: number) =>
    api.localPeer.write({ type: 'formation.scale', app: app().id, updates: [{ type, quantity }] }, ANN);
  const about = () =>
    ({ type: 'release.outcome', app: app().id, release: app().current as ReleaseId }) as const;
  const work = { localPeer: api.localPeer, job: { isEmpty: true } } as unknown as PointWork;
  for (const type of ['web', 'worker']) scale(type, 1);
  write({ ...about(), launch: { isCanary: false, failure: null } });
  await publish('two');
  const held = await deploy({ process_types: { web: null, worker: 'work' } });
  const failure = { cause: 'crash', reason: 'worker.1 keeps crashing' };
  write({
    ...about(),
    launch: { isCanary: false, failure, hold: { round: 0, stage: 'held', type: 'worker' } },
  });
  expect((await saveApp(work, app())).release).toBe(old);
  for (const type of ['web', 'worker']) scale(type, 0);
  scale('web', 1);
  expect([app().heldBack, (await saveApp(work, app())).release]).toEqual([held, held]);
});
