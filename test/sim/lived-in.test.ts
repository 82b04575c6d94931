import { expect, test } from 'vitest';
import { dueTimers } from '../../src/peer/step-peer.ts';
import { type Feature, FEATURES } from './features.ts';
import { Random } from './random.ts';
import { Stage } from './stage.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 1) }, (_, at) => at + 1);
const PEERS = 4;
const REST_MS = 120_000;
/** Anti-entropy rounds have random gaps, so two resting clusters differ a little. */
const JITTER = 1.05;

function newCluster(seed: number): Stage {
  const stage = new Stage(PEERS, seed);
  // Groups need Docker.
  for (const peer of stage.peers) {
    peer.runtimeKind = 'docker';
    peer.crash('agent-down');
    peer.start();
  }
  stage.run(5_000);
  return stage;
}

/** Each feature has two turns: on, and later off. Other features come and go in between. */
function liveIn(stage: Stage, random: Random): void {
  const turns = [...Object.entries(FEATURES), ...Object.entries(FEATURES)]
    .map(([name, make]) => ({ name, make, rank: random.unit() }))
    .sort((a, b) => a.rank - b.rank);
  const begun = new Map<string, Feature>();
  for (const { name, make } of turns) {
    const turn = begun.has(name) ? 'off' : 'on';
    const feature = begun.get(name) ?? make(stage, stage.deployed(`with-${name}`, 1));
    begun.set(name, feature);
    for (const action of feature[turn]) {
      if (typeof action === 'function') action();
      else stage.do(stage.peer(0), action);
    }
    stage.until(`${name} is ${turn}`, () => feature.isOn() === (turn === 'on'), 120_000);
    stage.run(random.between(0, 2_000));
  }
}

/** Waits until rebalancing is over, and then counts what the peers do. */
function rest(stage: Stage) {
  const total = (what: 'wakes' | 'sends'): number => stage.peers.reduce((sum, peer) => sum + peer[what], 0);
  const isBalanced = (): boolean =>
    stage.peers.every(({ state }) => state.placement.balance.overloadedSince === null);
  stage.run(30_000);
  stage.until('the peers are balanced', isBalanced, 600_000);
  stage.run(30_000);
  const [wakes, sends] = [total('wakes'), total('sends')];
  stage.run(REST_MS);
  const timers = new Set(stage.peers.flatMap(({ state }) => dueTimers(state, Number.MAX_VALUE)));
  return { wakes: total('wakes') - wakes, sends: total('sends') - sends, timers };
}

test.each(SEEDS)(
  'a cluster that has had every feature rests like a new one, and fails over (seed %i)',
  (seed) => {
    const [fresh, stage] = [newCluster(seed), newCluster(seed)];
    fresh.deployed('blog', 1);
    const app = stage.deployed('blog', 1);
    liveIn(stage, new Random(seed));

    const [usual, found] = [rest(fresh), rest(stage)];
    expect(found.timers).toEqual(usual.timers);
    expect(found.wakes).toBeLessThanOrEqual(usual.wakes * JITTER);
    expect(found.sends).toBeLessThanOrEqual(usual.sends * JITTER);

    stage.peers.find(({ name }) => stage.up(app).includes(`${name} web.1`))?.crash('power-off');
    expect(stage.up(app)).toEqual([]);
    stage.until('the app is up on another host', () => stage.up(app).length === 1, 15_000);
  },
);
