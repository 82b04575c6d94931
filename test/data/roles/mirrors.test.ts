import { describe, expect, test } from 'vitest';
import type { OpId, PeerId } from '../../../src/ids.ts';
import type { Roles } from '../../../src/ledger/volumes/roles-types.ts';
import { firstRoles } from '../../../src/ledger/volumes/roles.ts';
import { freshVotes, type VoteMessage } from '../../../src/data/roles/ballot.ts';
import { inSync, outOfSync, swapped, withFollower } from '../../../src/data/roles/changes.ts';
import { holderWish, TAKEOVER_AGE_MS_MAX } from '../../../src/data/roles/live-copies/as-holder.ts';
import { writerWish } from '../../../src/data/roles/live-copies/as-writer.ts';
import { fence, stanceOf } from '../../../src/data/roles/live-copies/fencing.ts';
import {
  type MirrorState,
  type MirrorTurn,
  type MirrorWorld,
  restoreMirror,
} from '../../../src/data/roles/live-copies/mirror-state.ts';
import { stepMirror } from '../../../src/data/roles/live-copies/step-mirror.ts';
import { NEW_WITNESS_MS } from '../../../src/data/roles/timing.ts';
import { beginTurn } from '../../../src/data/roles/voting.ts';

const [WRITER, HOLDER, WITNESS] = ['writer', 'holder', 'witness'] as [PeerId, PeerId, PeerId];
const PLACE = { peer: WRITER, copy: 'volume' };
const COPYING = withFollower(firstRoles(PLACE), { peer: HOLDER, copy: 'mirror' });
const IN_SYNC = { ...inSync(COPYING, WITNESS), waitMs: 30_000 };
const LAPSED = { ...IN_SYNC, lapsedVersion: IN_SYNC.version };
const WON = swapped(IN_SYNC, 'failover')!;
const AUTO = { isOn: true, peer: null, failover: 'auto' } as const;
const MANUAL = { ...AUTO, failover: 'manual' } as const;
const HOLD = 'hold' as OpId;
const POSITION = 7;

const HEALTHY: MirrorWorld = {
  self: WRITER,
  now: 0,
  canPersist: true,
  published: IN_SYNC,
  wish: AUTO,
  place: PLACE,
  heldBy: null,
  isStopping: false,
  newCopy: () => 'new',
  hosts: () => [WITNESS, HOLDER],
  witnesses: () => [WITNESS],
  isNear: () => true,
  isLeaving: () => false,
  wantedWaitMs: () => IN_SYNC.waitMs,
  pledgedMs: () => 0,
  hasFenced: () => true,
  doesRouterAnswer: () => false,
  isWriterSending: () => false,
  verdictOf: () => 'alive',
  previous: () => null,
  tiedHolder: () => undefined,
  mayFailOverTo: () => true,
  areWritersLeased: () => true,
  fedAgeMs: () => 3_000,
  heldAgeMs: () => 3_000,
  fedPosition: () => POSITION,
  heldPosition: () => POSITION,
  isWriterBehind: () => false,
  isHeldDamaged: () => false,
  isComplete: () => true,
  troubleOf: () => undefined,
  hasRoom: () => true,
  claim: () => 'open',
  hasMajority: () => true,
};

type Case = Partial<MirrorWorld> & { readonly confirmed?: number; readonly lapses?: number };
/** The last column is the second at which it happens, or null for never. */
type Row = readonly [string, Case, number | null];

function stateOf({ published = IN_SYNC, confirmed = POSITION, lapses = 0 }: Case): MirrorState {
  return { ...restoreMirror({ ...freshVotes(published), confirmed }, 0), lapses };
}

/** Declares a test for each row. The world stands still for up to ten minutes. */
function timeTable(
  base: Case,
  happens: (turn: MirrorTurn, wish: Roles | null) => boolean,
  rows: readonly Row[],
): void {
  test.each(rows)('%s', (_, change, expected) => {
    const world = { ...HEALTHY, ...base, ...change };
    let [state, second] = [stateOf(world), 0];
    for (; second <= 600; second += 1) {
      world.now = second * 1_000;
      const turn: MirrorTurn = beginTurn(state, world);
      if (happens(turn, world.self === WRITER ? writerWish(turn) : holderWish(turn))) break;
      state = turn.state;
    }
    expect(second > 600 ? null : second).toBe(expected);
  });
}

const asks =
  (wanted: string) =>
  ({ effects }: MirrorTurn) =>
    effects.some(({ tag }) => tag === wanted);
