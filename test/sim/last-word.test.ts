import assert from 'node:assert/strict';
import { expect, test } from 'vitest';
import { storyOf } from '../../src/api/deploys/story-of.ts';
import type { ProcessType } from '../../src/ids.ts';
import { releaseProblems } from '../../src/monitoring/problems/checks/work.ts';
import { outcomeOf, warningOf } from '../../src/ledger/outcomes/outcome-of.ts';
import { releaseOfData } from '../../src/ledger/outcomes/resumed.ts';
import { FallbackStage, KINDS, MODES } from './fallback-stage.ts';
import { FEATURES } from './features.ts';
import type { SimPeer } from './sim-peer.ts';
import { Random } from './random.ts';
import { ShopOwner } from './shop-owner.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 4) }, (_, at) => at + 1);
const FIRST = ['web.1 good 1', 'worker.1 good 1'];

const both = (text: string): string[] => [`web.1 ${text}`, `worker.1 ${text}`];
const setSecret = (stage: FallbackStage, value: number) => stage.set(stage.at, stage.id, 'SECRET', value);

test.each(['deaf', 'crash'] as const)(
  'after a scale to zero, old code never covers for a %s release',
  (flaw) => {
    const stage = new FallbackStage(1);
    stage.scale({ web: 0 });
    stage.run(5_000);
    stage.visited.clear();
    stage.ship(flaw);
    stage.run(1_000);
    stage.scale({ web: 1 });
    stage.reach('failed');
    expect([[...stage.visited], stage.shop.heldBack]).toEqual([[], undefined]);
    expect(storyOf(stage.shop, stage.newest)?.state.join()).toContain('web was scaled to zero');
  },
);

test('a type that was at zero stays on the newest release while the others go back', () => {
  const stage = new FallbackStage(1);
  stage.scale({ worker: 0 });
  stage.ship('crash');
  stage.reach('held');
  stage.scale({ worker: 1 });
  stage.run(5_000);
  expect(stage.running()).toEqual(['web.1 good 1', 'worker.1 crash 2']);
  expect(releaseOfData(stage.shop)?.id).toBe(stage.shop.current);
  stage.do(stage.at, { type: 'canary.set', app: stage.id, release: null, percent: 10 });
  stage.run(5_000);
  expect(stage.running()).toEqual(['web.1 good 1', 'worker.1 crash 2']);
  stage.scale({ web: 0 });
  expect(releaseOfData(stage.shop)?.id).toBe(stage.newest.id);
});

test('a held release takes over when the owner stops web, mends the cause and starts it', () => {
  const stage = new FallbackStage(1);
  stage.ship('fragile');
  stage.reach('ended');
  stage.scale({ web: 0 });
  stage.run(5_000);
  stage.isMended = true;
  stage.visited.clear();
  stage.scale({ web: 1 });
  stage.reach('live');
  expect([stage.running(), [...stage.visited]]).toEqual([both('fragile 2'), ['fragile 2']]);
});

test('a stop and a start before a bad push leave the way back open', () => {
  const stage = new FallbackStage(1);
  stage.scale({ web: 0 });
  stage.scale({ web: 1 });
  stage.ship('crash');
  stage.reach('held');
  expect(stage.running()).toEqual(FIRST);
});

test('a var reaches the serving code at once, and the held code gets its try with it', () => {
  const stage = new FallbackStage(2);
  stage.ship('deaf');
  stage.reach('held');
  setSecret(stage, 1);
  stage.run(5_000);
  expect(stage.routedLives().map(({ slot }) => stage.varOf(slot, 'SECRET'))).toEqual([1]);
  expect(outcomeOf(stage.shop, stage.newest)?.state).toBe('pending');
  stage.reach('held');
  expect(stage.runningWith('SECRET')).toEqual(both('good 1 SECRET=1'));
  stage.flawOf = (slot) => (stage.varOf(slot, 'SECRET') === 2 ? 'good' : undefined);
  setSecret(stage, 2);
  stage.reach('live');
  expect([stage.runningWith('SECRET'), stage.gapMsMax]).toEqual([both('deaf 2 SECRET=2'), 0]);
});

