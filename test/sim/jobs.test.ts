import { describe, expect, test } from 'vitest';
import type { JobId, PeerId } from '../../src/ids.ts';
import { rendezvousOrder } from '../../src/ledger/home.ts';
import { jobIdOf } from '../../src/ledger/jobs/jobs-of.ts';
import { toJobSpec } from '../../src/dynos/schedule/job-fields.ts';
import { Faults, type FaultKind } from './faults.ts';
import { SimJobs } from './sim-jobs.ts';
import { Stage } from './stage.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 12) }, (_, index) => index + 1);
const [PLAIN, ONCE] = [jobIdOf('plain'), jobIdOf('once')];
const KINDS: readonly FaultKind[] = [
  'agent-crash',
  'power-loss',
  'all-die',
  'clock-skew',
  'clock-jump',
  'freeze',
  'split',
  'one-way',
  'flap',
];

/** Two jobs with three ticks a minute. The stage's clock starts between two ticks. */
function staged(peers: number, seed = 1) {
  const stage = new Stage(peers, seed);
  const app = stage.create(stage.peer(0), 'blog');
  for (const job of [PLAIN, ONCE]) {
    const spec = toJobSpec(
      { schedule: '*/20 * * * * *', command: job, at_most_once: job === ONCE },
      'forbid',
    );
    stage.do(stage.peer(0), { type: 'job.add', app, job, spec });
  }
  const jobs = new SimJobs(stage.sim);
  stage.run(5_000);
  const startsInAMinute = (): readonly number[] => {
    const before = jobs.starts.length;
    stage.run(60_000);
    return [PLAIN, ONCE].map((id: JobId) => jobs.starts.slice(before).filter(({ job }) => job === id).length);
  };
  return { stage, app, jobs, startsInAMinute };
}

function addJob(stage: Stage, schedule = '*/5 * * * * *', overlap: 'forbid' | 'allow' = 'forbid'): void {
  const app = stage.create(stage.peer(0), 'blog');
  const spec = toJobSpec({ schedule, command: 'true' }, overlap);
  stage.do(stage.peer(0), { type: 'job.add', app, job: PLAIN, spec });
}

test('each tick runs once despite wrong clocks, and neither ledger nor history grows', () => {
  const { stage, jobs, startsInAMinute } = staged(4);
  const { known } = stage.peer(0).state.fold.view;
  stage.peer(1).wallSkewMs = -stage.peer(1).now().wall;
  stage.peer(2).wallSkewMs = 3_600_000;
  for (let minute = 0; minute < 8; minute += 1) expect(startsInAMinute()).toEqual([3, 3]);
  expect(stage.peer(0).state.fold.view.known).toBe(known);
  expect(jobs.runsAt(stage.peer(1), ONCE)).toHaveLength(20);
});

test('paused jobs do not run, and do not catch up when they resume', () => {
  const { stage, app, jobs, startsInAMinute } = staged(3);
  stage.do(stage.peer(0), { type: 'job.pause', app, isPaused: true });
  expect(startsInAMinute()).toEqual([0, 0]);
  stage.do(stage.peer(1), { type: 'job.pause', app, isPaused: false });
  expect(startsInAMinute()).toEqual([3, 3]);
  expect(jobs.runsAt(stage.peer(2), PLAIN).filter(({ state }) => state === 'missed')).toEqual([]);
});

test('a peer with a full disk delays no job, but casts no vote that it could forget', () => {
  const { stage, jobs } = staged(2);
  jobs.full = stage.peer(1);
  stage.run(60_000);
  expect(jobs.starts.map(({ job }) => job)).toEqual([PLAIN, PLAIN, PLAIN]);
  for (const { tick, startedAt } of jobs.runsAt(stage.peer(0), PLAIN))
    expect(startedAt).toBeLessThan(tick + 3_000);
});

test('a job runs although the clock was a year ahead when it was added', () => {
  const stage = new Stage(1);
  const jobs = new SimJobs(stage.sim);
  stage.peer(0).wallSkewMs = 365 * 86_400_000;
  addJob(stage);
  stage.peer(0).wallSkewMs = 0;
  stage.run(20_000);
  expect(jobs.starts.length).toBeGreaterThanOrEqual(3);
});

test("the cluster's first job misses no tick while a host is away", () => {
  const stage = new Stage(2);
  const jobs = new SimJobs(stage.sim);
  stage.peer(1).stalledUntil = stage.sim.clock.now + 600_000;
  stage.run(60_000);
  addJob(stage);
  stage.run(9_000);
  expect(jobs.runsAt(stage.peer(0), PLAIN).at(-1)?.state).toBe('succeeded');
});

