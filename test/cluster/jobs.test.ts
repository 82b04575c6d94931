import { join } from 'node:path';
import { expect, test } from 'vitest';
import { must } from '../../scripts/lib/kith.ts';
import type { JobResource, JobRunResource } from '../../src/api/dynos/job.ts';
import { eventually } from '../helpers/eventually.ts';
import { SOON, useCluster, WAIT_MS } from './cluster.ts';
import type { Peer } from './peer.ts';
import { Repo } from './repo.ts';

const SLOW = { timeout: 300_000 };
const JOBS = '/kith/apps/blog/jobs';
const OFTEN = '*/3 * * * * *';
/** A leap day that is a Monday: not before 2044. */
const RARELY = '0 0 29 2 +MON';
const cluster = useCluster(2, { TZ: 'Pacific/Chatham' });
const [ash, birch] = [cluster.peer('ash'), cluster.peer('birch')];

const kith = (...args: string[]): Promise<string> => ash.kith([...args, '-a', 'blog']);
const add = (...args: string[]): Promise<JobResource> =>
  ash.json(['schedule:add', ...args, '-s', 'eco', '-a', 'blog']);
const refusal = async (...args: string[]): Promise<string> =>
  (await ash.tryKith([...args, '-a', 'blog'])).stderr;

async function sees(peer: Peer, job: string, run: Partial<JobRunResource>): Promise<void> {
  await eventually(
    async () => {
      expect((await peer.call<JobResource>(`${JOBS}/${job}`)).runs).toContainEqual(
        expect.objectContaining(run),
      );
      return true;
    },
    { withinMs: WAIT_MS, everyMs: 200 },
  );
}

test('jobs in app.json run, write to the log, and follow deploys and rollbacks', SLOW, async () => {
  const repo = await Repo.create(join(cluster.dir, 'source'), {
    Procfile: 'report: echo "report of $KITH_JOB"\n',
  });
  await ash.kith(['apps:create', 'blog', '--no-remote']);
  must(await repo.push(ash, 'blog'));
  await repo.commit({ 'app.json': JSON.stringify({ cron: [{ command: 'report', schedule: OFTEN }] }) });
  expect(must(await repo.push(ash, 'blog')).stderr).toContain(`${OFTEN} (UTC): report`);
  const id = (await ash.call<JobResource[]>(JOBS))[0]?.id ?? '';
  for (const peer of cluster.peers) await sees(peer, id, { state: 'succeeded' });
  await expect.poll(() => kith('logs', '--dyno', 'scheduler'), SOON).toContain(`]: report of ${id}`);
  await expect.poll(() => kith('schedule'), SOON).toMatch(/scheduler\.\d+/);
  expect(await refusal('schedule:remove', id)).toContain('it comes from app.json');
  await kith('rollback');
  expect(await ash.call(JOBS)).toEqual([]);
});

test('Stop pauses the jobs until Start, and scaling says that it does not', SLOW, async () => {
  const { id } = await add(RARELY, 'true');
  const job = (): Promise<JobResource> => ash.call(`${JOBS}/${id}`);
  const send = (action: string): Promise<unknown> =>
    ash.call('/apps/blog/formation', {
      method: 'PATCH',
      body: JSON.stringify({ updates: [{ type: 'report', quantity: 0 }], action }),
    });
  await send('stop');
  expect(await job()).toMatchObject({
    paused: true,
    problem: expect.stringContaining('click Start'),
  });
  expect(await refusal('ps:scale', 'report=1')).toContain('kith schedule:resume -a blog');
  expect((await ash.tryKith(['doctor', '--json'])).stdout).toContain('jobs_left_paused');
  await send('start');
  expect(await job()).not.toHaveProperty('paused');
  await kith('schedule:remove', id);
});

test('a run that reaches its time limit fails', SLOW, async () => {
  const { id } = await add(RARELY, 'sleep 1000', '--timeout', '1s');
  await kith('schedule:run', id);
  await sees(birch, id, { state: 'failed', reason: 'time limit reached', manual: true });
  expect((await birch.tryKith(['doctor', '--json'])).stdout).toContain(`kith schedule:run ${id}`);
  await kith('schedule:remove', id);
});

test('a run survives a restart of its agent, and still forbids a second run', SLOW, async () => {
  const { id } = await add(RARELY, 'sleep 1000');
  const run = await ash.json<JobRunResource>(['schedule:run', id, '-a', 'blog']);
  const runner = run.peer?.name === 'ash' ? ash : birch;
  runner.agent.signalAgent('SIGKILL');
  await runner.agent.exited();
  await runner.start();
  for (const peer of cluster.peers) await sees(peer, id, { id: run.id, state: 'running' });
  expect(await refusal('schedule:run', id)).toContain('the previous run');
  await runner.kith(['ps:stop', run.dyno ?? '', '-a', 'blog']);
  for (const peer of cluster.peers) await sees(peer, id, { id: run.id, reason: 'a user stopped it' });
});

test('one of two hosts runs jobs alone, and reports the at-most-once jobs as missed', SLOW, async () => {
  const once = await add(OFTEN, 'echo rejected; exit 3', '--at-most-once');
  for (const peer of cluster.peers)
    await sees(peer, once.id, { state: 'failed', exit_status: 3, last_lines: ['rejected'] });
  birch.kill();
  await sees(ash, (await add(OFTEN, 'true')).id, { state: 'succeeded' });
  await sees(ash, once.id, {
    state: 'missed',
    reason: 'no majority: 1 of 2 hosts could vote, and 2 are needed',
  });
  expect(await ash.kith(['events', '-a', 'blog'])).toContain(`Job ${once.id} was missed: no majority`);
});
