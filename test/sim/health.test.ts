import { expect, test } from 'vitest';
import type { AppId } from '../../src/ids.ts';
import { PASSWORD_VAR, PROVIDER_VAR } from '../../src/lib/databases/servers.ts';
import { dynoProblems } from '../../src/monitoring/problems/checks/apps.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { routeTable } from '../../src/peer/routes/route-table.ts';
import { appWithDatabase, FailoverStage } from './failover-stage.ts';
import { FallbackStage } from './fallback-stage.ts';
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
  return withCheck(stage, app);
}

/** The app's release is live, and its successors are judged. */
function live(peers: number, web: number, seed = 1) {
  const stage = new FallbackStage(peers, { seed, web });
  return withCheck(stage, stage.id);
}

function findings(stage: Stage): string[] {
  const { state } = stage.peer(0);
  return dynoProblems(state.fold.view, peerStatusesIn(state), [], 0).map(({ message }) => message);
}

function withCheck<S extends Stage>(stage: S, app: AppId) {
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
  expect(stage.peer(0).state.own.dynos).toContainEqual(expect.objectContaining({ wasOverdue: true }));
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
      Object.assign(runtime.health, { isSick: () => true, fault: 'timeout' });
    stage.run(280_000);
    expect(stage.up(app)).toHaveLength(Math.floor(dynos / 2));
    stage.run(240_000);
    expect(stage.up(app)).toEqual([]);
  },
);

test.each(SEEDS)(
  'dynos that all get errors keep serving, while they fail and recover in turn (seed %i)',
  (seed) => {
    const { stage, routed, sicken } = live(1 + (seed % 3), 3, seed);
    const { clock } = stage.sim;
    const random = new Random(seed);
    const old = routed();
    // No successor is on trial when the outage ends, since that would rightly replace a dyno.
    const outages = [0, 1, 2, 3].map(() => ({
      from: clock.now + random.between(0, 9_000),
      until: clock.now + 560_000 + random.between(0, 25_000),
    }));
    sicken(({ slot }) => clock.now >= outages[slot.index]!.from && clock.now < outages[slot.index]!.until);
    const starts = stage.starts();
    stage.run(60_000);
    expect(findings(stage)).toEqual(old.map(() => expect.stringContaining('like all dynos of its type')));
    while (clock.now < outages[0]!.until + 90_000) {
      if (clock.now < outages[0]!.from + 120_000) disturb(stage, random);
      stage.run(1_000);
      expect(routed()).toEqual(old);
    }
    expect(stage.starts() - starts).toBeLessThanOrEqual(2);
    expect(findings(stage)).toEqual([]);
  },
);

test('a dyno that gets errors restarts if another passes', () => {
  const { stage, routed, sicken } = live(2, 2);
  const [sick, sound] = routed();
  sicken(({ dyno }) => dyno === sick);
  stage.until('it is replaced', () => routed().length === 2 && !routed().includes(sick!), 25_000);
  expect(routed()).toContain(sound);
});

test('dynos whose ports are all closed restart', () => {
  const { stage, routed } = live(2, 2);
  for (const { runtime } of stage.peers)
    Object.assign(runtime.health, { isSick: () => true, fault: 'closed' });
  stage.until('none is routed', () => routed().length === 0, 12_000);
});

test('a dyno keeps serving beside one that restarts', () => {
  const { stage, routed, sicken } = live(2, 2);
  const old = routed();
  stage.peer(1).runtime.health.fault = 'closed';
  sicken(() => true);
  stage.run(900_000);
  expect(routed()).toEqual(old.filter((dyno) => stage.peer(0).state.dynos.has(dyno)));
  expect(routed()).toHaveLength(1);
});

test('errors that a restart cures end by themselves, and some dyno always serves', () => {
  const { stage, routed, sicken } = live(3, 3);
  const old = routed();
  sicken(({ dyno }) => old.includes(dyno));
  stage.gapMsMax = 0;
  stage.until('all are new', () => routed().filter((dyno) => !old.includes(dyno)).length === 3, 300_000);
  expect(stage.gapMsMax).toBe(0);
});

test('a release that passes once and then gets errors on all dynos is held back', () => {
  const { stage, sicken } = live(2, 2);
  const [good] = stage.routed();
  const bad = stage.ship('good');
  sicken(
    ({ slot, dyno }) =>
      slot.command === bad && stage.peers.some(({ runtime }) => runtime.health.passed.has(dyno)),
  );
  stage.reach('held');
  stage.until('the last live release serves', () => stage.routed().join() === `${good},${good}`, 60_000);
});

function loneWithDatabase() {
  const stage = new FailoverStage(3);
  for (const name of [PROVIDER_VAR, PASSWORD_VAR]) stage.set(stage.peer(0), stage.id, name, 1);
  stage.run(30_000);
  stage.untilSafe();
  const { routed, sicken } = withCheck(stage, appWithDatabase(stage, 'blog'));
  const scale = (quantity: number) =>
    stage.do(stage.peer(0), {
      type: 'formation.scale',
      app: stage.id,
      updates: [{ type: 'server', quantity }],
    });
  return { stage, routed, sicken, scale };
}

test('a database that has long been down without harm to the check is no excuse', () => {
  const { stage, routed, sicken, scale } = loneWithDatabase();
  const old = routed();
  scale(0);
  stage.run(120_000);
  sicken(({ dyno }) => old.includes(dyno));
  stage.until('it is replaced', () => routed().some((dyno) => !old.includes(dyno)), 60_000);
});

test('a lone dyno keeps serving while its database is down, and restarts if its errors outlast that', () => {
  const { stage, routed, sicken, scale } = loneWithDatabase();
  const old = routed();
  sicken(({ dyno }) => old.includes(dyno));
  scale(0);
  stage.run(400_000);
  expect(findings(stage)).toEqual([expect.stringContaining('while its database is down')]);
  scale(1);
  stage.run(20_000);
  expect(routed()).toEqual(old);
  stage.until('it is replaced', () => routed().some((dyno) => !old.includes(dyno)), 90_000);
});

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
