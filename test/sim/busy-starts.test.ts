import { expect, test } from 'vitest';
import type { AppId } from '../../src/ids.ts';
import { DELAY_MS_MAX } from '../../src/lib/limits/start-delay.ts';
import { OutcomeStage } from './outcome-stage.ts';
import { Random } from './random.ts';
import { SimCpu, type StartCost } from './sim-cpu.ts';
import { Stage } from './stage.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 3) }, (_, at) => at + 1);

function scale(stage: Stage, app: AppId, quantity: number): void {
  stage.do(stage.peer(0), { type: 'formation.scale', app, updates: [{ type: 'web', quantity }] });
}

function starting(dynos: number, cost: StartCost, stage = new Stage(1)) {
  const peer = stage.peer(0);
  const app = stage.deployed('heavy', 0);
  const cpu = new SimCpu(peer, stage.sim.clock);
  cpu.costOf = ({ slot }) => (slot.app === app ? cost : { cpuMs: 200 });
  if (cost.listensEarly)
    stage.do(peer, {
      type: 'check.set',
      app,
      process: 'web',
      setting: { probe: { tag: 'command', command: 'check' } },
    });
  scale(stage, app, dynos);
  return { stage, peer, app, cpu };
}

test('twelve slow dynos start four at a time, and the others say that they wait', () => {
  const { stage, peer, app, cpu } = starting(12, { cpuMs: 20_000 });
  stage.run(70_000);
  expect(cpu.runs.size).toBe(4);
  expect(peer.state.own.dynos.filter(({ delay }) => delay === 'turn')).toHaveLength(8);
  stage.run(175_000);
  expect(stage.up(app)).toHaveLength(12);
  expect(peer.state.own.dynos.filter(({ delay }) => delay !== undefined)).toEqual([]);
});

test.each(SEEDS)('no start fails for load, a slow disk or a stalled agent (seed %i)', (seed) => {
  const cost: StartCost = { cpuMs: 25_000, threads: seed, ...(seed % 2 === 0 && { listensEarly: true }) };
  const { stage, peer, app, cpu } = starting(8, cost, new Stage(1, seed));
  const random = new Random(seed);
  for (let round = 0; round < 8; round += 1) {
    cpu.hogs = random.pick([0, 5, 40]) ?? 0;
    cpu.isDiskStalled = random.chance(0.3);
    stage.run(random.between(10_000, 90_000));
    if (random.chance(0.3)) {
      peer.crash('agent-down');
      peer.start();
    } else peer.stall(random.between(0, 9_000));
  }
  Object.assign(cpu, { hogs: 0, isDiskStalled: false });
  stage.until('all are up', () => stage.up(app).length === 8, 220_000);
  expect(cpu.failedAfterMs).toEqual([]);
});

test('a delayed start survives a stall of its agent that outlasts the boot timeout', () => {
  const { stage, peer, app, cpu } = starting(1, { cpuMs: 20_000 });
  cpu.hogs = 9;
  stage.run(10_000);
  peer.stall(90_000);
  stage.run(200_000);
  expect(stage.up(app)).toHaveLength(1);
});

test.each([0, 1, 32])('an endless start with %i busy threads fails after 60 s on an idle host', (threads) => {
  const { stage, cpu } = starting(1, { cpuMs: Infinity, threads });
  stage.run(62_000);
  expect(cpu.failedAfterMs.map((ms) => Math.round(ms / 1_000))).toEqual([60]);
});

test('a start fails in the end if the disk never answers', () => {
  const { stage, cpu } = starting(1, { cpuMs: 1_000 });
  cpu.isDiskStalled = true;
  stage.run(DELAY_MS_MAX + 65_000);
  expect(cpu.failedAfterMs).toHaveLength(1);
});

test('dynos that wait for something else give up their turns', () => {
  const { stage, cpu } = starting(12, { cpuMs: Infinity, threads: 0 });
  stage.run(4_000);
  expect(cpu.runs.size).toBe(12);
});

test('a quick app passes spinning starts', () => {
  const { stage, peer } = starting(12, { cpuMs: Infinity });
  stage.run(1_000);
  const quick = stage.create(peer, 'quick');
  stage.deploy(peer, quick);
  stage.run(24_000);
  expect(stage.up(quick)).toHaveLength(1);
});

test('a takeover does not wait for spinning starts', () => {
  const stage = new Stage(2);
  const quick = stage.deployed('quick', 2);
  const { peer } = starting(10, { cpuMs: Infinity }, stage);
  stage.run(10_000);
  const dynos = () => [...peer.state.dynos.values()].filter(({ slot }) => slot.app === quick);
  expect(dynos()).toHaveLength(1);
  stage.peer(1).crash('power-off');
  stage.until('the slot is claimed', () => dynos().length === 2, 30_000);
  // The lost host's spinning dynos may fill the lane first.
  stage.run(9_000);
  expect(stage.up(quick)).toHaveLength(2);
});

test('a release stays pending while its host is busy', () => {
  const stage = new OutcomeStage(1);
  stage.lookEveryMs = 2_000;
  stage.reach('live', 60_000);
  const cpu = new SimCpu(stage.peer(0), stage.sim.clock);
  cpu.isDiskStalled = true;
  stage.deploy(stage.peer(0), stage.id, 'two');
  stage.run(25 * 60_000);
  expect(stage.outcomes()).toEqual(['pending']);
  cpu.isDiskStalled = false;
  stage.reach('live', 60_000);
});