const diskOf = (host: PeerId, trouble: string): Case => ({
  troubleOf: (peer) => (peer === host ? trouble : undefined),
});
const LOST: Case = { verdictOf: () => 'down' };
const REMOVED: Case = { verdictOf: () => 'removed' };
const BEHIND: Case = { isWriterBehind: () => true };
const REBOOTED: Case = { heldAgeMs: () => null };
const OLD: Case = { heldAgeMs: () => TAKEOVER_AGE_MS_MAX + 1 };
const UNFED: Case = { fedAgeMs: () => null, fedPosition: () => null };

describe('the holder claims the place of a lost writer', () => {
  timeTable({ self: HOLDER, ...LOST }, (_, wish) => wish?.primary.peer === HOLDER, [
    ['as the leases end', {}, 22],
    ['at once if it has won a tied volume', { claim: () => 'begun' }, 0],
    ['later after its own reboot', REBOOTED, 180],
    ['later with a damaged file', { isHeldDamaged: () => true }, 180],
    ['later if the mirror has grown old meanwhile', OLD, 280],
    ['never if it is one round behind the confirmed position', { heldPosition: () => POSITION - 1 }, null],
    ['never with an incomplete mirror', { heldAgeMs: () => Infinity }, null],
    ['never with a bad disk', diskOf(HOLDER, 'full'), null],
    ['never without a majority', { hasMajority: () => false, claim: () => 'begun' }, null],
    ['never once the writer is back', { verdictOf: () => 'alive', claim: () => 'begun' }, null],
    ['never if the ledger bars it', { claim: () => 'barred' }, null],
    ['never out of sync', { published: COPYING }, null],
    ['never after a reboot and a lapse', { ...REBOOTED, published: LAPSED }, null],
    ['and the witness never does it instead', { self: WITNESS }, null],
  ]);
});

describe('the holder claims the place of a live writer', () => {
  timeTable({ self: HOLDER }, (_, wish) => wish?.primary.peer === HOLDER, [
    ['whose disk stays full', diskOf(WRITER, 'full'), 4],
    ['whose disk fails, even with little room', { ...diskOf(WRITER, 'failing'), hasRoom: () => false }, 4],
    ['whose files went back, even with an old mirror', { ...BEHIND, ...OLD }, 4],
    ['never while all is well', {}, null],
    ['never if both disks are full', { ...diskOf(WRITER, 'full'), hasRoom: () => false }, null],
    [
      'never for a bad disk with an old mirror',
      { ...diskOf(WRITER, 'full'), heldAgeMs: () => 600_000 },
      null,
    ],
    ['never with an incomplete mirror', { ...BEHIND, heldAgeMs: () => Infinity }, null],
    ['never without a majority', { ...BEHIND, hasMajority: () => false }, null],
  ]);
});

describe('the holder applies its journal ahead of a claim', () => {
  timeTable({ self: HOLDER }, asks('apply'), [
    ['if the writer is away', LOST, 0],
    ['if the writer has a bad disk', diskOf(WRITER, 'full'), 0],
    ['if the writer went back', BEHIND, 0],
    ['never while all is well', {}, null],
    ['never out of sync', { ...LOST, published: COPYING }, null],
    ['never on a bad disk', { ...LOST, ...diskOf(HOLDER, 'full') }, null],
  ]);
});

describe('a holder that has won moves the volume', () => {
  timeTable({ self: HOLDER, published: WON, confirmed: 0, claim: () => 'won' }, asks('take'), [
    ['from a lost writer', LOST, 22],
    ['from a lost writer after its own reboot', { ...LOST, ...REBOOTED }, 180],
    ['after the last round of a stopped writer', diskOf(WRITER, 'full'), 8],
    ['later if a failing disk sends none', { ...diskOf(WRITER, 'failing'), heldAgeMs: () => 600_000 }, 19],
    ['without a last round from a hung disk', diskOf(WRITER, 'hung'), 4],
    ['without a last round from older files', BEHIND, 4],
    ['never without the tied volumes', { ...LOST, claim: () => 'open' }, null],
    ['never once the writer is well again', {}, null],
  ]);
});

describe('a holder that has won hands the roles back', () => {
  timeTable(
    { self: HOLDER, published: WON, claim: () => 'won' },
    (_, wish) => wish?.primary.peer === WRITER,
    [
      ['once the writer is well again', {}, 5],
      ['never while it moves the volume', BEHIND, null],
    ],
  );
});

