import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { madeBefore } from '../../../agent/dynos/one-offs/took-one-offs.ts';
import type { OneOffFact, PeerFacts, Verdict } from '../../../src/facts.ts';
import type { DynoId, PeerId, ReleaseId, VolumeId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { SlotVolume } from '../../../src/dynos/placement/types.ts';
import { encodeFrame, FRAME, FrameDecoder, type Frame } from '../../../src/api/dynos/attach-frames.ts';
import type { OneOffRequest, PeerStatus } from '../../../src/interfaces/local-peer.ts';
import { app, APP_ID } from '../../api/resources/builders.ts';
import { openStage, release, type Stage } from './played-runtime.ts';

const ATTACHED: OneOffRequest = {
  app: APP_ID,
  command: 'bash',
  env: {},
  size: null,
  attach: { tty: null },
};
const DETACHED: OneOffRequest = { ...ATTACHED, attach: null };
const WAIT = { timeout: 60_000 };

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** The log lines without their source and dyno name. */
const saidIn = ({ lines }: Stage): readonly string[] => lines.map((line) => line.replace(/^.*?\]: /, ''));

test('delivers the output and status of a command that exits before its client attaches', async () => {
  const { runtime, oneOffs } = openStage();
  runtime.onStart = (dyno) => {
    runtime.stdio.end('hello');
    runtime.exit(dyno, 3);
  };
  const { attach } = await oneOffs.start(app(), release, ATTACHED, 'Basic');
  const decoder = new FrameDecoder();
  const frames: Frame[] = [];
  attach?.on('data', (chunk: Buffer) => frames.push(...decoder.push(chunk)));
  await vi.waitUntil(() => frames.at(-1)?.type === FRAME.exit, WAIT);
  expect(frames[0]?.payload.toString()).toBe('hello');
  expect(JSON.parse(frames.at(-1)?.payload.toString() ?? '')).toEqual({ status: 3, signal: null });
});

test('a detached command that exits immediately does not stay listed as running', async () => {
  const { runtime, oneOffs, published } = openStage();
  runtime.onStart = (dyno) => runtime.exit(dyno, 0);
  const { dyno } = await oneOffs.start(app(), release, DETACHED, 'Basic');
  expect(published.at(-1)).toEqual([]);
  await vi.waitUntil(() => runtime.removed.includes(dyno), WAIT);
});

test('a client disconnect stops the dyno: SIGHUP four times, then R16 and SIGKILL', async () => {
  const stage = openStage();
  const { runtime, oneOffs } = stage;
  runtime.onSignal = (dyno, signal) => {
    if (signal === 'SIGKILL') runtime.exit(dyno, null, signal);
  };
  const { attach } = await oneOffs.start(app(), release, ATTACHED, 'Basic');
  attach?.destroy();
  await vi.advanceTimersByTimeAsync(60_000);
  expect(runtime.signals).toEqual(['SIGHUP', 'SIGHUP', 'SIGHUP', 'SIGHUP', 'SIGKILL']);
  expect(saidIn(stage).slice(-5)).toEqual([
    'Client connection closed. Sending SIGHUP to all processes',
    'Error R16 (Detached) -> An attached process is not responding to SIGHUP after its external connection was closed.',
    'Stopping remaining processes with SIGKILL',
    'Process exited with status 137',
    'State changed from up to crashed',
  ]);
});

test('a dyno that exits on SIGHUP gets no further signals', async () => {
  const { runtime, oneOffs, published } = openStage();
  runtime.onSignal = (dyno, signal) => runtime.exit(dyno, null, signal);
  const { attach } = await oneOffs.start(app(), release, ATTACHED, 'Basic');
  attach?.destroy();
  await vi.advanceTimersByTimeAsync(60_000);
  expect(runtime.signals).toEqual(['SIGHUP']);
  expect(published.at(-1)).toEqual([]);
});

test('logs R13 and stops the dyno if no client attaches', async () => {
  const stage = openStage();
  const { attach } = await stage.oneOffs.start(app(), release, ATTACHED, 'Basic');
  attach?.end(encodeFrame(FRAME.absent));
  await vi.advanceTimersByTimeAsync(1);
  expect(saidIn(stage)).toContain('Error R13 (Attach error) -> Failed to attach to process');
  expect(stage.runtime.signals).toEqual(['SIGHUP']);
});

