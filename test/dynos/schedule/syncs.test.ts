import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { jobsService } from '../../../agent/dynos/jobs/job-services.ts';
import { JobStore } from '../../../agent/dynos/jobs/job-store.ts';
import { Scheduler } from '../../../agent/dynos/jobs/scheduler.ts';
import { serve } from '../../../agent/lib/peer-service/serve.ts';
import { Tasks } from '../../../agent/lib/waiting/tasks.ts';
import { openStore } from '../../../agent/hosts/store/store.ts';
import { restoreJobs, type JobsEvent, type JobsWorld } from '../../../src/dynos/jobs/jobs-state.ts';
import { MemoryNetwork } from '../../helpers/memory-mesh.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';

const log = pino({ level: 'silent' });
const { signal } = new AbortController();
const NOON = Date.UTC(2030, 0, 1, 12);
const job = { id: 'midnight', command: 'true', isAtMostOnce: true } as JobsWorld['jobs'][number];
const RUN = { tag: 'runNow', job: job.id, run: 'one' } as const;

async function openScheduler(disk: WatchedDisk) {
  const store = await openStore(disk.dir, log);
  onTestFinished(async () => {
    await store[Symbol.asyncDispose]();
  });
  const [network, tasks] = [new MemoryNetwork(), new Tasks(log)];
  const [mesh, other] = [network.add('12D3KooW'.padEnd(52, 'a')), network.add('12D3KooW'.padEnd(52, 'b'))];
  serve(other, jobsService, (message) => {
    disk.note(
      message.t === 'record' && message.record.ballot?.votes[mesh.self] ? 'send the vote' : 'send no vote',
    );
    return null;
  });
  const peers = [mesh, other].map(({ self }) => ({
    peer: self,
    verdict: 'alive',
    facts: {},
  }));
  const world = {
    self: mesh.self,
    now: { wall: NOON, mono: 0 },
    jobs: [job],
    peers,
    isReady: false,
  } as unknown as JobsWorld;
  const scheduler = new Scheduler(
    {
      world: () => world,
      records: new JobStore(store),
      mesh,
      logs: { append() {} },
      start: async () => disk.note('start'),
      stop() {},
      onChange() {},
      tasks,
      closing: signal,
      log,
    },
    restoreJobs(new Map()),
  );
  const ballot = { tick: NOON, round: 0, votes: { [other.self]: other.self }, isClosed: false };
  const ask: JobsEvent = {
    tag: 'message',
    from: other.self,
    message: {
      t: 'record',
      reaches: [],
      wall: NOON,
      wantsReply: true,
      job: job.id,
      record: { ballot, runs: [] },
    },
  };
  const after = (...events: JobsEvent[]) =>
    disk.steps(() => {
      for (const event of events) scheduler.dispatch(event);
      return tasks.settled();
    });
  return { ask, after };
}

test('a vote for an at-most-once job is synced before it is sent', async () => {
  const disk = new WatchedDisk();
  const { ask, after } = await openScheduler(disk);
  expect(await after(ask)).toEqual(['sync store: jobs jobs/midnight/ballot', 'send the vote']);
});

test('a vote stays unsent until a sync succeeds', async () => {
  const disk = new WatchedDisk();
  const { ask, after } = await openScheduler(disk);
  disk.failing = 'store';
  expect([...(await after(ask)), ...(await after(ask))]).toEqual(['send no vote', 'send no vote']);
  disk.failing = null;
  expect(await after(ask)).toEqual(['sync store: jobs jobs/midnight/ballot', 'send the vote']);
});

test('each run is synced before it starts, also one that begins during a sync', async () => {
  const disk = new WatchedDisk();
  const { after } = await openScheduler(disk);
  const steps = await after(RUN, { ...RUN, run: 'two' });
  expect(steps.filter((step) => !step.startsWith('send'))).toEqual([
    'sync store: jobs jobs/midnight/runs',
    'start',
    'sync store: jobs/midnight/runs',
    'start',
  ]);
});

test('a run whose sync fails does not start', async () => {
  const disk = new WatchedDisk();
  const { after } = await openScheduler(disk);
  disk.failing = 'store';
  expect(await after(RUN)).not.toContain('start');
});
