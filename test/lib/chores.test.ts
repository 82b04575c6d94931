import { join } from 'node:path';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Changes } from '../../agent/lib/waiting/changes.ts';
import { HostSetbacks } from '../../agent/monitoring/notifications/host-setbacks.ts';
import { PlatformError } from '../../src/errors.ts';
import { emptyFold } from '../../src/ledger/fold.ts';
import { testChores } from '../helpers/chores.ts';
import { tempDir } from '../helpers/temp-dir.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const FULL = new PlatformError('unavailable', 'The disk is full');
const SWEEP = { name: 'sweep', withinMs: Infinity };
const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms);

/** @param saved the tasks that were failing when the previous agent stopped */
async function host(saved: readonly string[] = []) {
  const dir = await tempDir();
  vi.useFakeTimers();
  onTestFinished(async () => {
    vi.useRealTimers();
    await setbacks.saved();
    await dir[Symbol.asyncDispose]();
  });
  const before = new HostSetbacks(join(dir.path, 'file'), pino({ enabled: false }));
  for (const key of saved) before.failed({ kind: 'task', key }, FULL, true);
  await before.saved();
  const setbacks = new HostSetbacks(join(dir.path, 'file'), pino({ enabled: false }));
  const closing = new AbortController();
  const changes = new Changes();
  const chores = testChores({ setbacks, closing: closing.signal });
  chores.follow(changes);
  const doctor = () => setbacks.problems(emptyFold().view, 'ash', []).map(({ message }) => message);
  return { chores, changes, closing, doctor };
}

/** Work that ends only when the test says so. */
function heldWork() {
  const runs: (PromiseWithResolvers<void> & { signal: AbortSignal })[] = [];
  const run = (signal: AbortSignal) => {
    const held = Promise.withResolvers<void>();
    runs.push({ ...held, signal });
    return held.promise;
  };
  return { runs, run };
}

test('retries work that is needed once, and reports it until it succeeds', async () => {
  const { chores, doctor } = await host();
  const run = vi.fn<() => Promise<void>>().mockRejectedValue(FULL);
  chores.keep({ ...SWEEP, run });
  await pass(4 * MINUTE);
  expect(doctor()).toEqual([]);
  await pass(7 * MINUTE);
  expect(doctor()).toEqual(['Host "ash" cannot finish the task "sweep": The disk is full']);
  run.mockReset();
  await pass(HOUR);
  expect(doctor()).toEqual([]);
  expect(run).toHaveBeenCalledOnce();
});

test('reports work that fails every six hours, also between its attempts', async () => {
  const { chores, doctor } = await host();
  chores.keep({ ...SWEEP, retry: { firstMs: 6 * HOUR, maxMs: 6 * HOUR }, run: () => Promise.reject(FULL) });
  for (let hours = 1; hours < 30; hours += 1) {
    await pass(HOUR);
    expect(doctor()).toHaveLength(1);
  }
});

test('reports one subject while another succeeds, until it is no longer due', async () => {
  const { chores, doctor } = await host();
  const due = new Set(['photos', 'notes']);
  chores.keepEach({
    ...SWEEP,
    due: () => due,
    workOf: (name) => `copy ${name}`,
    everyMs: 1_000,
    run: (name) => (name === 'photos' ? Promise.reject(FULL) : Promise.resolve()),
  });
  await pass(11 * MINUTE);
  expect(doctor()).toEqual([expect.stringContaining('"copy photos"')]);
  due.delete('photos');
  await pass(MINUTE);
  expect(doctor()).toEqual([]);
});

test('runs once more for all changes during a run, and not for others', async () => {
  const { chores, changes } = await host();
  const { runs, run } = heldWork();
  let version = 0;
  chores.keep({ ...SWEEP, watch: () => [version], run });
  for (version of [0, 1, 2]) {
    changes.announce();
    await pass(1);
  }
  expect(runs).toHaveLength(1);
  for (const index of [0, 1]) {
    runs[index]?.resolve();
    changes.announce();
    await pass(HOUR);
    expect(runs).toHaveLength(2);
  }
});

test('adds no run for a wake if the chore keeps its pace', async () => {
  const { chores } = await host();
  const run = vi.fn<() => void>();
  const { wake } = chores.keep({ ...SWEEP, everyMs: HOUR, keepsPace: true, run });
  await pass(MINUTE);
  wake();
  await pass(HOUR);
  expect(run).toHaveBeenCalledTimes(2);
});

test('ends a failure when its chore is disposed of, but not when it stops', async () => {
  const { chores, doctor } = await host();
  const chore = chores.keep({ ...SWEEP, run: () => Promise.reject(FULL) });
  await pass(HOUR);
  await chore.stop();
  expect(doctor()).toHaveLength(1);
  await chore[Symbol.asyncDispose]();
  expect(doctor()).toEqual([]);
});

test('does not retry failing work at each change', async () => {
  const { chores } = await host();
  const run = vi.fn<() => Promise<void>>().mockRejectedValue(FULL);
  const kept = chores.keep({ ...SWEEP, run });
  for (let turn = 0; turn < 40; turn += 1) {
    kept.wake();
    await pass(100);
  }
  expect(run).toHaveBeenCalledTimes(2);
});

