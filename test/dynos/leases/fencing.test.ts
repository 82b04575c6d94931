import { describe, expect, test } from 'vitest';
import { readLeases, saveLeases } from '../../../agent/boot/keep-leases.ts';
import { ChunkedMap } from '../../../src/lib/collections/chunked-map.ts';
import { beginLife } from '../../../src/dynos/life/life.ts';
import type { DynoEvent } from '../../../src/dynos/life/types.ts';
import type { DynoId, PeerId } from '../../../src/ids.ts';
import { electorateId, electorateOf } from '../../../src/dynos/leases/electorate.ts';
import {
  LEASE_MS,
  RENEW_MS,
  ROUND_MS,
  WARNING_MS,
  type LeaseAsk,
  type LeaseVote,
} from '../../../src/dynos/leases/lease.ts';
import { leaseKeyOf } from '../../../src/dynos/leases/volume-lease.ts';
import {
  castVote,
  createVoter,
  joinElectorate,
  releasePromise,
  type Voter,
} from '../../../src/dynos/leases/voter.ts';
import type { Command } from '../../../src/ledger/command.ts';
import { PROMISE_MS } from '../../../src/lib/limits/lease-waits.ts';
import { needsLease } from '../../../src/lib/limits/needs-lease.ts';
import { onDyno } from '../../../src/peer/dynos/dynos-part.ts';
import { isGuarded, onOneOffMounts } from '../../../src/peer/leases/guards-part.ts';
import { leaseObstacle } from '../../../src/peer/leases/lease-obstacle.ts';
import { areWritersLeased } from '../../../src/peer/leases/leased-writers.ts';
import { onLeaseMessage, releaseExited, tendLeases } from '../../../src/peer/leases/leases-part.ts';
import { mirroredAt } from '../../../src/peer/leases/volume-terms.ts';
import { answerAsk } from '../../../src/peer/leases/voter-part.ts';
import { stepPeer } from '../../../src/peer/step-peer.ts';
import { beginWork } from '../../../src/peer/work.ts';
import type { WantedSlot } from '../../../src/dynos/placement/types.ts';
import { wantedSlots } from '../../../src/dynos/placement/wanted.ts';
import { deploy } from '../../ledger/builders.ts';
import { Bench, meet, only } from '../../peer/builders.ts';
import { dynoFact, peerFacts, wantedSlot } from '../placement/builders.ts';
import {
  A,
  AT_A,
  AT_B,
  AT_C,
  AUTO,
  B,
  C,
  IN_SYNC,
  REF,
  VOLUME,
  volumeLedger,
} from '../../data/volumes/volume-stage.ts';

const [DYNO, RIVAL] = ['dyno' as DynoId, 'rival' as DynoId];
const SINGLETON = wantedSlot('blog/clock.1', { singleton: true });
const UNLEASED = { ...AT_A, volume: VOLUME, name: 'data', path: '/data', stopped: null };
const MOUNT = { ...UNLEASED, isLeased: true } as const;
const WRITER = wantedSlot('blog/worker.1', { volumes: [MOUNT] });
const electorate = electorateId([A, B, C]);
const ASK: LeaseAsk = {
  t: 'lease-ask',
  slot: SINGLETON.slot,
  dyno: DYNO,
  token: 5,
  round: 1,
  electorate,
  isRenewal: false,
};
/** By this uptime, every voter has stopped abstaining. */
const START = 100_000;
const END = START + LEASE_MS;

const settledVoter = () => joinElectorate(createVoter({}), electorate, 0);
const failOver = (from = AT_A, { peer, copy } = AT_B): Command => ({
  type: 'volume.handOver',
  to: peer,
  parts: [{ ...REF, source: from.copy, copy, handover: { cause: 'failover', asOf: 0 } }],
});

const bench = new Bench(0, { ops: volumeLedger().ops });
for (const n of [1, 2]) meet(bench, new Bench(n));

