/* What the driver concludes from a server's answers. `test/data/services/postgresql-replica.test.ts` has real servers. */
import { setImmediate as turn } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Connection } from '../../../agent/data/databases/postgres/replica/connection.ts';
import {
  Control,
  orderWords,
  type ScriptState,
} from '../../../agent/data/databases/postgres/replica/control.ts';
import { postgresReplica } from '../../../agent/data/databases/postgres/replica/driver.ts';
import { Probe } from '../../../agent/data/databases/postgres/replica/probe.ts';
import type { Order } from '../../../src/data/roles/replica-types.ts';

const DYNO = { secret: 'secret', upstream: { host: 'primary.invalid', port: 1 } } as never;
const LEAD = { tag: 'lead', follower: 'b', waits: true, flushes: false, isTakeover: false } as const;
const FOLLOW = { tag: 'follow', name: 'b', mayRebuild: false } as const;
const END = 2 ** 30;
const SLOT = { follower: 'b', isSync: true, flushed: END, replayed: END };
const PRIMARY = { position: END, awaited: '"b"', uncopiedFrom: null, hasSafeSettings: true, slots: [SLOT] };

/** The second observation of a server that answers each query with `row`. */
async function observe(order: Order, row: object, script: Partial<ScriptState> = {}) {
  const state: ScriptState = { isCurrent: true, phase: 'leading', position: 0, problem: '', ...script };
  const spies = [
    vi.spyOn(Control.prototype, 'give').mockResolvedValue({ ...state, isCurrent: true, problem: 'Starting' }),
    vi.spyOn(Control.prototype, 'state').mockResolvedValue(state),
    vi.spyOn(Control.prototype, 'remind').mockResolvedValue(state),
    vi.spyOn(Connection.prototype, 'query').mockResolvedValue([row] as never),
    vi.spyOn(Probe.prototype, 'poll').mockReturnValue(),
  ];
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));
  await using driver = postgresReplica(DYNO, '');
  // The checkpoints have only begun.
  expect(await driver.step(order)).not.toMatchObject({ link: { isCaughtUp: true } });
  await turn();
  return await driver.step(order);
}

test.for<[string, boolean, object, Partial<ScriptState>?]>([
  ['commits wait for it', true, {}],
  ['commits wait for another', false, { awaited: '"c"' }],
  ['the settings are unsafe', false, { hasSafeSettings: false }],
  ['it is asynchronous', false, { slots: [{ ...SLOT, isSync: false }] }],
  ['it lacks earlier commits', false, { slots: [{ ...SLOT, flushed: END - 1 }] }],
  ['the script has another order', false, {}, { isCurrent: false }],
])('a follower has caught up if %s: %s', async ([, isCaughtUp, change, script]) => {
  expect(await observe(LEAD, { ...PRIMARY, ...change }, script)).toMatchObject({ link: { isCaughtUp } });
});

test.for([null, 0])(
  'a switch waits while the history needs WAL that the follower lacks: %s',
  async (uncopiedFrom) => {
    expect(await observe({ ...LEAD, flushes: true }, { ...PRIMARY, uncopiedFrom })).toMatchObject({
      isFlushed: uncopiedFrom === null,
    });
  },
);

test.for<[string, string, Partial<ScriptState>]>([
  ['has stopped', 'idle', { phase: 'stopped' }],
  ['may be about to lead', 'unknown', { phase: 'stopped', isCurrent: false }],
  ['still confirms commits', 'following', { phase: 'standby' }],
])('a server that was told to stop and %s counts as %s', async ([, tag, script]) => {
  expect(
    await observe({ tag: 'idle' }, { position: 1, hasReceiver: true, streamsAs: 'b' }, script),
  ).toMatchObject({ tag });
});

test("a stream under a former epoch's name does not count", async () => {
  expect(await observe(FOLLOW, { position: 1, streamsAs: 'former' }, { phase: 'standby' })).toMatchObject({
    isStreaming: false,
  });
});

test('the script learns that commits must wait, and that a copy must be kept', () => {
  expect([LEAD, FOLLOW].map((order) => orderWords(order, DYNO))).toEqual([
    'lead secret b yes no -',
    'follow secret b no primary.invalid 1 no yes',
  ]);
});
