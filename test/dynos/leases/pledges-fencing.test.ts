import { describe, expect, test } from 'vitest';
import { MirrorKeepers } from '../../../agent/data/live-copies/mirror-keepers.ts';
import { LeaseFiles } from '../../../agent/peer/lease-files.ts';
import type { DynoId, PeerId } from '../../../src/ids.ts';
import { WARNING_MS } from '../../../src/dynos/leases/lease.ts';
import { jointKey, type PledgeMessage } from '../../../src/data/live-copies/pledge.ts';
import type { Command } from '../../../src/ledger/command.ts';
import type { Roles } from '../../../src/ledger/volumes/roles-types.ts';
import { leaseMsOf, WAIT_MS } from '../../../src/data/live-copies/failover-wait.ts';
import type { Stance } from '../../../src/data/live-copies/stance.ts';
import type { PeerEvent } from '../../../src/peer/events.ts';
import { onOneOffMounts } from '../../../src/peer/leases/guards-part.ts';
import { areWritersLeased } from '../../../src/peer/leases/leased-writers.ts';
import { tendLeases } from '../../../src/peer/leases/leases-part.ts';
import { onPledgeMessage, onStance, takeoverRefusal } from '../../../src/peer/leases/pledges-part.ts';
import { leaseEndOf, mirroredAt } from '../../../src/peer/leases/volume-terms.ts';
import { pledgedMs } from '../../../src/peer/mirror-world.ts';
import { stepPeer } from '../../../src/peer/step-peer.ts';
import { beginWork } from '../../../src/peer/work.ts';
import { freshVotes, type Votes } from '../../../src/data/roles/ballot.ts';
import { inSync, outOfSync, swapped } from '../../../src/data/roles/changes.ts';
import { stanceWhileStoring } from '../../../src/data/roles/live-copies/fencing.ts';
import { restoreMirror, type MirrorState } from '../../../src/data/roles/live-copies/mirror-state.ts';
import { Bench, meet, only } from '../../peer/builders.ts';
import { peerFacts } from '../placement/builders.ts';
import {
  A,
  AT_A,
  AT_B,
  AUTO,
  B,
  C,
  IN_SYNC,
  REF,
  VOLUME,
  testDir,
  twoMeshes,
  volumeLedger,
  volumeStage,
} from '../../data/volumes/volume-stage.ts';

const DYNO = 'dyno' as DynoId;
const STRANGER = 'stranger' as PeerId;
const MOUNT = { volume: VOLUME, copy: AT_A.copy, isGuarded: true } as const;
const WAIT = WAIT_MS.patient;
const START = 100_000;
const END = START + leaseMsOf(WAIT);
const PLEDGED = { ...IN_SYNC, waitMs: WAIT };
const ALONE = outOfSync(PLEDGED);
const AGAIN = inSync(ALONE, C);
const WON = swapped(PLEDGED, 'failover')!;

const takeover = (more: { isFenced?: true } = { isFenced: true }): Command => ({
  type: 'volume.handOver',
  to: B,
  parts: [{ ...REF, source: AT_A.copy, copy: AT_B.copy, handover: { cause: 'failover', asOf: 0, ...more } }],
});

const bench = new Bench(0, { ops: volumeLedger().ops });
for (const n of [1, 2]) meet(bench, new Bench(n));

/** A peer that has just read its votes. A writes, B holds the mirror, and C is the witness. Only the uptime advances. */
function hostOf(self: PeerId, published: Roles = PLEDGED) {
  const ledger = volumeLedger();
  const now = { mono: 0, wall: 0, uptime: START };
  const work = beginWork({ ...bench.state, self, placeFrom: null }, now);
  const { state, effects } = work;
  const run = (command: Command) => {
    ledger.run(command);
    state.fold = ledger.fold;
  };
  run({ type: 'volume.mirror', ...REF, wish: AUTO });
  const owned = () => mirroredAt(state, MOUNT)!;
  const { base } = owned().volume.mirror!;
  const publish = (roles: Roles) => run({ type: 'volume.mirror-roles', ...REF, base, roles });
  const stand = (stance: Stance, since = base) =>
    onStance(work, { tag: 'stance', volume: VOLUME, base: since, stance });
  publish(published);
  stand({ roles: published });
  return {
    work,
    state,
    now,
    run,
    publish,
    stand,
    at: (uptime: number) => {
      now.uptime = uptime;
      tendLeases(work);
    },
    hear: (from: PeerId, message: PledgeMessage) => onPledgeMessage(work, from, message),
    mount: (more: { leasedUntil?: number } = {}) =>
      onOneOffMounts(work, { tag: 'mounted', dyno: DYNO, mounts: [MOUNT], ...more }),
    sent: () =>
      only(effects, 'send').flatMap(({ message }) =>
        message.t === 'pledge' || message.t === 'pledge-ask' ? [message] : [],
      ),
    told: () =>
      only(effects, 'oneOffLease').map(({ event }) => (event.tag === 'leased' ? event.until : event.tag)),
    end: () => leaseEndOf(state, MOUNT),
    boundMs: (roles = published) => pledgedMs(state, owned(), roles, now.uptime),
  };
}