/** Peer A, whose dyno has its slug. Only the uptime advances, as on a suspended host. */
function holderOf(slot: WantedSlot) {
  const ledger = volumeLedger();
  if (slot.volumes.length > 0) ledger.run({ type: 'volume.mirror', ...REF, wish: AUTO });
  const now = { mono: 0, wall: 0, uptime: START };
  const work = beginWork({ ...bench.state, fold: ledger.fold }, now);
  const { state, effects } = work;
  const life = beginLife({ dyno: DYNO, slot, claimedAt: { ms: 0, n: 0 }, crashes: 0 }, now).state;
  state.dynos = ChunkedMap.from([[DYNO, life] as const]);
  const sent = () => only(effects, 'send').flatMap(({ to, message }) => (to === B ? [message] : []));
  const told = () => only(effects, 'dyno').map(({ effect }) => effect);
  const asks = () => sent().filter((message) => message.t === 'lease-ask');
  const tell = (event: DynoEvent) => onDyno(work, DYNO, event);
  tell({ tag: 'slug', ok: true });
  return {
    work,
    state,
    now,
    life,
    asks,
    told,
    tell,
    at: (uptime: number) => {
      now.uptime = uptime;
      tendLeases(work);
    },
    /** Answers the latest request. */
    vote: (change: Partial<LeaseVote> = {}, from: PeerId = B) => {
      const { dyno, round } = asks().at(-1)!;
      onLeaseMessage(work, from, { t: 'lease-vote', dyno, round, vote: 'yes', highest: 0, ...change });
      tendLeases(work);
    },
    run: (command: Command) => {
      ledger.run(command);
      state.fold = ledger.fold;
    },
    ends: () => told().flatMap((effect) => (effect.tag === 'guard' ? effect.until : [])),
    phase: () => state.dynos.get(DYNO)?.state.tag,
    hasReleased: () => sent().some(({ t }) => t === 'lease-release'),
  };
}

function asking(slot: WantedSlot) {
  const holder = holderOf(slot);
  holder.at(START);
  return holder;
}

function running(slot: WantedSlot) {
  const holder = asking(slot);
  holder.vote();
  expect(holder.phase()).toBe('starting');
  return holder;
}

describe('a voter', () => {
  const promised = castVote(settledVoter(), ASK, START).voter;
  const onRival = (voter: Voter, at: number, change: Partial<LeaseAsk> = {}) =>
    castVote(voter, { ...ASK, dyno: RIVAL, token: 9, ...change }, at).vote;

  test.for([false, true])('keeps its promise to the end, against a renewal too: %s', (isRenewal) => {
    expect([-1, 0].map((ms) => onRival(promised, START + PROMISE_MS + ms, { isRenewal }))).toEqual([
      'taken',
      'yes',
    ]);
  });

  test('counts its promise from the last renewal', () => {
    const { voter } = castVote(promised, { ...ASK, isRenewal: true }, START + 1);
    expect(onRival(voter, START + PROMISE_MS)).toBe('taken');
  });

  test('grants no new lease while one from before its start or a change of members may run', () => {
    for (const before of [createVoter({}), joinElectorate(createVoter({}), 'former', 0)]) {
      const voter = joinElectorate(before, electorate, START);
      expect([-1, 0].map((ms) => onRival(voter, START + PROMISE_MS + ms))).toEqual(['abstain', 'yes']);
    }
  });

  test.for([false, true])('abstains if the bidder knows other members, in a renewal too: %s', (isRenewal) => {
    const other = electorateId([A, B, 'other' as PeerId]);
    expect(onRival(settledVoter(), START, { isRenewal, electorate: other })).toBe('abstain');
  });

  test('demands a higher token for each new lease, also after a restart', () => {
    const late = castVote(releasePromise(promised, ASK), { ...ASK, token: 1, isRenewal: true }, START).voter;
    const voter = joinElectorate(new Bench(1, { fences: late.fences }).state.voter, electorate, 0);
    expect([5, 6].map((token) => onRival(voter, START, { token }))).toEqual(['behind', 'yes']);
  });

  test('is freed only by the release of the very bid, even after a late renewal of an earlier one', () => {
    const earlier = { ...ASK, token: 4, isRenewal: true };
    const { voter } = castVote(promised, earlier, START);
    const votes = [earlier, { ...ASK, dyno: RIVAL }, ASK].map((bid) =>
      onRival(releasePromise(voter, bid), START),
    );
    expect(votes).toEqual(['taken', 'taken', 'yes']);
  });

  test('stores a token before it votes, and remembers the vote', () => {
    const { work } = holderOf(SINGLETON);
    work.effects.length = 0;
    for (const ask of [ASK, { ...ASK, dyno: RIVAL, token: 9 }]) onLeaseMessage(work, B, ask);
    expect(work.effects).toMatchObject([
      { tag: 'persist', records: { fences: { [ASK.slot]: 5 } } },
      { message: { vote: 'yes', highest: 5 } },
      { message: { vote: 'taken' } },
    ]);
  });

  test('renews for 0.24.0 no lease of a copy that has been replaced, however long ago', () => {
    const { work, run } = holderOf(WRITER);
    run(failOver());
    run(failOver(AT_B, AT_C));
    const bidders = [AT_A, AT_B, AT_C].map(({ copy }) => ({ dyno: leaseKeyOf({ volume: VOLUME, copy }) }));
    const votes = bidders.map((bidder) => answerAsk(work, { ...ASK, ...bidder, isRenewal: true }).vote);
    expect(votes).toEqual(['taken', 'taken', 'yes']);
  });
});