describe('a newer mirror becomes kept data', () => {
  timeTable({ self: HOLDER, published: COPYING, ...BEHIND }, asks('keep'), [
    ['if it cannot take over', {}, 20],
    ['never while it is in sync', { published: IN_SYNC }, null],
    ['never once it has won', { published: WON }, null],
    ['never with manual failover', { wish: MANUAL }, null],
    ['never while the writer is away', LOST, null],
    ['never while the writer has a bad disk', diskOf(WRITER, 'failing'), null],
    ['and an older one never does', { isWriterBehind: () => false }, null],
  ]);
});

describe('the writer counts its mirror as in sync', () => {
  timeTable({ published: COPYING }, (_, wish) => wish?.isInSync === true, [
    ['once it is current', {}, 0],
    ['later after many lapses', { lapses: 5 }, 120],
    ['never while a dyno has no lease', { areWritersLeased: () => false }, null],
    ['never if the holder cannot run the app', { mayFailOverTo: () => false }, null],
    ['never before a round', UNFED, null],
    ['never while it is old', { fedAgeMs: () => 60_001 }, null],
    ['never with manual failover', { wish: MANUAL }, null],
  ]);
});

describe('the writer leaves sync', () => {
  timeTable({}, (_, wish) => wish?.isInSync === false, [
    ['before a move', { heldBy: HOLD }, 0],
    ['before it shuts down', { isStopping: true }, 0],
    ['if the mirror is turned off', { wish: { ...AUTO, isOn: false } }, 0],
    ['if the mirror is old', { fedAgeMs: () => 60_001 }, 0],
    ['if the mirror counts from a lower position', { fedPosition: () => POSITION - 1 }, 0],
    ['after a lapse', { published: LAPSED }, 0],
    ['after its restart, once the holder has had time to boot', UNFED, 180],
    ['sooner than that without leases', { ...UNFED, areWritersLeased: () => false }, 10],
    ['sooner than that with manual failover', { ...UNFED, wish: MANUAL }, 0],
    ['never while all is well', {}, null],
    ['never in place of a holder that has won', { published: WON }, null],
  ]);
});

describe('a restarted writer records a lapse', () => {
  timeTable(UNFED, asks('publish'), [
    ['after a minute without a round', {}, 61],
    ['never twice', { published: LAPSED }, null],
    ['never out of sync', { published: COPYING }, null],
  ]);
});

describe('the writer overrules the voters', () => {
  timeTable({}, ({ state }) => state.votes.roles.cause === 'forced', [
    ['if failover is turned off', { wish: MANUAL }, 10],
    ['if the mirror is turned off', { wish: { ...AUTO, isOn: false } }, 10],
    ['if a holder that has won is removed', { ...REMOVED, published: WON }, 10],
    ['never because they are away', LOST, null],
    ['never out of sync', { wish: MANUAL, published: COPYING }, null],
    ['never without storing that', { wish: MANUAL, canPersist: false }, null],
  ]);
});

describe('the writer gives the mirror to another host', () => {
  const named = (peer: PeerId): Case => ({ wish: { ...AUTO, peer } });
  const former: Case = { ...UNFED, previous: () => WITNESS, isComplete: (peer) => peer === WITNESS };
  timeTable({ published: COPYING }, (_, wish) => wish?.follower?.peer === WITNESS, [
    ['if it has none', { published: firstRoles(PLACE) }, 0],
    ['that a user has named', named(WITNESS), 0],
    ['that has a tied mirror', { tiedHolder: () => WITNESS }, 0],
    ['that has the former mirror', former, 0],
    ['if the holder is removed', REMOVED, 0],
    ['if the holder stays away', { hosts: () => [WITNESS] }, 600],
    ['never from a named holder', { ...former, ...named(HOLDER), hosts: () => [WITNESS] }, null],
    ['never to a host that is away', { ...former, ...named(WITNESS), hosts: () => [HOLDER] }, null],
    ['never back from a complete mirror', { ...former, isComplete: () => true }, null],
    ['never back after a round', { ...former, fedAgeMs: () => 0 }, null],
    ['never back to an incomplete mirror', { ...former, isComplete: () => false }, null],
  ]);
});

describe('the writer proposes nothing', () => {
  timeTable({}, (_, wish) => wish !== null, [
    ['while all is well', {}, null],
    ['without a host for the mirror', { published: firstRoles(PLACE), hosts: () => [] }, null],
  ]);
});

