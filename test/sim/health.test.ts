import { expect, test } from 'vitest';
import type { AppId } from '../../src/ids.ts';
import { routeTable } from '../../src/peer/routes/route-table.ts';
import { Random } from './random.ts';
import type { SimHealth } from './sim-health.ts';
import { SleepStage } from './sleep-stage.ts';
import { Stage } from './stage.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 3) }, (_, at) => at + 1);
const CHECK = {
  probe: { tag: 'command', command: 'check' },
  intervalMs: 2_000,
  timeoutMs: 1_000,
  startPeriodMs: 0,
} as const;

function setCheck(stage: Stage, app: AppId): void {
  stage.do(stage.peer(0), { type: 'check.set', app, process: 'web', setting: CHECK });
  stage.run(45_000);
}

function checked(peers: number, seed = 1) {
  const stage = new Stage(peers, seed);
  const app = stage.deployed('blog', peers);
  setCheck(stage, app);
  const routed = () =>
    (routeTable(stage.peer(0).state, 0, { domain: null, internalHost: null }).apps[app]?.up ?? [])
      .map(({ dyno }) => dyno)
      .sort();
  const sicken = (isSick: SimHealth['isSick']) => {
    for (const { runtime } of stage.peers) runtime.health.isSick = isSick;
  };
  return { stage, app, routed, sicken };
}

/** Restarts or stalls an agent, or takes its Engine away, too briefly for dynos to move. */
function disturb(stage: Stage, random: Random): void {
  const peer = random.pick(stage.peers) ?? stage.peer(0);
  const fault = random.pick(['restart', 'stall', 'engine']);
  if (fault === 'restart') peer.crash('agent-down');
  if (fault === 'stall') peer.stall(1_500);
  if (fault === 'engine') peer.runtime.goAway(false);
  stage.run(fault === 'engine' ? 12_000 : 2_000);
  if (fault === 'restart') peer.start();
  peer.runtime.comeBack();
  stage.run(random.between(3_000, 9_000));
}

test.each(SEEDS)('old dynos serve until a release passes, despite restarts and stalls (seed %i)', (seed) => {
  const { stage, app, routed, sicken } = checked(3, seed);
  const old = routed();
  const random = new Random(seed);
  sicken(({ dyno }) => !old.includes(dyno));
  stage.deploy(stage.peer(0), app, 'two');
  for (let round = 0; round < 10; round += 1) {
    disturb(stage, random);
    expect(routed()).toEqual(old);
  }
  sicken(() => false);
  stage.until('the release runs', () => routed().filter((dyno) => !old.includes(dyno)).length === 3, 400_000);
});

test('an unhealthy dyno leaves the routes, and restarts with back-off after it has exited', () => {
  const { stage, routed, sicken } = checked(1);
  const { runtime } = stage.peer(0);
  const starts = stage.starts();
  runtime.onStart = () => expect(runtime.processes.size).toBe(0);
  sicken(() => true);
  stage.until('it has no route', () => routed().length === 0, 10_000);
  stage.run(600_000);
  expect(stage.starts() - starts).toBeLessThan(13);
  expect(Object.values(stage.peer(0).state.own.ends ?? {})).toEqual(['never passed its health check (sick)']);
  sicken(() => false);
  stage.until('it is back', () => routed().length === 1, 400_000);
});

test.each([
  [1, 4, 3],
  [2, 2, 1],
  [3, 3, 3],
])(
  'checks that time out leave dynos up for minutes, but not for ever (%i hosts, %i dynos, %i retries)',
  (hosts, dynos, retries) => {
    const stage = new Stage(hosts);
    const app = stage.deployed('blog', dynos);
    stage.do(stage.peer(0), { type: 'check.set', app, process: 'web', setting: { ...CHECK, retries } });
    stage.run(45_000);
    for (const { runtime } of stage.peers)
      Object.assign(runtime.health, { isSick: () => true, timesOut: true });
    stage.run(280_000);
    expect(stage.up(app)).toHaveLength(Math.floor(dynos / 2));
    stage.run(240_000);
    expect(stage.up(app)).toEqual([]);
  },
);

test('a long stall of the agent or the Engine stops no dyno', () => {
  const { stage, routed } = checked(1);
  const before = routed();
  stage.peer(0).stall(120_000);
  stage.run(130_000);
  stage.peer(0).runtime.goAway(false);
  stage.run(120_000);
  stage.peer(0).runtime.comeBack();
  stage.run(20_000);
  expect(routed()).toEqual(before);
});

test('routine passes publish nothing', () => {
  const { stage } = checked(1);
  const { own, dynos } = stage.peer(0).state;
  stage.run(60_000);
  expect(stage.peer(0).runtime.health.probes).toBeGreaterThan(40);
  expect(stage.peer(0).state.dynos).toBe(dynos);
  expect(stage.peer(0).state.own).toBe(own);
});

test('an app with a check sleeps, and its wake does not wait for an interval', () => {
  const stage = new SleepStage(1);
  setCheck(stage, stage.id);
  stage.asleep();
  stage.peer(0).dispatch({ tag: 'activity', apps: [stage.id] });
  stage.until('it is awake', () => stage.up(stage.id).length === 2, 1_200);
});