test('half of the members are not a majority, and a removed one does not vote', () => {
  const ledger = volumeLedger();
  ledger.run({ type: 'member.remove', peer: C });
  expect(electorateOf(ledger.view.members)).toMatchObject({ peers: [A, B].toSorted(), majority: 2 });
});

describe('a singleton', () => {
  const slot = SINGLETON;

  test('is dead before a rival can start, with the slowest clock, the fastest voter and the latest vote', () => {
    const [slowest, fastest, killMs] = [0.95, 1.05, 2_000];
    const { asks, now, vote, ends } = asking(slot);
    const ask = asks()[0]!;
    const { voter } = castVote(settledVoter(), ask, START);
    now.uptime += ROUND_MS - 1;
    vote();
    const deadAfterMs = (ends()[0]! - START) / slowest + killMs;
    const rival = { ...ask, dyno: RIVAL, token: ask.token + 1 };
    expect(castVote(voter, rival, START + deadAfterMs * fastest).vote).toBe('taken');
  });

  test('starts only after its guard knows the end of its lease', () => {
    const steps = running(slot)
      .told()
      .filter(({ tag }) => tag !== 'log');
    expect(steps).toEqual([{ tag: 'guard', until: END }, { tag: 'start' }]);
  });

  test.for<Partial<LeaseVote>>([{ vote: 'taken' }, { vote: 'abstain' }, { vote: 'behind' }, { round: -1 }])(
    'does not start on a vote with %o',
    (change) => {
      const { vote, phase, asks } = asking(slot);
      vote(change);
      expect([phase(), asks()[0]?.isRenewal]).toEqual(['leasing', false]);
    },
  );

  test('does not start on a vote that is repeated, late, or from before a change of members', () => {
    const [repeated, late, changed] = [asking(slot), asking(slot), asking(slot)];
    repeated.vote({}, A);
    late.now.uptime += 2 * ROUND_MS;
    late.vote();
    changed.run({ type: 'member.remove', peer: C });
    changed.at(START);
    changed.vote();
    expect([repeated, late, changed].map(({ phase }) => phase())).toEqual(['leasing', 'leasing', 'leasing']);
  });

  test('gets more time only from a majority', () => {
    const { at, vote, ends } = running(slot);
    at(START + RENEW_MS);
    expect(ends()).toEqual([END]);
    vote();
    expect(ends()).toEqual([END, END + RENEW_MS]);
  });

  test('is stopped before its lease ends, and that lease is never renewed afterwards', () => {
    const { at, now, vote, phase, ends, asks } = running(slot);
    at(END - WARNING_MS + 1);
    expect(phase()).toBe('stopping');
    now.uptime = END;
    vote();
    at(END + RENEW_MS);
    expect(ends()).toEqual([END]);
    expect(asks().filter(({ isRenewal }) => isRenewal)).toHaveLength(1);
  });

  test.for([false, true])('frees the voters only if its exit was seen: %s', (hasExited) => {
    const { work, state, at, tell, hasReleased } = running(slot);
    state.stopping = true;
    tell({ tag: 'stop' });
    tell({ tag: 'failed', reason: 'the runtime is away' });
    if (hasExited) releaseExited(work, DYNO);
    for (const uptime of [START, END + 2_000, END + 2_000]) at(uptime);
    expect(hasReleased()).toBe(hasExited);
  });

  test('asks for no lease while other members may have a majority of their own', () => {
    const { state, at, asks } = holderOf(slot);
    state.facts = new Map([[B, peerFacts(B, { electorate: electorateId([B]) })]]);
    at(START);
    expect(asks()).toEqual([]);
  });

  test.for([
    [START, 1],
    [END - 1, 0],
  ] as const)('passes to the next agent only a lease that is not ending: at %i', async ([uptime, count]) => {
    const { state, at } = running(slot);
    const records = new Map<string, unknown>([['incarnation', 1]]);
    const store = { getRecord: records.get.bind(records), putRecord: records.set.bind(records) } as never;
    at(uptime);
    await saveLeases(store, state);
    expect((await readLeases(store))?.held).toHaveLength(count);
  });
});