test('a var that was set during a failing push reaches the old code', () => {
  const stage = new FallbackStage(2);
  stage.ship('worker');
  stage.run(1_000);
  setSecret(stage, 1);
  stage.run(60_000);
  expect(stage.runningWith('SECRET')).toEqual(both('good 1 SECRET=1'));
  expect(storyOf(stage.shop, stage.newest)?.state[0]).toBe('v6 still serves, and v7 is held back');
});

test('a var with which no code works stays out of use, and a problem names it', () => {
  const stage = new FallbackStage(1);
  stage.ship('errors');
  stage.reach('held');
  stage.setMode('crash');
  stage.run(600_000);
  expect([stage.runningWith('MODE'), stage.newest.label]).toEqual([both('good 1 MODE=undefined'), 'v6']);
  expect(releaseProblems(stage.shop)[0]?.why).toContain('Your change of MODE is not in use');
});

function settle(
  stage: FallbackStage,
  status: 'succeeded' | 'failed',
  { id: release, slug } = stage.newest,
): void {
  const result = { status, output: null, reason: null };
  stage.do(stage.at, { type: 'release.settle', app: stage.id, release, slug: slug!.id, ...result });
}

function shipWithMigration(stage: FallbackStage, code: string, status: 'succeeded' | 'failed'): void {
  stage.deploy(stage.at, stage.id, code, null, { web: code, worker: code, release: 'migrate' });
  settle(stage, status);
}

test("a stop and a start keep a new var, although the held code's release command has failed with it", () => {
  const stage = new FallbackStage(1);
  shipWithMigration(stage, 'crash 2', 'succeeded');
  stage.reach('held');
  setSecret(stage, 1);
  settle(stage, 'failed');
  stage.scale({ web: 0, worker: 0 });
  stage.scale({ web: 1, worker: 1 });
  stage.run(20_000);
  expect(stage.runningWith('SECRET')).toEqual(both('good 1 SECRET=1'));
});

test("a var runs the serving code's release command, unless a later one has failed", () => {
  const stage = new FallbackStage(1);
  shipWithMigration(stage, 'good 2', 'succeeded');
  stage.reach('live');
  stage.setMode('crash');
  expect(stage.newest.status).toBe('pending');
  settle(stage, 'succeeded');
  stage.reach('held');
  shipWithMigration(stage, 'good 3', 'failed');
  stage.setMode('good');
  expect([stage.newest.status, stage.newest.settled]).toEqual(['succeeded', null]);
});

test('a var that closes the app closes it, and Kith says so until it opens again', () => {
  const stage = new FallbackStage(2, { web: 3 });
  stage.setMode('closed');
  stage.reach('live', 20_000);
  expect(stage.routedLives().map(({ slot }) => stage.varOf(slot, 'MODE'))).toEqual([1, 1, 1]);
  expect(warningOf(stage.shop, stage.newest)?.reason).toBe('GET / returns 503 since a change of config');
  stage.ship('good');
  stage.reach('live', 30_000);
  stage.setMode('good');
  stage.reach('live', 20_000);
  expect(releaseProblems(stage.shop)).toEqual([]);
});

test('closing the app does not let code in that has failed for errors', () => {
  const stage = new FallbackStage(1);
  stage.flawOf = (slot) => (stage.varOf(slot, 'MODE') === 1 ? 'closed' : undefined);
  stage.ship('errors');
  stage.reach('held');
  stage.setMode('closed');
  stage.reach('held');
  stage.setMode('good');
  stage.reach('held');
  expect([stage.runningWith('MODE'), [...stage.visited]]).toEqual([both('good 1 MODE=0'), ['good 1']]);
});

test.each(['good', 'closed'] as const)(
  'a %s var during a push that answers 503 reaches the old code',
  (mode) => {
    const stage = new FallbackStage(1);
    stage.flawOf = ({ command }) => (command === 'good 2' ? 'closed' : undefined);
    stage.ship('good');
    stage.run(5_000);
    stage.setMode(mode);
    stage.run(45_000);
    expect(stage.runningWith('MODE')).toEqual(both(`good 1 MODE=${MODES.indexOf(mode)}`));
    expect([...stage.visited]).toEqual(['good 1']);
  },
);

