import { describe, expect, test } from 'vitest';
import type { DynoFact, PeerFacts } from '../../src/facts.ts';
import { homeOf } from '../../src/ledger/volumes/home-of.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { awayProblems } from '../../src/monitoring/problems/checks/homes.ts';
import { choiceRecord, failureRecord, planReturns } from '../../src/data/volumes/plan-returns.ts';
import { returnWaitMs, whyAway } from '../../src/data/volumes/why-away.ts';
import { FailoverStage } from './failover-stage.ts';
import { MirrorStage, strike } from './mirror-stage.ts';
import { mustComeToRest, sendHome } from './sim-homes.ts';
import type { SimPeer } from './sim-peer.ts';

type AnyStage = MirrorStage | FailoverStage;
type Change = (facts: PeerFacts) => Partial<PeerFacts>;

const MINUTE = 60_000;

function withReturns<Stage extends AnyStage>(stage: Stage): Stage {
  const known: AnyStage = stage;
  sendHome(known, (from, to) =>
    known instanceof MirrorStage
      ? known.mirrors.move(from, to)
      : known.keepers.dispatch(from, { tag: 'target', peer: to }),
  );
  stage.run(15_000);
  return stage;
}

function writerIn(stage: AnyStage): SimPeer {
  return stage instanceof MirrorStage ? stage.cast().writer : stage.cast().primary;
}

function ownedIn(stage: AnyStage, index = 0) {
  const app = stage.app(writerIn(stage), stage.id);
  return { app, volume: [...app.volumes.values()][index]! };
}

function sightIn(stage: AnyStage, change?: Change) {
  const { state } = writerIn(stage);
  const peers = peerStatusesIn(state).map(({ facts, ...status }) => ({
    ...status,
    facts: facts && { ...facts, ...change?.(facts) },
  }));
  return { view: state.fold.view, peers, clientsOf: () => [] };
}

function untilAway(stage: AnyStage): void {
  stage.until('the data has left', () => writerIn(stage) !== stage.peer(0), 6 * MINUTE);
  stage.run(5_000);
}

/** Returns the whole minutes that it took. */
function untilHome(stage: AnyStage): number {
  const since = stage.sim.clock.now;
  stage.until('the data is at home', () => writerIn(stage) === stage.peer(0), 10 * MINUTE);
  const minutes = Math.floor((stage.sim.clock.now - since) / MINUTE);
  stage.untilSafe();
  return minutes;
}

function drain(stage: AnyStage): void {
  stage.peer(0).dispatch({ tag: 'draining', on: true });
  untilAway(stage);
}

function moveAway(stage: AnyStage): void {
  drain(stage);
  stage.peer(0).dispatch({ tag: 'draining', on: false });
  stage.untilSafe();
}

function reboot(host: SimPeer): void {
  host.crash('power-off');
  host.start();
}

function fastVolumes(): MirrorStage {
  const stage = new MirrorStage(3);
  stage.wish(stage.peer(0), { failover: 'auto' });
  stage.run(10_000);
  stage.untilSafe();
  return stage;
}

describe.each<[string, () => AnyStage]>([
  ['tied volumes', fastVolumes],
  ['a database', () => new FailoverStage(3)],
])('%s', (_, create) => {
  test('the wait is a minute after each clean reboot', () => {
    const stage = withReturns(create());
    for (let round = 0; round < 3; round += 1) {
      drain(stage);
      reboot(stage.peer(0));
      expect(untilHome(stage)).toBe(1);
    }
  });

  test('the wait doubles with each crash, until the data stays away from a host that keeps crashing', () => {
    const stage = withReturns(create());
    const crash = (): void => {
      stage.peer(0).crash('power-off');
      untilAway(stage);
      // The copy goes to the third host.
      stage.run(70_000);
      stage.peer(0).start();
    };
    for (const minutes of [1, 2]) {
      crash();
      expect(untilHome(stage)).toBe(minutes);
    }
    crash();
    const { place } = ownedIn(stage).volume;
    for (let round = 0; round < 2; round += 1) {
      stage.run(3 * MINUTE);
      expect(ownedIn(stage).volume.place).toEqual(place);
      reboot(stage.peer(0));
    }
    expect(untilHome(stage)).toBe(4);
    moveAway(stage);
    expect(returnWaitMs(sightIn(stage).view, ownedIn(stage))).toBe(MINUTE);
  });

  test('data that moved before homes were recorded is at home where it is', () => {
    const stage = create();
    moveAway(stage);
    const { peer } = writerIn(stage);
    withReturns(stage).run(1.5 * MINUTE);
    expect(ownedIn(stage).volume).toMatchObject({ place: { peer }, home: { peer } });
  });
});

test('a database returns after the switch for a restart, and waits longer each time that its disk fills', () => {
  const stage = withReturns(new FailoverStage(3));
  stage.restart(stage.peer(0));
  untilAway(stage);
  expect(untilHome(stage)).toBeLessThan(2);
  for (const minutes of [1, 2]) {
    stage.setDisk(stage.peer(0), 'full');
    untilAway(stage);
    stage.setDisk(stage.peer(0), null);
    expect(untilHome(stage)).toBe(minutes);
  }
});