test('stops a one-off at its time limit and kills it if it ignores SIGTERM', async () => {
  const stage = openStage();
  await stage.oneOffs.start(app(), release, { ...DETACHED, ttlMs: 60_000 }, 'Basic');
  await vi.advanceTimersByTimeAsync(59_000);
  expect(stage.runtime.signals).toEqual([]);
  await vi.advanceTimersByTimeAsync(2_000);
  expect(stage.runtime.signals).toEqual(['SIGTERM']);
  await vi.advanceTimersByTimeAsync(30_000);
  expect(stage.runtime.signals.slice(0, 2)).toEqual(['SIGTERM', 'SIGKILL']);
  expect(saidIn(stage)).toContain(
    'Error R12 (Exit timeout) -> At least one process failed to exit within 30 seconds of SIGTERM',
  );
});

test('after an agent restart, a detached one-off keeps its deadline and an attached one is stopped', async () => {
  const before = openStage();
  await before.oneOffs.start(app(), release, { ...DETACHED, ttlMs: 3_600_000 }, 'Basic');
  await before.oneOffs.start(app(), release, ATTACHED, 'Basic');
  before.oneOffs[Symbol.dispose]();
  await vi.advanceTimersByTimeAsync(3_000_000);
  expect(before.runtime.signals).toEqual([]);
  const after = openStage();
  for (const { dyno, labels } of before.runtime.specs) {
    after.oneOffs.adopt({ dyno, labels, address: null, listening: false, exited: null });
  }
  await vi.advanceTimersByTimeAsync(1_000);
  expect(after.runtime.signals).toEqual(['SIGHUP']);
  await vi.advanceTimersByTimeAsync(700_000);
  expect(after.runtime.signals).toContain('SIGTERM');
});

test('logs the last output of a one-off that exited while no agent ran', async () => {
  const before = openStage();
  const { dyno } = await before.oneOffs.start(app(), release, DETACHED, 'Basic');
  const labels = before.runtime.specs[0]?.labels ?? {};
  const after = openStage();
  const exited = { status: 0, signal: null, outOfMemory: false };
  after.oneOffs.adopt({ dyno, labels, address: null, listening: false, exited });
  after.oneOffs.onRuntime({ tag: 'output', dyno, seq: 1, timeUs: 0, text: 'done' });
  after.runtime.exit(dyno, 0);
  expect(saidIn(after)).toEqual([
    'done',
    'Process exited with status 0',
    'State changed from up to complete',
  ]);
});

test('records how far the output was logged, until the one-off is removed', async () => {
  const { oneOffs, runtime, positions } = openStage();
  const { dyno } = await oneOffs.start(app(), release, DETACHED, 'Basic');
  oneOffs.onRuntime({ tag: 'output', dyno, seq: 7, timeUs: 0, text: 'working' });
  expect(positions.get(dyno)).toBe(7);
  runtime.exit(dyno, 0);
  await vi.waitUntil(() => !positions.has(dyno), WAIT);
});

test('names a one-off after its type and avoids the numbers of formation dynos', async () => {
  const { oneOffs, published, runtime } = openStage();
  const formation = new Map([['web', { type: 'web', quantity: 9_998, size: 'Basic', updatedAt: 0 }]]);
  const scaled = app([], { formation: formation as unknown as App['formation'] });
  const { name } = await oneOffs.start(scaled, release, { ...DETACHED, type: 'web' }, 'Standard-2X');
  expect(name).toBe('web.9999');
  const facts: readonly OneOffFact[] = published.at(-1) ?? [];
  expect(facts[0]).toMatchObject({ name, size: 'Standard-2X', phase: 'up' });
  expect(runtime.specs[0]?.size.memoryMiB).toBe(1_024);
});

test('a one-off reaches internal ports at the address of its own peer', async () => {
  const { runtime, oneOffs } = openStage();
  await oneOffs.start(
    app([]),
    release,
    { ...DETACHED, env: { URL: 'redis://kith.internal:61001' } },
    'Basic',
  );
  expect(runtime.specs[0]?.env).toEqual({
    URL: 'redis://127.64.0.1:61001',
    KITH_INTERNAL_HOST: '127.64.0.1',
  });
});

test('logs R15 and the signal’s exit status when a dyno runs out of memory', async () => {
  const stage = openStage();
  const { dyno } = await stage.oneOffs.start(app(), release, DETACHED, 'Basic');
  stage.runtime.onEvent({ tag: 'exited', dyno, status: null, signal: 'SIGKILL', outOfMemory: true });
  expect(saidIn(stage).slice(-3)).toEqual([
    'Error R15 (Memory quota vastly exceeded)',
    'Process exited with status 137',
    'State changed from up to crashed',
  ]);
});