test('config with which web works stays, although the worker crashes', () => {
  const stage = new FallbackStage(1);
  // The new worker crashes before it is up, so nothing replaces the old one.
  const { onStart } = stage.at.runtime;
  stage.at.runtime.onStart = (life) =>
    life.slot.type === 'worker'
      ? stage.sim.clock.after(0, () => stage.at.runtime.crash(life.dyno))
      : onStart(life);
  stage.setMode('worker');
  stage.reach('accepted');
  expect(stage.runningWith('MODE')).toEqual(['web.1 good 1 MODE=4']);
  expect([stage.shop.heldBack, releaseProblems(stage.shop).length]).toEqual([undefined, 1]);
});

test('without web, the worker decides about config', () => {
  const stage = new FallbackStage(1);
  stage.scale({ web: 0 });
  stage.setMode('worker');
  stage.reach('held');
  expect(stage.runningWith('MODE')).toEqual(['worker.1 good 1 MODE=undefined']);
});

test('a fix goes live on all dynos while the front page fails in the old code too', () => {
  const stage = new FallbackStage(1, { web: 4 });
  stage.flawOf = () => 'errors';
  stage.ship('good');
  stage.reach('live', 30_000);
  expect(stage.routed()).toEqual(Array(4).fill('good 2'));
});

test('a release that crashes only under visitors goes back, and stays there', () => {
  const stage = new FallbackStage(3);
  stage.ship('fragile');
  stage.reach('held', 30_000);
  stage.visited.clear();
  stage.run(300_000);
  expect([stage.running(), [...stage.visited]]).toEqual([FIRST, ['good 1']]);
});

test.each([false, true])('a worker that loads slowly and then crashes goes back (singleton: %s)', (on) => {
  const stage = new FallbackStage(1);
  stage.do(stage.at, { type: 'formation.singleton', app: stage.id, process: 'worker' as ProcessType, on });
  stage.run(60_000);
  stage.ship('slow-worker');
  stage.until('it is live', () => outcomeOf(stage.shop, stage.newest)?.state === 'live', 20_000);
  stage.at.crash('agent-down');
  stage.at.start();
  stage.reach('held', 90_000);
  stage.run(120_000);
  expect(stage.running()).toEqual(FIRST);
});

test('a worker that has run for five minutes no longer sends its release back', () => {
  const stage = new FallbackStage(1);
  stage.ship('good');
  stage.run(330_000);
  expect(stage.at.duties).toEqual([]);
  stage.flawOf = () => 'worker';
  for (const { dyno, slot } of stage.lives()) if (slot.type === 'worker') stage.at.runtime.crash(dyno);
  stage.run(60_000);
  expect([stage.shop.heldBack, warningOf(stage.shop, stage.newest)?.cause]).toEqual([undefined, 'crashes']);
});

test.each([
  ['ending-worker', 'live'],
  ['good', 'held'],
])('after a %s, a worker that ends with 0 is %s', (old, goal) => {
  const stage = new FallbackStage(2);
  stage.flawOf = ({ command }) => (command === 'good 1' ? old : undefined);
  stage.do(stage.at, { type: 'formation.restart', app: stage.id, process: null, index: null });
  stage.run(30_000);
  stage.ship('ending-worker');
  stage.reach(goal, 30_000);
  stage.run(60_000);
  expect(releaseProblems(stage.shop)).toHaveLength(goal === 'live' ? 0 : 1);
});

/** While `isSo`, these dynos crash on this host, as when they cannot reach their database. */
function failOn(stage: FallbackStage, peer: SimPeer, name: string, isSo: () => boolean): void {
  stage.sim.clock.after(1_000, () => failOn(stage, peer, name, isSo));
  if (!isSo() || !peer.isRunning()) return;
  for (const { dyno, slot, state } of peer.state.dynos.values())
    if (`${slot.type} ${slot.command}` === name && state.tag === 'up') peer.runtime.crash(dyno);
}

test('a release that exits for its first seconds goes live without a failure', () => {
  const stage = new FallbackStage(1);
  stage.ship('crash');
  stage.run(12_000);
  stage.isMended = true;
  stage.reach('live', 60_000);
  expect(stage.newest.launches).toHaveLength(1);
});

test('a short outage does not take back a new worker', () => {
  const stage = new FallbackStage(1);
  stage.ship('good');
  stage.run(60_000);
  stage.visited.clear();
  const end = stage.sim.clock.now + 15_000;
  failOn(stage, stage.at, 'worker good 2', () => stage.sim.clock.now < end);
  stage.run(120_000);
  expect([...stage.visited]).toEqual(['good 2']);
});