type Host = ReturnType<typeof hostOf>;
type Row = readonly [string, (host: Host) => unknown];

function asking() {
  const writer = hostOf(A);
  writer.mount();
  writer.at(START);
  return writer;
}

const ASK = asking().sent()[0]!;
const JOINT = [jointKey([...asking().state.pledges.values()])];
const PLEDGE = { ...ASK, t: 'pledge' } as const;

function running() {
  const writer = asking();
  writer.hear(C, PLEDGE);
  writer.at(START);
  return writer;
}

test.for(Object.values(WAIT_MS))(
  'a wait of %i ms outlasts its lease on the slowest clock, and the kill',
  (ms) => {
    expect(leaseMsOf(ms) / 0.95 + 2_000).toBeLessThan(ms / 1.05);
  },
);

describe('a voter', () => {
  test.for([B, C])('counts its start, each pledge and each new version as the whole wait (%#)', (self) => {
    const { now, hear, stand, boundMs, sent } = hostOf(self);
    expect(boundMs()).toBe(WAIT);
    now.uptime += 1_000;
    hear(A, ASK);
    expect([boundMs(), sent()]).toEqual([WAIT, [PLEDGE]]);
    now.uptime += WAIT;
    stand({ roles: PLEDGED, hasYielded: true });
    expect([boundMs(), boundMs(AGAIN)]).toEqual([0, WAIT]);
    stand({ roles: AGAIN });
    expect(boundMs(AGAIN)).toBe(WAIT);
  });

  test('is bound until it has read its votes', () => {
    const { state, boundMs } = hostOf(B);
    state.pledges = new Map();
    expect(boundMs()).toBe(WAIT);
  });

  test.for<Row>([
    ['once it may have accepted a takeover', ({ stand }) => stand({ roles: PLEDGED, hasYielded: true })],
    [
      'even if it failed to store that',
      ({ stand }) => {
        stand({ roles: PLEDGED, hasYielded: true });
        stand({ roles: PLEDGED });
      },
    ],
    ['for another version', ({ stand }) => stand({ roles: AGAIN })],
    ['for another wait', ({ stand }) => stand({ roles: { ...PLEDGED, waitMs: WAIT_MS.fast } })],
    ['while its votes are behind the ledger', ({ publish }) => publish(WON)],
    ['after the volume has moved', ({ run }) => run(takeover())],
    ['before it has heard the others', ({ state }) => (state.placeFrom = 0)],
    ['without a vote', ({ state }) => (state.self = STRANGER)],
  ])('pledges nothing %s', ([, happen]) => {
    const voter = hostOf(C);
    happen(voter);
    for (const keys of [ASK.keys, JOINT]) voter.hear(A, { ...ASK, keys });
    expect(voter.sent()).toEqual([]);
  });

  test('pledges only to the writer, and only for the roles that it knows', () => {
    const { hear, sent } = hostOf(C);
    for (const from of [B, A]) hear(from, { ...ASK, keys: [...ASK.keys, 'unknown'] });
    expect(sent()).toEqual([PLEDGE]);
  });
});

test('a joint key binds the voter, and renews only the roles that it was made from', () => {
  const [voter, writer, changed] = [hostOf(C), asking(), asking()];
  voter.now.uptime += 1_000;
  voter.hear(A, { ...ASK, keys: JOINT });
  changed.stand({ roles: AGAIN });
  for (const { hear } of [writer, changed]) hear(C, voter.sent()[0]!);
  expect([voter.boundMs(), writer.end(), changed.end()]).toEqual([WAIT, END, -Infinity]);
});

