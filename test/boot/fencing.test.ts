import { setImmediate as turn } from 'node:timers/promises';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { keepLeases } from '../../agent/boot/keep-leases.ts';
import { now } from '../../agent/peer/clock.ts';
import { decodeMessage, encodeMessage } from '../../agent/peer/wire.ts';
import type { DynoId, PeerId, SlotKey } from '../../src/ids.ts';
import { LEASE_MS, type LeaseAsk, type LeaseMessage, type LeaseVote } from '../../src/dynos/leases/lease.ts';
import { uptimeOf } from '../../src/step.ts';

const BID = {
  slot: '11111111-2222-4333-8444-555555555555/web.1' as SlotKey,
  dyno: 'one' as DynoId,
  token: 7,
};

/** One of four members starts slowly, and has asked to renew a lease with 500 ms left. */
async function slowStart() {
  // For a second after a reading, the agent's uptime follows these two clocks.
  let passedMs = 0;
  const spies = [
    vi.spyOn(performance, 'now').mockImplementation(() => passedMs),
    vi.spyOn(Date, 'now').mockImplementation(() => passedMs),
  ];
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));
  const askedAt = uptimeOf(now());
  const listeners: ((from: string, frame: Uint8Array) => void)[] = [];
  const sent: unknown[] = [];
  const endsAfterMs: number[] = [];
  using _ = await keepLeases(
    { incarnation: 1, others: ['b', 'c', 'd'] as PeerId[], held: [{ ...BID, until: askedAt + 500 }] },
    {
      mesh: {
        self: 'a',
        onFrame: listeners.push.bind(listeners),
        send: (_to: PeerId, frame: Uint8Array) => sent.push(decodeMessage(frame)),
      } as never,
      store: { getRecord: async () => null, putRecord: async () => {} } as never,
      leaseFiles: { extend: (_dyno, until) => void endsAfterMs.push(Math.round(until - askedAt)) },
      log: pino({ level: 'silent' }),
    },
  );
  await turn();
  const ask = sent[0] as LeaseAsk;
  const hear = (from: string, message: LeaseMessage) =>
    listeners.forEach((each) => each(from, encodeMessage(message)));
  const vote = (from: string, atMs: number, change: Partial<LeaseVote> = {}) => {
    passedMs = atMs;
    hear(from, { t: 'lease-vote', dyno: ask.dyno, round: ask.round, vote: 'yes', highest: 0, ...change });
  };
  return { ask, sent, hear, vote, endsAfterMs };
}

test('a slow start needs the votes of most members in this round, and counts from its request', async () => {
  const { ask, vote, endsAfterMs } = await slowStart();
  for (const from of ['b', 'b', 'stranger']) vote(from, 0);
  vote('c', 0, { round: ask.round ^ 1 });
  vote('c', 0, { vote: 'abstain' });
  expect(endsAfterMs).toEqual([]);
  vote('c', 400);
  expect(endsAfterMs).toEqual([LEASE_MS]);
});

test('a slow start does not renew a lease that ended during the vote', async () => {
  const { vote, endsAfterMs } = await slowStart();
  for (const from of ['b', 'c']) vote(from, 600);
  expect(endsAfterMs).toEqual([]);
});

test('a slow start keeps its own promise, which no stranger can release', async () => {
  const { ask, sent, hear } = await slowStart();
  hear('stranger', { t: 'lease-release', ...BID });
  hear('b', { ...ask, dyno: 'rival' as DynoId });
  await turn();
  expect(sent.at(-1)).toMatchObject({ vote: 'taken' });
});