test('a singleton waits for dynos of its type that run without a lease', () => {
  const { work, state, life } = holderOf(SINGLETON);
  const waits = () => leaseObstacle(work, ASK, SINGLETON) !== null;
  state.facts = new Map([[B, peerFacts(B, { dynos: [dynoFact(SINGLETON, { phase: 'stopping' })] })]]);
  expect(waits()).toBe(true);
  state.facts = new Map();
  expect(waits()).toBe(false);
  state.dynos = ChunkedMap.from(state.dynos).with(RIVAL, { ...life, state: { tag: 'up', at: 0 } });
  expect(waits()).toBe(true);
});

test('a singleton on a volume needs both leases, and dies with the first', () => {
  const { state, at, vote, asks, ends } = holderOf({ ...WRITER, singleton: true });
  const base = mirroredAt(state, MOUNT)!.volume.mirror!.base;
  const pledge = { volume: VOLUME, base, key: '', roles: { ...IN_SYNC, waitMs: 30_000 } };
  state.pledges = new Map([[VOLUME, { ...pledge, until: -Infinity }]]);
  at(START);
  expect(asks()).toEqual([]);
  state.pledges = new Map([[VOLUME, { ...pledge, until: END - 1 }]]);
  at(START);
  vote();
  expect(ends()).toEqual([END - 1]);
});

describe('a volume that fails over', () => {
  test('makes its dynos need a lease', () => {
    const ledger = volumeLedger();
    ledger.run(deploy('one'));
    ledger.run({ type: 'volume.mount', ...REF, mount: { process: 'web', path: '/data' } });
    const before = wantedSlots(ledger.view)[0]!;
    ledger.run({ type: 'volume.mirror', ...REF, wish: AUTO });
    const after = wantedSlots(ledger.view)[0]!;
    expect([before, after].map(needsLease)).toEqual([false, true]);
    expect(after.generation).not.toBe(before.generation);
  });

  test('starts no dyno whose mount dates from before the lease', () => {
    expect(holderOf({ ...WRITER, volumes: [UNLEASED] }).phase()).toBeUndefined();
  });

  test.for([false, true])('counts a one-off dyno as a writer unless its exit was seen: %s', (hasExited) => {
    const { work, state } = holderOf(WRITER);
    onOneOffMounts(work, { tag: 'mounted', dyno: RIVAL, mounts: [MOUNT], leasedUntil: END });
    onOneOffMounts(work, { tag: 'unmounted', dyno: RIVAL, hasExited });
    expect(isGuarded(state, leaseKeyOf(MOUNT))).toBe(!hasExited);
  });

  test('is not fenced while any dyno may run without a guard', () => {
    const { state, life } = asking(WRITER);
    const changes: Partial<typeof state>[] = [
      {},
      {
        dynos: ChunkedMap.from(state.dynos).with(RIVAL, {
          ...life,
          slot: { ...WRITER, volumes: [UNLEASED] },
        }),
      },
      { oneOffMounts: new Map([[RIVAL, [UNLEASED]]]) },
      { runtimeDown: {} as never },
    ];
    expect(changes.map((change) => areWritersLeased({ ...state, ...change }, MOUNT, START))).toEqual([
      true,
      false,
      false,
      false,
    ]);
  });
});

test("a singleton's lease is released by its exit, and by no other event", () => {
  const { state, now } = running(SINGLETON);
  const events: DynoEvent[] = [
    { tag: 'stop' },
    { tag: 'failed', reason: '' },
    { tag: 'exited', status: 0, signal: null, outOfMemory: false },
  ];
  const releases = (event: DynoEvent) =>
    only(stepPeer(state, { tag: 'dyno', dyno: DYNO, event }, now).effects, 'send').some(
      ({ message }) => message.t === 'lease-release',
    );
  expect(events.map(releases)).toEqual([false, false, true]);
});