describe('a writer in sync', () => {
  test('rests until the next renewal', () => {
    const { at, state, sent } = running();
    at(START);
    const rest = state.leasesRest;
    at(START + 9_999);
    expect(state.leasesRest).toBe(rest);
    at(START + 10_000);
    expect(sent().at(-1)?.askedAt).toBe(START + 10_000);
  });

  test.for([B, C])('needs one pledge, and counts from before it asked (%#)', (from) => {
    const { at, hear, told } = asking();
    at(START + 5_000);
    expect(told()).toEqual([]);
    hear(from, PLEDGE);
    hear(from, { ...PLEDGE, askedAt: START - 1 });
    at(START + 5_000);
    expect(told()).toEqual([END]);
  });

  test.for<readonly [string, PeerId, Partial<PledgeMessage>]>([
    ['to an earlier agent', B, { run: 'earlier' }],
    ['from the future', B, { askedAt: START + 1 }],
    ['for other roles', B, { keys: ['other'] }],
    ['of a peer without a vote', STRANGER, {}],
  ])('ignores a pledge %s', ([, from, change]) => {
    const { hear, end } = asking();
    hear(from, { ...PLEDGE, ...change });
    expect(end()).toBe(-Infinity);
  });

  test.for<Row>([
    ['it may have accepted a takeover', ({ stand }) => stand({ roles: PLEDGED, hasYielded: true })],
    ['its votes show a winner', ({ stand }) => stand({ roles: WON })],
    ['the ledger shows a winner', ({ publish }) => publish(WON)],
    ['the volume has moved', ({ run }) => run(takeover())],
  ])('has no lease, and stops its dynos, once %s', ([, happen]) => {
    const writer = running();
    happen(writer);
    writer.at(START + 1);
    expect([writer.end(), writer.told()]).toEqual([-Infinity, [END, 'leaseEnding']]);
  });

  test('carries no lease over to other roles, and ignores votes from before a move', () => {
    const { stand, end } = running();
    stand({ roles: ALONE }, 'earlier');
    expect(end()).toBe(END);
    stand({ roles: AGAIN });
    expect(end()).toBe(-Infinity);
  });

  test('starts no dyno shortly before the end', () => {
    const { work, at, told } = running();
    onOneOffMounts(work, { tag: 'mounted', dyno: 'late' as DynoId, mounts: [MOUNT] });
    at(END - 2 * WARNING_MS);
    expect(told()).toEqual([END]);
  });

  test('stops its dynos once another copy takes over', () => {
    const { run, at, told } = running();
    run(takeover());
    at(START + 1);
    expect(told()).toEqual([END, 'leaseEnding']);
  });

  test('stops its dynos before the end, and gives their guards no time afterwards', () => {
    const { at, hear, told, state } = running();
    at(END - WARNING_MS);
    expect(told()).toEqual([END, 'leaseEnding']);
    hear(B, { ...PLEDGE, askedAt: END - WARNING_MS });
    at(END);
    expect([told(), areWritersLeased(state, MOUNT, END)]).toEqual([[END, 'leaseEnding'], false]);
  });

  test.for([
    [END, true, false],
    [END - 1, true, true],
    [END, false, true],
  ] as const)(
    'accepts a takeover only after its lease and its dynos: at %i, exit seen: %s',
    ([uptime, hasExited, isBound]) => {
      const { work, now, boundMs } = running();
      onOneOffMounts(work, { tag: 'unmounted', dyno: DYNO, hasExited });
      now.uptime = uptime;
      expect(boundMs() > 0).toBe(isBound);
    },
  );

  test.for([{ isStalled: true }, { trouble: 'hung' }])('asks for nothing on a disk with %o', (disk) => {
    const { state, at, sent } = hostOf(A);
    state.resources = { disk } as never;
    at(START);
    expect(sent()).toEqual([]);
  });

  test('gives an end to an adopted guard that has none', () => {
    const { mount, at, told } = hostOf(A);
    mount({ leasedUntil: Infinity });
    at(START);
    at(START + 1);
    expect(told()).toEqual([START + 10_000]);
  });
});

describe('a writer out of sync', () => {
  test('needs no lease, once it has read its votes', () => {
    const { state, at, sent, end } = hostOf(A, ALONE);
    at(START);
    expect([end(), sent()]).toEqual([Infinity, []]);
    state.pledges = new Map();
    expect(end()).toBe(-Infinity);
  });

  test('renews its first lease itself, but only until it tells the voters', () => {
    const { stand, at, end } = hostOf(A, ALONE);
    stand({ roles: AGAIN, isUntold: true });
    expect(end()).toBe(END);
    at(START + 20_000);
    expect(end()).toBe(END + 20_000);
    stand({ roles: AGAIN });
    at(START + 40_000);
    expect(end()).toBe(END + 20_000);
  });

  test.for(['nothing', 'the loop', 'the file', "the copy of a dyno's data"])(
    'stores roles in sync only after its guards know their end, and the volume has its files (%s fails)',
    async (failing) => {
      const canTell = failing === 'nothing';
      const isUnfilled = failing.endsWith('data');
      const { work, state, mount, at } = hostOf(A, ALONE);
      state.facts = new Map([B, C].map((peer) => [peer, peerFacts(peer)]));
      const files = new LeaseFiles(await testDir(), null);
      const tellGuard = () => {
        at(START);
        files.extend(DYNO, state.guards.get(DYNO)!.until);
      };
      mount();
      tellGuard();
      const endsAtStore: number[] = [];
      const { parts } = volumeStage();
      const keeper = new MirrorKeepers(
        {
          ...parts,
          localPeer: { self: A, view: () => state.fold.view, command: async () => [] },
          mesh: twoMeshes()[0],
          state: () => state,
          uptime: () => START,
          guardEnd: (dyno: DynoId) => files.read(dyno),
          keepOrders: () => (isUnfilled ? [{ parts: [{ volume: VOLUME }] }] : []),
          store: {
            getRecord: async () => null,
            putRecord: async (_: string, { roles }: Votes) =>
              roles.isInSync && endsAtStore.push(files.read(DYNO)),
          },
          dispatch: (event: PeerEvent & { tag: 'stance' }) => {
            onStance(work, event);
            if (canTell || isUnfilled) tellGuard();
            if (failing === 'the file') at(START);
          },
        } as never,
        { find: () => ({ ageMs: 0 }) } as never,
        { readHeld: async () => 0, fedPosition: () => 0 } as never,
      ).of(VOLUME)!;
      await keeper.when(() => keeper.state !== null, { withinMs: 10_000 });
      expect([keeper.state?.votes.roles.isInSync, endsAtStore]).toEqual([
        canTell,
        canTell ? [START + leaseMsOf(WAIT_MS.fast)] : [],
      ]);
    },
  );
});