test("a holder does not count the time without a majority towards the writer's loss", () => {
  let state = stateOf({});
  for (let now = 0; now <= 60_000; now += 1_000) {
    const turn: MirrorTurn = beginTurn(state, {
      ...HEALTHY,
      ...LOST,
      self: HOLDER,
      now,
      hasMajority: () => now > 50_000,
    });
    expect(holderWish(turn)).toBeNull();
    state = turn.state;
  }
});

test('a move is safe only once the holder can no longer take over', () => {
  const holds = [COPYING, IN_SYNC, WON].map((published) => {
    const world = { ...HEALTHY, published, heldBy: HOLD };
    return stepMirror(stateOf(world), { tag: 'tick' }, world).state.safeUnder;
  });
  expect(holds).toEqual([HOLD, null, null]);
});

test.each([true, false])(
  'a writer records a lapse only if it fails to leave sync (it tries: %s)',
  (isStopping) => {
    let state = stateOf({});
    const published = [0, 1_000, 2_000].flatMap((now) => {
      const next = stepMirror(state, { tag: 'tick' }, { ...HEALTHY, isStopping, now });
      state = next.state;
      return next.effects.flatMap((effect) => (effect.tag === 'publish' ? [[now, effect.roles]] : []));
    });
    expect(published).toEqual(isStopping ? [[2_000, LAPSED]] : []);
  },
);

test('a voter learns newer roles from a message, and counts only the end of sync as a lapse', () => {
  const lapses = [
    [IN_SYNC, WON],
    [IN_SYNC, IN_SYNC],
    [WON, WON],
  ].map(([own, told]) => {
    const heard = {
      tag: 'message',
      from: HOLDER,
      message: { kind: 'tell', votes: freshVotes(told!) },
    } as const;
    return stepMirror(stateOf({ published: own! }), heard, HEALTHY).state.lapses;
  });
  expect(lapses).toEqual([1, 0, 0]);
});

describe('after a gap in its leases, the writer', () => {
  const wish = { ...AUTO, hasLeaseGap: true } as const;
  timeTable({ wish }, (_, next) => next?.isInSync === false, [['leaves the earlier sync at once', {}, 0]]);

  test.each<readonly [string, Case, boolean]>([
    ['publishes a new sync', {}, true],
    ['publishes no sync while a dyno lacks its lease', { areWritersLeased: () => false }, false],
    ['publishes no sync while failover is off', { wish: MANUAL }, false],
  ])('%s', (_, change, expected) => {
    const { effects } = stepMirror(
      stateOf({}),
      { tag: 'tick' },
      { ...HEALTHY, wish, published: COPYING, ...change },
    );
    expect(effects.some(({ tag }) => tag === 'publish')).toBe(expected);
  });
});