test.each([
  ['a small volume goes home', 1024 ** 2, 'home'],
  ['a volume that no longer fits its home keeps its copy', 4 * 1024 ** 3, 'away'],
])('on disks that are over half full, %s', (_, bytes, place) => {
  const stage = withReturns(fastVolumes());
  stage.mirrors.bytes = bytes;
  stage.peer(0).crash('power-off');
  untilAway(stage);
  stage.run(70_000);
  const { holder } = stage.cast();
  stage.peer(0).start();
  mustComeToRest(stage, () => [stage.cast().writer, stage.cast().holder]);
  if (place === 'away') expect(stage.cast().holder.name).toBe(holder.name);
  else expect(writerIn(stage).name).toBe(stage.peer(0).name);
});

test("a follower that takes its home's reserve counts as a failed return", () => {
  const stage = withReturns(new FailoverStage(3));
  moveAway(stage);
  const here = writerIn(stage);
  const { watch } = planReturns(new Map(), sightIn(stage), here.peer, here.now());
  const filled = sightIn(stage, () => ({ disk: { freeMiB: 3_000, totalMiB: 100_000 } }));
  const next = planReturns(watch, filled, here.peer, here.now());
  expect(next.records).toMatchObject([{ home: { cause: 'failed' } }]);
  expect(planReturns(next.watch, filled, here.peer, here.now()).records).toEqual([]);
});

test('a failover between two other hosts does not count against the home', () => {
  const stage = withReturns(new FailoverStage(4));
  stage.peer(0).crash('power-off');
  stage.run(3 * MINUTE);
  const standIn = writerIn(stage);
  standIn.crash('power-off');
  stage.run(MINUTE);
  expect([writerIn(stage) === standIn, ownedIn(stage).volume.home?.failures?.count]).toEqual([false, 1]);
});

test('volumes wait for a fit home and an app at rest, and stay where a user wants them', () => {
  const stage = withReturns(new MirrorStage(3));
  moveAway(stage);
  const [home, here] = [stage.peer(0), writerIn(stage)];
  const why = (change?: Change) => whyAway(sightIn(stage, change), ownedIn(stage));
  const problems = () =>
    awayProblems({ view: here.state.fold.view, statuses: sightIn(stage).peers, servers: [] });
  const starting = (dyno: DynoFact) => ({ ...dyno, name: 'run.1', phase: 'starting' }) as const;
  const cases: readonly [Change, string][] = [
    [() => ({ draining: true }), 'is draining'],
    [() => ({ closing: 'restart' }), 'is stopping'],
    [() => ({ runtimeDown: 'Docker is off' }), 'cannot start dynos'],
    [() => ({ disk: { freeMiB: 300, totalMiB: 100_000 } }), 'lacks disk space'],
    [() => ({ mirrors: {} }), 'no current copy'],
    [({ dynos }) => ({ dynos: dynos.map(starting) }), 'is starting'],
    [({ dynos }) => ({ oneOffs: dynos.map(starting) }), 'one-off dyno'],
  ];
  stage.until('only the wait is left', () => why() === null, 20_000);
  for (const [change, reason] of cases) expect(why(change)).toContain(reason);
  expect(
    why(({ dynos }) => ({ oneOffs: dynos.map((each) => ({ ...starting(each), isJob: true })) })),
  ).toBeNull();
  const { volume } = ownedIn(stage);
  const refusing = sightIn(stage, ({ mirrors }) => ({
    mirrors: { [volume.id]: { copy: '', ...mirrors?.[volume.id], lacksRoom: true } },
  }));
  expect(whyAway(refusing, ownedIn(stage))).toContain('lacks disk space');
  expect(planReturns(new Map(), refusing, here.peer, here.now()).records).toMatchObject([
    { home: { cause: 'failed' } },
  ]);
  expect(problems()[0]?.hint).toContain(`kith volumes:move data0 ${here.name} -a notes`);
  expect(homeOf({ members: new Map() }, ownedIn(stage).volume)).toBe(here.peer);
  stage.deploy(here, stage.id, 'two');
  expect(why()).toContain('is being deployed');

  stage.do(here, choiceRecord(ownedIn(stage, 1), here.peer)!);
  expect(why()).toContain(`whose home is "${here.name}"`);
  stage.split([home]);
  const late = failureRecord(ownedIn(stage), home.peer, 0);
  stage.do(here, choiceRecord(ownedIn(stage), here.peer)!);
  expect(stage.do(here, late)).toEqual([]);
  expect(stage.do(home, late)).toHaveLength(1);
  stage.heal();
  stage.run(1.5 * MINUTE);
  expect(writerIn(stage).name).toBe(here.name);
  expect(problems()).toEqual([]);
});

test.each([1, 2])(
  'volumes keep one writer and end at home, after faults during returns with seed %i',
  (seed) => {
    const stage = withReturns(new MirrorStage(3, seed));
    for (let round = 0; round < 2; round += 1) {
      moveAway(stage);
      stage.until('the return stops the dynos', () => ownedIn(stage).volume.hold === 'move', 10 * MINUTE);
      strike(stage);
      stage.run(40_000);
      stage.repair();
      for (const peer of stage.peers) peer.start();
      stage.untilSafe(10 * MINUTE);
      untilHome(stage);
    }
    expect(stage.files.losses).toEqual([]);
  },
);