test('retries signals until the dyno exits if the runtime is unreachable', async () => {
  const { runtime, oneOffs } = openStage();
  const { dyno } = await oneOffs.start(app(), release, DETACHED, 'Basic');
  runtime.onSignal = () => {
    throw new Error('the Engine does not answer');
  };
  oneOffs.stop(dyno);
  await vi.advanceTimersByTimeAsync(100_000);
  expect(runtime.signals).toEqual(['SIGTERM', 'SIGKILL', 'SIGKILL', 'SIGKILL']);
  runtime.exit(dyno, 0);
  await vi.advanceTimersByTimeAsync(100_000);
  expect(runtime.signals).toHaveLength(4);
});

test('a one-off that was told to stop makes a copy of its volume wait, not fail', async () => {
  const stage = openStage();
  const { oneOffs, runtime } = stage;
  stage.volumes = [volumeAt('12D3KooWa')];
  const { dyno } = await oneOffs.start(app(), release, { ...DETACHED, type: 'worker' }, 'Basic');
  expect(oneOffs.volumeUsers.find('v1' as VolumeId, 'staying')).toMatchObject({ dyno });
  oneOffs.stop(dyno);
  expect(oneOffs.volumeUsers.find('v1' as VolumeId, 'staying')).toBeNull();
  expect(oneOffs.volumeUsers.find('v1' as VolumeId, 'mounted')).toMatchObject({ dyno });
  runtime.exit(dyno, 0);
});

test('a one-off mounts the volumes of its process type and counts as using them until it is removed', async () => {
  const stage = openStage();
  const { runtime, oneOffs } = stage;
  stage.volumes = [volumeAt('12D3KooWa')];
  const { dyno } = await oneOffs.start(app(), release, { ...DETACHED, type: 'worker' }, 'Basic');
  expect(runtime.specs[0]?.volumes).toEqual([{ source: '/volumes/v1.c1', path: '/app/data' }]);
  expect(oneOffs.volumeUsers.find('v1' as VolumeId, 'mounted')?.name).toMatch(/^worker\.\d+$/);
  const { labels = {} } = runtime.specs[0] ?? {};
  runtime.exit(dyno, 0);
  await vi.waitUntil(() => oneOffs.volumeUsers.find('v1' as VolumeId, 'mounted') === null, WAIT);
  expect(runtime.removed).toEqual([dyno]);
  const next = openStage();
  next.oneOffs.adopt({ dyno, labels, address: null, listening: false, exited: null });
  expect(next.oneOffs.volumeUsers.find('v1' as VolumeId, 'mounted')?.name).toMatch(/^worker/);
});

test('a one-off does not start if its volume is being copied or is on another peer', async () => {
  const stage = openStage();
  stage.volumes = [{ ...volumeAt('12D3KooWa'), stopped: 'is being moved' }];
  await expect(stage.oneOffs.start(app(), release, DETACHED, 'Basic')).rejects.toThrow(
    'Cannot run "bash": its volume "data" is being moved',
  );
  stage.volumes = [volumeAt('12D3KooWb')];
  await expect(stage.oneOffs.start(app(), release, DETACHED, 'Basic')).rejects.toThrow(
    'Cannot run "bash" here: its volume "data" is on another host',
  );
  expect(stage.runtime.specs).toEqual([]);
  expect(stage.oneOffs.volumeUsers.find('v1' as VolumeId, 'mounted')).toBeNull();
});

function volumeAt(peer: string): SlotVolume {
  const fields = { volume: 'v1', name: 'data', peer, copy: 'c1', path: '/app/data', stopped: null };
  return fields as unknown as SlotVolume;
}

test('a retried request returns the same dyno, whether it is starting, running or finished', async () => {
  const { runtime, oneOffs } = openStage();
  const dyno = 'dyno of a request' as DynoId;
  const started: string[] = [];
  runtime.onStart = (id) => void started.push(id);
  const wanted = { ...DETACHED, dyno };
  const both = await Promise.all([1, 2].map(() => oneOffs.start(app(), release, wanted, 'Basic')));
  runtime.exit(dyno, 0);
  const late = await oneOffs.start(app(), release, wanted, 'Basic');
  expect(started).toEqual([dyno]);
  expect(new Set([...both, late].map(({ name }) => name)).size).toBe(1);
  const attached = oneOffs.start(app(), release, { ...ATTACHED, dyno }, 'Basic');
  await expect(attached).rejects.toMatchObject({
    code: 'conflict',
    hint: expect.stringContaining('again') as string,
  });
});

test('a request can be retried after its dyno fails to start', async () => {
  const { runtime, oneOffs } = openStage();
  const wanted = { ...DETACHED, dyno: 'dyno of a request' as DynoId };
  runtime.onStart = () => {
    throw new Error('No room');
  };
  await expect(oneOffs.start(app(), release, wanted, 'Basic')).rejects.toThrow('No room');
  runtime.onStart = () => {};
  expect((await oneOffs.start(app(), release, wanted, 'Basic')).dyno).toBe(wanted.dyno);
});