describe('with pledges', () => {
  const PLEDGED = { ...IN_SYNC, waitMs: 300_000 };
  const LATE = swapped(PLEDGED, 'failover')!;
  const EARLY = { ...LATE, isEarly: true };
  const BALLOT = { round: 1, peer: HOLDER };
  const PATIENT: Case = { published: PLEDGED, wantedWaitMs: () => PLEDGED.waitMs };
  const FAST: Case = { published: { ...IN_SYNC, waitMs: 30_000 } };
  const BOUND: Case = { pledgedMs: () => 1 };
  const leaving = (host: PeerId): Case => ({ isLeaving: (peer) => peer === host });
  const accept = (next: Roles): VoteMessage => ({
    kind: 'accept',
    votes: { roles: PLEDGED, promised: BALLOT, accepted: { ballot: BALLOT, next } },
  });
  const hear = (change: Case, from: PeerId, message: VoteMessage) => {
    const world = { ...HEALTHY, ...PATIENT, ...change };
    return stepMirror(stateOf(world), { tag: 'message', from, message }, world);
  };

  describe('the holder makes a claim that ends the lease', () => {
    timeTable({ ...PATIENT, self: HOLDER }, (_, wish) => wish?.isEarly === false, [
      ['after a long silence', LOST, 280],
      ['sooner for a fast volume', { ...LOST, ...FAST }, 22],
      ['unless its mirror was far behind', { ...LOST, ...FAST, heldAgeMs: () => 41_000 }, 280],
      ['for a hung disk', diskOf(WRITER, 'hung'), 4],
      ['never during its pledge', { ...LOST, ...BOUND }, null],
      ['never for a hung disk during its pledge', { ...diskOf(WRITER, 'hung'), ...BOUND }, null],
      ['never while the router answers', { ...LOST, doesRouterAnswer: () => true }, null],
      ['never for a readable disk', diskOf(WRITER, 'full'), null],
    ]);
  });

  test.each<readonly [string, Case, Roles, boolean]>([
    ['a takeover after its pledge', {}, LATE, true],
    ['no takeover during its pledge', BOUND, LATE, false],
    ['an early win during its pledge', BOUND, EARLY, true],
    ['the end of sync during its pledge', BOUND, outOfSync(PLEDGED), true],
  ])('a voter accepts %s', (_, change, next, isAccepted) => {
    for (const self of [WITNESS, WRITER])
      expect(hear({ ...change, self }, HOLDER, accept(next)).state.votes.roles).toBe(
        isAccepted ? next : PLEDGED,
      );
  });

  test.each([0, 1])(
    'a writer that is bound for %i ms contests a claim, and completes it only if it is free',
    (ms) => {
      const promised = { round: 2, peer: WRITER };
      const { state } = stepMirror(
        restoreMirror({ ...freshVotes(PLEDGED), promised }, 0),
        {
          tag: 'message',
          from: HOLDER,
          message: { kind: 'tell', votes: { ...accept(LATE).votes, promised } },
        },
        { ...HEALTHY, ...PATIENT, pledgedMs: () => ms },
      );
      expect([state.contested, state.votes.accepted?.next]).toEqual([PLEDGED, ms === 0 ? LATE : undefined]);
    },
  );

  test.each<readonly [string, Case, boolean]>([
    ['once they have exited', {}, true],
    ['never while one may run', BOUND, false],
    ['and the witness never does', { self: WITNESS }, false],
  ])('the writer says that its dynos have stopped %s', (_, change, expected) => {
    const { effects } = hear(change, HOLDER, { kind: 'tell', votes: freshVotes(EARLY) });
    expect(effects.some((effect) => effect.tag === 'send' && effect.message.hasStopped === true)).toBe(
      expected,
    );
  });

  test.each<readonly [string, Roles, Partial<VoteMessage>, true | undefined]>([
    ['the word of the writer', EARLY, { hasStopped: true }, true],
    ['no other message', EARLY, {}, undefined],
    ['no word about earlier roles', PLEDGED, { hasStopped: true }, undefined],
  ])('an early winner relies on %s', (_, roles, more, expected) => {
    const { state } = hear({ self: HOLDER, published: EARLY }, WRITER, {
      kind: 'tell',
      votes: freshVotes(roles),
      ...more,
    });
    expect(stanceOf(state).isFenced).toBe(expected);
    expect(stanceOf({ ...state, votes: freshVotes(outOfSync(EARLY)) }).isFenced).toBeUndefined();
  });

  describe('without that word, the holder counts the dynos as stopped', () => {
    const isFenced = (turn: MirrorTurn): boolean => {
      fence(turn, null);
      return stanceOf(turn.state).isFenced === true;
    };
    timeTable({ ...PATIENT, self: HOLDER }, isFenced, [
      ['at once if it has won after the pledges', { published: LATE }, 0],
      ['after the whole wait if it has won early', { published: EARLY }, 300],
      ['never before it has won', {}, null],
      ['and the witness never does', { published: LATE, self: WITNESS }, null],
    ]);
  });

  describe('an early winner moves the volume', () => {
    timeTable(
      { self: HOLDER, published: EARLY, claim: () => 'won', ...diskOf(WRITER, 'full') },
      asks('take'),
      [
        ['after the last round', {}, 8],
        ['never while the dynos may run', { hasFenced: () => false }, null],
        [
          'never while that round makes progress',
          { heldAgeMs: () => 600_000, isWriterSending: () => true },
          null,
        ],
      ],
    );
  });

  describe('the writer leaves sync', () => {
    timeTable(PATIENT, (_, wish) => wish?.isInSync === false, [
      ['before it exits', leaving(WRITER), 0],
      ['before the holder exits', leaving(HOLDER), 0],
      ['before the witness exits', leaving(WITNESS), 0],
      ['to change the wait', { wantedWaitMs: () => 30_000 }, 0],
      ['if its roles have no wait', { published: inSync(COPYING, WITNESS), ...UNFED }, 0],
      ['to change the witness', { witnesses: () => ['other' as PeerId] }, NEW_WITNESS_MS / 1_000],
      ['never while its disk hangs', { ...diskOf(WRITER, 'hung'), fedAgeMs: () => 60_001 }, null],
      ['never while all is well', {}, null],
    ]);
  });
});