test.each([
  ['worker', 45_000],
  ['web', 1_000],
])(
  'a host on which %s fails while it is cut off does not undo a release that works elsewhere',
  (type, afterMs) => {
    const stage = new FallbackStage(3);
    stage.check = () => {};
    setSecret(stage, 1);
    stage.ship('good');
    stage.run(afterMs);
    let isCut = true;
    stage.split([stage.peer(2)]);
    failOn(stage, stage.peer(2), `${type} good 2`, () => isCut);
    stage.run(400_000);
    isCut = false;
    stage.heal();
    stage.run(200_000);
    expect(stage.runningWith('SECRET')).toEqual(both('good 2 SECRET=1'));
  },
);

test('the vars from both sides of a split reach the serving code', () => {
  const stage = new FallbackStage(2);
  stage.check = () => {};
  stage.ship('crash');
  stage.reach('held');
  stage.split([stage.peer(1)]);
  setSecret(stage, 1);
  stage.set(stage.peer(1), stage.id, 'OTHER', 1);
  stage.run(100_000);
  stage.heal();
  stage.run(200_000);
  expect([...stage.runningWith('SECRET'), ...stage.runningWith('OTHER')]).toEqual([
    ...both('good 1 SECRET=1'),
    ...both('good 1 OTHER=1'),
  ]);
});

test('a var that is set during a failing migration reaches the old code without its release command', () => {
  const stage = new FallbackStage(1);
  shipWithMigration(stage, 'good 2', 'succeeded');
  stage.reach('live');
  stage.deploy(stage.at, stage.id, 'good 3', null, { web: 'good 3', worker: 'good 3', release: 'migrate' });
  const pushed = stage.newest;
  setSecret(stage, 1);
  settle(stage, 'failed', pushed);
  expect([stage.newest.status, stage.newest.settled]).toEqual(['succeeded', null]);
});

test("a provider's var does not bring back held code whose release command has failed", () => {
  const stage = new FallbackStage(1);
  const [create] = FEATURES['addon']?.(stage, stage.id).on ?? [];
  assert(typeof create === 'object' && create.type === 'addon.create');
  stage.do(stage.at, create);
  stage.run(30_000);
  shipWithMigration(stage, 'late 2', 'succeeded');
  stage.reach('held');
  setSecret(stage, 1);
  settle(stage, 'failed');
  stage.run(20_000);
  stage.visited.clear();
  const config = { REDIS_URL: Uint8Array.of(3, 9) };
  stage.do(stage.at, { type: 'addon.config', app: stage.id, addon: create.addon, config });
  stage.run(60_000);
  expect([stage.newest.cause, [...stage.visited]]).toEqual(['addon', ['good 1']]);
});

test('a var in maintenance does not let code in that has failed for errors', () => {
  const stage = new FallbackStage(1);
  stage.ship('errors');
  stage.reach('held');
  stage.do(stage.at, { type: 'app.update', app: stage.id, maintenance: true });
  setSecret(stage, 1);
  stage.reach('held', 60_000);
  expect(stage.runningWith('SECRET')).toEqual(both('good 1 SECRET=1'));
});

test.each(SEEDS)("the owner's last word wins at any moment and under any faults (seed %i)", (seed) => {
  const random = new Random(seed);
  const kinds = KINDS.filter(() => random.chance(0.2));
  const stage = new FallbackStage(random.int(1, 3), { seed, kinds });
  const owner = new ShopOwner(stage, random, seed % 3 === 0);
  try {
    stage.sim.faults.run(10_000);
    for (let tries = 0; owner.log.length < 12 && tries < 200; tries += 1) {
      owner.act();
      stage.run(random.chance(0.5) ? random.between(100, 5_000) : random.between(5_000, 45_000));
    }
    stage.sim.faults.end();
    stage.run(750_000);
    owner.mustHaveLastWord();
    expect(owner.log).toHaveLength(12);
  } catch (cause) {
    const releases = [...(stage.at.isRunning() ? stage.shop.releases.values() : [])].map(
      (each) => `${each.label} ${each.description}: ${each.status} ${JSON.stringify(each.launches)}`,
    );
    throw new Error([`Faults: ${kinds.join()}`, ...owner.log, ...releases].join('\n'), { cause });
  }
});
