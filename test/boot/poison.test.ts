import { pino } from 'pino';
import { expect, test } from 'vitest';
import { noteStarted, watchForPoison } from '../../agent/boot/poison.ts';
import { openStore } from '../../agent/hosts/store/store.ts';
import type { OpId } from '../../src/ids.ts';
import type { StoredOp } from '../../src/ledger/op.ts';
import { tempDir } from '../helpers/temp-dir.ts';

const log = pino({ level: 'silent' });
const ops = Array.from({ length: 100 }, (_, index) => ({ id: `op-${index}` }) as StoredOp);
const BATCH_OPS = 20;

/** Simulates one start of an agent that crashes when it applies a deadly op. */
async function start(dir: string, deadly: readonly string[], failsLater = false) {
  await using store = await openStore(dir, log);
  const { shunned, guard } = await watchForPoison(store, log);
  const parts: OpId[][] = [];
  const apply = (part: readonly StoredOp[]): void => {
    if (part.some(({ id }) => deadly.includes(id) && !shunned.has(id))) throw new Error('crash');
    parts.push(part.map(({ id }) => id));
  };
  const seen = { parts, shunned: [...shunned.keys()] };
  try {
    for (let at = 0; at < ops.length; at += BATCH_OPS) await guard(ops.slice(at, at + BATCH_OPS), apply);
  } catch {
    return { ...seen, isUp: false };
  }
  if (!failsLater) await noteStarted(store);
  return { ...seen, isUp: !failsLater };
}

test.each([[['op-0']], [['op-99']], [['op-45', 'op-47']]])(
  'skips %j after three more crashes each',
  async (deadly) => {
    await using dir = await tempDir();
    for (let crashes = 0; crashes < 2 + 3 * deadly.length; crashes += 1) {
      const { isUp, parts } = await start(dir.path, deadly);
      expect(isUp).toBe(false);
      expect(parts.length).toBeLessThan(ops.length / BATCH_OPS + BATCH_OPS);
    }
    const last = await start(dir.path, deadly);
    expect(last).toMatchObject({ isUp: true, shunned: deadly });
    expect(last.parts.flat()).toEqual(ops.map(({ id }) => id));
  },
);

test('applies whole batches and blames no op if starts fail for another reason', async () => {
  await using dir = await tempDir();
  for (let starts = 0; starts < 7; starts += 1)
    expect(await start(dir.path, [], true)).toMatchObject({
      shunned: [],
      parts: { length: ops.length / BATCH_OPS },
    });
});