test('a tick that was missed by a clock that was ahead runs when its time comes', () => {
  const stage = new Stage(1);
  const [jobs, peer] = [new SimJobs(stage.sim), stage.peer(0)];
  addJob(stage, `${new Date(peer.now().wall + 240_000).getUTCMinutes()} * * * *`);
  peer.wallSkewMs += 1_800_000;
  stage.run(20_000);
  expect(jobs.runsAt(peer, PLAIN)).toMatchObject([{ state: 'missed' }]);
  peer.wallSkewMs -= 1_800_000;
  stage.run(240_000);
  expect(jobs.runsAt(peer, PLAIN)).toMatchObject([{ state: 'succeeded' }]);
});

test('each side of a split runs a job, but only the majority runs an at-most-once job', () => {
  const { stage, jobs, startsInAMinute } = staged(3);
  const states = (): readonly string[] => jobs.runsAt(stage.peer(0), ONCE).map(({ state }) => state);
  stage.split([stage.peer(0)]);
  stage.run(60_000);
  expect(startsInAMinute()).toEqual([6, 3]);
  expect(states()).toEqual(['missed']);
  stage.heal();
  stage.run(60_000);
  expect(states()).not.toContain('missed');
});

describe.each(SEEDS.filter((seed) => seed % 5 === 0 || seed % 4 === 3))(
  'while the two best ranked peers have no link, each tick runs once (seed %i)',
  (seed) => {
    function runTicks(
      secondsMin: number,
      disturb: (stage: Stage, jobs: SimJobs, pair: [PeerId, PeerId]) => void,
    ): void {
      const stage = new Stage(3 + (seed % 2), seed);
      const jobs = new SimJobs(stage.sim, seed % 3 === 0 ? 1_000 : 20);
      jobs.delayMsMax = 60;
      addJob(stage, `*/${secondsMin + (seed % 5)} * * * * *`, 'allow');
      const ranked = rendezvousOrder(
        PLAIN,
        stage.peers.map(({ peer }) => peer),
      );
      stage.run(stage.sim.random.between(5_000, 9_000));
      const before = jobs.starts.length;
      disturb(stage, jobs, ranked.slice(0, 2) as [PeerId, PeerId]);
      const ticks = jobs.starts.map(({ tick }) => tick);
      expect(ticks).toEqual([...new Set(ticks)]);
      expect(ticks.length - before).toBeGreaterThanOrEqual(3);
    }

    test('if each still finds the other alive', () =>
      runTicks(1, (stage, jobs, pair) => {
        jobs.deaf = pair;
        stage.run(60_000);
      }));

    test('if their relayed link keeps breaking, and disks are slow', () =>
      runTicks(2, (stage, jobs, [a, b]) => {
        const { network } = stage.sim;
        // Longer than a wake, but shorter than the time between two ticks, within which an election must end.
        jobs.diskMs = 1_200;
        network.cut(a, b);
        network.cut(b, a);
        for (let resets = 0; resets < 80; resets += 1) {
          network.reset(a, b);
          stage.run(500);
        }
      }));
  },
);

test('a peer whose keeper is frozen wins no tick, and its unfinished run stops holding up the job', () => {
  const stage = new Stage(3);
  const jobs = new SimJobs(stage.sim);
  addJob(stage);
  stage.until('a run has started', () => jobs.starts.length > 0, 10_000);
  const [{ peer: frozen, tick }] = jobs.starts as [SimJobs['starts'][number]];
  const first = () => jobs.runsAt(stage.peer(0), PLAIN).find((run) => run.tick === tick)?.state;
  frozen.runtime.goAway(false);
  stage.run(40_000);
  expect([jobs.starts.length, first()]).toEqual([1, 'running']);
  stage.run(40_000);
  expect(first()).toBe('lost');
  expect(jobs.starts.slice(1).map(({ peer }) => peer.name)).not.toContain(frozen.name);
  expect(jobs.starts.length).toBeGreaterThan(6);
  frozen.runtime.comeBack();
  stage.run(10_000);
  expect(first()).toBe('succeeded');
  expect(jobs.starts.at(-1)?.peer.name).toBe(frozen.name);
});

test.each(SEEDS)('no at-most-once tick runs twice under faults, and jobs recover (seed %i)', (seed) => {
  const { stage, jobs, startsInAMinute } = staged(2 + (seed % 4), seed);
  const { clock, random, network, peers } = stage.sim;
  const faults = new Faults(
    { clock, random, network, peers },
    KINDS.filter(() => random.chance(0.5)),
  );
  jobs.loss = 0.2;
  faults.run(6_000);
  stage.run(120_000);
  faults.end();
  jobs.loss = 0;
  // An at-most-once job never goes back, so set all clocks past the latest tick that any peer may have seen.
  for (const peer of peers) peer.wallSkewMs = 7 * 86_400_000;
  stage.run(120_000);
  expect(startsInAMinute()).toEqual([3, 3]);
  for (const job of [PLAIN, ONCE])
    for (const peer of peers) expect(jobs.runsAt(peer, job)).toEqual(jobs.runsAt(stage.peer(0), job));
});