test('a retried request finds its dyno in the facts of any live peer', () => {
  const one = { dyno: 'd' as DynoId, name: 'run.7', release: 'r' as ReleaseId };
  const at = (verdict: Verdict, facts: Partial<PeerFacts>): PeerStatus => ({
    peer: '12D3KooWb' as PeerId,
    verdict,
    facts: { oneOffs: [], ...facts } as unknown as PeerFacts,
  });
  const wanted = { ...DETACHED, dyno: one.dyno };
  const over = { tookOneOffs: [one] };
  expect(madeBefore([at('alive', over)], wanted)).toEqual({ ...one, peer: '12D3KooWb', attach: null });
  expect(madeBefore([at('alive', { oneOffs: [one as never] })], wanted)?.name).toBe('run.7');
  expect(madeBefore([at('down', over), at('alive', {})], wanted)).toBe(null);
  expect(madeBefore([at('alive', over)], DETACHED)).toBe(null);
  expect(() => madeBefore([at('alive', over)], { ...ATTACHED, dyno: one.dyno })).toThrow(
    'already started "run.7"',
  );
});

test('a one-off dyno on a leased volume starts only with the lease, and stops when it ends', async () => {
  const stage = openStage();
  const place = { volume: 'v' as VolumeId, peer: '12D3KooWa' as PeerId, copy: 'c' };
  stage.volumes = [{ ...place, name: 'data', path: '/data', stopped: null, isLeased: true }];
  const refused = stage.oneOffs.start(app(), release, DETACHED, 'Basic').catch(String);
  await vi.advanceTimersByTimeAsync(5_000);
  expect([await refused, stage.lines]).toEqual([expect.stringContaining('Too few peers'), []]);
  const dyno = 'leased' as DynoId;
  const [start, signal] = [vi.spyOn(stage.runtime, 'start'), vi.spyOn(stage.runtime, 'signal')];
  const starting = stage.oneOffs.start(app(), release, { ...DETACHED, dyno }, 'Basic');
  await vi.advanceTimersByTimeAsync(1_000);
  stage.oneOffs.onLease(dyno, { tag: 'leased', until: 1 });
  await starting;
  expect(start.mock.calls).toMatchObject([[{ leaseFile: dyno }]]);
  stage.oneOffs.onLease(dyno, { tag: 'leaseEnding', why: 'Not renewed' });
  await vi.advanceTimersByTimeAsync(1);
  expect(signal).toHaveBeenCalledWith(dyno, 'SIGTERM');
});

const restored = (at: number): App => ({ ...app(), fate: { tag: 'restored', at } }) as App;

test.each([
  ['destroyed', app([], { destroyed: true })],
  ['destroyed and restored at once', restored(1)],
])('stops the one-offs of an app that was %s, and starts none that were on their way', async (_, later) => {
  const { oneOffs, runtime, learn } = openStage();
  await oneOffs.start(app(), release, DETACHED, 'Basic');
  const onItsWay = oneOffs.start(app(), release, DETACHED, 'Basic');
  learn(later);
  await expect(onItsWay).rejects.toThrow('its app was destroyed');
  await vi.advanceTimersByTimeAsync(1_000);
  expect(runtime.signals).toEqual(['SIGTERM']);
});

test('a restarted agent stops only the one-offs from before a restore, whatever its clock says', async () => {
  const [before, after] = [openStage(), openStage()];
  const back = restored(Date.now() + 60_000);
  await before.oneOffs.start(app(), release, DETACHED, 'Basic');
  const kept = await before.oneOffs.start(back, release, DETACHED, 'Basic');
  after.learn(back);
  after.runtime.onSignal = (dyno) => after.runtime.exit(dyno, 0);
  for (const { dyno, labels } of before.runtime.specs)
    after.oneOffs.adopt({ dyno, labels, address: null, listening: false, exited: null });
  await vi.advanceTimersByTimeAsync(1_000);
  expect(after.published.at(-1)).toMatchObject([{ dyno: kept.dyno }]);
});

test("a restored app's release command waits until the interrupted one has exited", async () => {
  const { oneOffs, runtime, learn } = openStage();
  const request = { ...DETACHED, type: 'release' };
  const { dyno } = await oneOffs.start(app(), release, request, 'Basic');
  learn(restored(1));
  void oneOffs.start(restored(1), release, request, 'Basic');
  await vi.advanceTimersByTimeAsync(20_000);
  expect(runtime.specs).toHaveLength(1);
  runtime.exit(dyno, 0);
  await vi.advanceTimersByTimeAsync(1_000);
  expect(runtime.specs).toHaveLength(2);
});