test('aborts and reports a late run, and starts none beside it', async () => {
  const { chores, doctor } = await host();
  const { runs, run } = heldWork();
  chores.keep({ name: 'sweep', run });
  await pass(HOUR);
  expect(runs.map(({ signal }) => signal.aborted)).toEqual([true]);
  expect(doctor().join()).toContain('It did not finish within 300 seconds');
});

test('starts cancelled work again once its earlier run has ended', async () => {
  const { chores } = await host();
  const { runs, run } = heldWork();
  let isDue = true;
  const kept = chores.keep({ ...SWEEP, isDue: () => isDue, cancels: true, run });
  for (isDue of [true, false, true]) {
    kept.wake();
    await pass(1);
  }
  expect(runs).toHaveLength(1);
  runs[0]?.reject(FULL);
  await pass(1);
  expect(runs.map(({ signal }) => signal.aborted)).toEqual([true, false]);
});

test('takes a steady run of endless work for a success', async () => {
  const { chores, doctor } = await host();
  const run = vi.fn<(signal: AbortSignal) => Promise<void>>().mockRejectedValue(FULL);
  chores.keep({ ...SWEEP, steadyMs: MINUTE, run });
  await pass(HOUR);
  expect(doctor()).toHaveLength(1);
  run.mockImplementation(heldWork().run);
  await pass(7 * MINUTE);
  expect(doctor()).toEqual([]);
});

test('limits the runs at once, and starts none after closing', async () => {
  const { chores, closing } = await host();
  const { runs, run } = heldWork();
  chores.keepEach({ ...SWEEP, due: () => 'abc', workOf: String, atOnce: 1, run: (_, signal) => run(signal) });
  await pass(1);
  runs[0]?.resolve();
  await pass(1);
  closing.abort();
  runs[1]?.resolve();
  await chores.settled();
  await pass(HOUR);
  expect(runs.map(({ signal }) => signal.aborted)).toEqual([false, true]);
});

test('reports a chore that cannot tell what is due', async () => {
  const { chores, doctor } = await host();
  const isDue = () => expect.unreachable();
  chores.keep({ ...SWEEP, isDue, run: () => {} });
  await pass(7 * MINUTE);
  expect(doctor().join()).toContain('plan to sweep');
});

test('pauses work that always makes itself due again', async () => {
  const { chores } = await host();
  const run = vi.fn<() => void>();
  chores.keep({ ...SWEEP, watch: () => [{}], run });
  await pass(50);
  expect(run).toHaveBeenCalledTimes(10);
});

test('does not repeat or report work that a slow host finishes late', async () => {
  const { chores, doctor } = await host();
  const run = vi.fn<() => Promise<void>>(() => new Promise((resolve) => setTimeout(resolve, 70_000)));
  chores.keep({ ...SWEEP, withinMs: MINUTE, run });
  await pass(HOUR);
  expect([run.mock.calls.length, doctor()]).toEqual([1, []]);
});

test('resumes regular work within its interval after a long failure', async () => {
  const { chores } = await host();
  const run = vi.fn<() => Promise<void>>().mockRejectedValue(FULL);
  chores.keep({ ...SWEEP, everyMs: 2_000, run });
  await pass(HOUR);
  run.mockReset();
  await pass(2_001);
  expect(run).toHaveBeenCalled();
});

test('goes on before the next sweep when it once cannot tell what is due', async () => {
  const { chores } = await host();
  const [isDue, run] = [vi.fn<() => boolean>(() => true), vi.fn<() => void>()];
  chores.keep({ ...SWEEP, everyMs: 10_000, isDue, run });
  await pass(1);
  isDue.mockImplementationOnce(() => expect.unreachable());
  await pass(15_000);
  expect(run).toHaveBeenCalledTimes(2);
});

test('keeps only those failures of the previous agent whose work still awaits its turn', async () => {
  const { chores, doctor } = await host(['sweep', 'plan to sweep', 'remove a dyno', 'follow']);
  chores.keep({ ...SWEEP, firstMs: HOUR, run: () => {} });
  chores.keep({ ...SWEEP, name: 'follow', steadyMs: MINUTE, run: heldWork().run });
  expect(doctor()).toHaveLength(4);
  await pass(11 * MINUTE);
  expect(doctor()).toEqual([expect.stringContaining('"sweep"')]);
  await pass(HOUR);
  expect(doctor()).toEqual([]);
});

test('logs a failure once for each cause, although its message has the time', async () => {
  await host();
  const lines: string[] = [];
  const log = pino({ level: 'warn' }, { write: (line: string) => void lines.push(line) });
  let code = 'EPERM';
  testChores({ log }).keep({
    ...SWEEP,
    run: () => Promise.reject(new Error(`${code}: .trash/${Date.now()}-photos`)),
  });
  for (code of ['EPERM', 'EROFS']) await pass(HOUR);
  expect(lines).toEqual([expect.stringContaining('EPERM'), expect.stringContaining('EROFS')]);
});