describe('under roles without a wait', () => {
  test('the writer has no lease until it has left sync', () => {
    const all = [IN_SYNC, swapped(IN_SYNC, 'failover')!, outOfSync(IN_SYNC)];
    expect(all.map((roles) => hostOf(A, roles).end())).toEqual([-Infinity, -Infinity, Infinity]);
  });

  test.for([false, true])('a new writer waits for the former one, unless that was fenced: %s', (isFenced) => {
    const { work, run, at, told } = hostOf(B);
    run(takeover(isFenced ? { isFenced } : {}));
    run({ type: 'volume.ready', ...REF, by: B, copy: AT_B.copy });
    work.state.voter = { ...work.state.voter, abstainsUntil: START + 1 };
    onOneOffMounts(work, { tag: 'mounted', dyno: DYNO, mounts: [{ ...MOUNT, copy: AT_B.copy }] });
    at(START);
    expect(told()).toEqual(isFenced ? [Infinity] : []);
    at(START + 1);
    expect(told()).toEqual([Infinity]);
  });
});

describe('while a vote is on its way to the disk', () => {
  const stateOf = (roles: Roles, next?: Roles): MirrorState =>
    restoreMirror(
      { ...freshVotes(roles), accepted: next ? { ballot: { round: 1, peer: B }, next } : null },
      0,
    );

  test.for<readonly [string, MirrorState, Stance]>([
    ['a proposed takeover counts', stateOf(PLEDGED, WON), { roles: PLEDGED, hasYielded: true }],
    ['a chosen takeover counts', stateOf(WON), { roles: PLEDGED, hasYielded: true }],
    ['a proposed end of sync does not count', stateOf(PLEDGED, ALONE), { roles: PLEDGED }],
    ['a chosen end of sync does not count', stateOf(ALONE), { roles: PLEDGED }],
    [
      "the writer's own sync gives a lease",
      { ...stateOf(AGAIN), entered: AGAIN },
      { roles: AGAIN, isUntold: true },
    ],
    ['a sync that it only learns gives none', stateOf(AGAIN), { roles: AGAIN }],
    ['nor does one that it has told', { ...stateOf(PLEDGED), entered: PLEDGED }, { roles: PLEDGED }],
  ])('%s', ([, next, stance]) => {
    expect(stanceWhileStoring(stateOf(PLEDGED), next)).toEqual(stance);
  });
});

test.for<Row>([
  ['the writer may still run', ({ stand }) => stand({ roles: WON })],
  ['it is handing the roles back', ({ stand }) => stand({ roles: WON, isFenced: true, hasYielded: true })],
  ['the ledger has newer roles', ({ publish }) => publish(outOfSync(WON))],
])('a winner cannot move the volume if %s', ([, happen]) => {
  const holder = hostOf(B, WON);
  holder.stand({ roles: WON, isFenced: true });
  expect(takeoverRefusal(holder.state, takeover())).toBeNull();
  happen(holder);
  expect(takeoverRefusal(holder.state, takeover())).toMatchObject({ code: 'conflict' });
});

test('a peer checks a takeover as it writes it', () => {
  const { state, now } = hostOf(A, WON);
  const context = { user: 'kith', request: null };
  const { effects } = stepPeer(state, { tag: 'command', id: 'late', command: takeover(), context }, now);
  expect(only(effects, 'answer')).toMatchObject([{ result: { error: takeoverRefusal(state, takeover()) } }]);
});
