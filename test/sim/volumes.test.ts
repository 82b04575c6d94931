import { expect, test } from 'vitest';
import type { FaultKind } from './faults.ts';
import { Random } from './random.ts';
import { SimVolumes } from './sim-volumes.ts';
import { Sim } from './sim.ts';
import { KEEP_STEPS, KeepStage } from './keep-stage.ts';

const TROUBLE_MS = 60_000;
const SEEDS = Number(process.env['KITH_SIM_SEEDS'] ?? 20);
const BATCH = 10;

/**
 * All faults except those that lose writes (a restored disk has outdated volume locations) and those that make a peer
 * leave or remove it (its volumes go with it).
 */
const KINDS: readonly FaultKind[] = [
  'agent-crash',
  'host-kill',
  'power-loss',
  'all-die',
  'slow-disk',
  'clock-skew',
  'clock-jump',
  'stall',
  'freeze',
  'dyno-crashes',
  'boot-failures',
  'engine-away',
  'drain',
  'split',
  'isolate',
  'one-way',
  'flap',
  'gossip-loss',
  'slow-network',
];

for (let from = 1; from <= SEEDS; from += BATCH) {
  const to = Math.min(SEEDS, from + BATCH - 1);
  test(`a volume is written to on one host at a time, and no write is lost: seeds ${from} to ${to}`, () => {
    let [moves, writes, sharedWrites, backups, retrievals] = [0, 0, 0, 0, 0];
    for (let seed = from; seed <= to; seed += 1) {
      const random = new Random(seed * 31);
      const kinds = KINDS.filter(() => random.chance(0.25));
      const sim = new Sim({ seed, kinds, troubleMs: TROUBLE_MS });
      // Only Docker hosts run shared volumes.
      if (seed % 2 === 0) for (const peer of sim.peers) peer.runtimeKind = 'docker';
      const volumes = new SimVolumes(sim, seed);
      volumes.begin(TROUBLE_MS);
      sim.play();
      volumes.checkBackups();
      retrievals += volumes.retrievals;
      moves += volumes.moves;
      writes += volumes.writes;
      sharedWrites += volumes.sharedWrites;
      backups += volumes.backups;
    }
    expect(retrievals).toBeGreaterThan(0);
    expect(moves).toBeGreaterThan(0);
    expect(writes).toBeGreaterThan(0);
    expect(sharedWrites).toBeGreaterThan(0);
    expect(backups).toBeGreaterThan(0);
  });
}

/** Long enough for the other hosts to start a stand-in. */
const OUTAGE_MS = 40_000;

function restart(stage: KeepStage, state: 'agent-down' | 'power-off', afterMs: number): void {
  stage.host.crash(state);
  stage.run(afterMs);
  stage.host.start();
}

const INTERRUPTIONS: Readonly<Record<string, (stage: KeepStage) => void>> = {
  "the agent's crash": (stage) => restart(stage, 'agent-down', 500),
  'a power cut': (stage) => restart(stage, 'power-off', OUTAGE_MS),
  'a stall': ({ host }) => host.stall(OUTAGE_MS),
  "the dyno's crash": ({ host: { runtime } }) =>
    runtime.processes.keys().forEach((dyno) => runtime.crash(dyno)),
  'a deploy': (stage) => void stage.deploy(stage.peer(1), stage.diary, 'two'),
  'a split'(stage) {
    stage.split([stage.host]);
    stage.run(OUTAGE_MS);
    stage.heal();
  },
  "Docker's absence"(stage) {
    stage.host.runtime.goAway(false);
    stage.run(OUTAGE_MS);
    stage.host.runtime.comeBack();
  },
};

test.for(Object.keys(INTERRUPTIONS).flatMap((fault) => KEEP_STEPS.map((step) => ({ fault, step }))))(
  "keeping a dyno's data loses no row through $fault at the step $step",
  ({ fault, step }) => {
    const stage = new KeepStage(1 + KEEP_STEPS.indexOf(step));
    stage.until(step, () => stage.reached.has(step), TROUBLE_MS);
    INTERRUPTIONS[fault]?.(stage);
    const before = stage.laterRows;
    stage.until('a dyno writes to the volumes', () => stage.laterRows > before + 500, 3 * TROUBLE_MS);
    expect(stage.up(stage.diary)).toEqual([`${stage.host.name} web.1`]);
  },
);
