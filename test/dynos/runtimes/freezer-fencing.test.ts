/* The order of a freeze. `test/contract/freezer.ts` pauses real dynos. */
import { existsSync } from 'node:fs';
import { setImmediate as turn } from 'node:timers/promises';
import { afterEach, expect, test, vi } from 'vitest';
import { shellQuote } from '../../../src/lib/text/shell-quote.ts';
import { DynoFreezer } from '../../../agent/dynos/runtimes/freezing/dyno-freezer.ts';
import type { Pausable } from '../../../agent/dynos/runtimes/freezing/pausable.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const LIMIT_MS = 3_600_000;

afterEach(() => void vi.useRealTimers());

/** `web` and `worker` write to /data. A paused dyno has mapped one more file. */
function setUp(ofWorker: Partial<Pausable> = {}) {
  const [freezer, paused] = [new DynoFreezer(), new Set<string>()];
  const add = (dyno: string, folder: string, changes: Partial<Pausable> = {}) =>
    freezer.add(dyno, [folder], async () => ({
      mapped: async () => (paused.has(dyno) ? [1n, 2n] : [1n]),
      pausable: {
        pause: async () => void paused.add(await turn(dyno)),
        resume: async () => paused.delete(dyno),
        release: async () => void paused.delete(dyno),
        ...changes,
      },
    }));
  add('web', '/data');
  add('worker', '/data/', ofWorker);
  add('other', '/other');
  return { freezer, paused, add, freeze: () => freezer.freeze(['/data'], LIMIT_MS) };
}

test('a freeze begins once all writers have paused, and names the files that they have mapped by then', async () => {
  const { freeze, paused } = setUp();
  await using frozen = await freeze();
  expect([...paused]).toEqual(['web', 'worker']);
  expect([...frozen.mapped]).toEqual([1n, 2n]);
  expect([await frozen.thaw(), paused.size]).toEqual([true, 0]);
});

test('starts and commands wait for the thaw', async () => {
  const { freezer, freeze, paused } = setUp();
  await using frozen = await freeze();
  const seen: number[] = [];
  const look = async () => void seen.push(paused.size);
  const waiting = Promise.all([freezer.starting(['/data'], look), freezer.whileThawed('web', look)]);
  await turn();
  await frozen.thaw();
  await waiting;
  expect(seen).toEqual([0, 0]);
});

test('a freeze also pauses a dyno that was still starting', async () => {
  const { freezer, freeze, paused, add } = setUp();
  const starting = freezer.starting(['/data'], async () => add(await turn('late'), '/data'));
  await using _ = await freeze();
  await starting;
  expect([...paused]).toContain('late');
});

test('a freeze does not count if one dyno was resumed early', async () => {
  const { freeze, paused } = setUp();
  await using frozen = await freeze();
  paused.delete('worker');
  expect(await frozen.thaw()).toBe(false);
});

test('a freeze ends at its limit, and then does not count', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const { freeze, paused } = setUp();
  await using frozen = await freeze();
  await vi.advanceTimersByTimeAsync(LIMIT_MS);
  expect([paused.size, await frozen.thaw()]).toEqual([0, false]);
});

test('if one dyno cannot pause, the freeze fails and the others resume', async () => {
  const { freeze, paused } = setUp({ pause: () => Promise.reject(new Error('Stuck')) });
  await expect(freeze()).rejects.toThrow('Stuck');
  await turn();
  expect(paused.size).toBe(0);
});

test('the guard thaws a dyno that the agent cannot resume', async () => {
  await using temp = await tempDir();
  const mark = `${temp.path}/thawed`;
  await using frozen = await setUp({
    pause: async ({ undoWith }) => undoWith(`: >${shellQuote(mark)}`),
    resume: () => Promise.reject(new Error('Stuck')),
  }).freeze();
  expect(await frozen.thaw()).toBe(false);
  await expect.poll(() => existsSync(mark)).toBe(true);
});

test("a new agent ends an earlier agent's pauses, even if one release fails", async () => {
  const { freezer, paused } = setUp({ release: () => Promise.reject(new Error('Stuck')) });
  paused.add('web').add('other');
  await freezer.releaseAll(() => {});
  expect(paused.size).toBe(0);
});
