// @module-tag busybox
// @module-tag python
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { WITHOUT_DOCKER } from '../../scripts/lib/agent-process.ts';
import { answers, LOGIN_APP } from './apps.ts';
import { SOON, useCluster } from './cluster.ts';
import { Repo } from './repo.ts';

const APP = 'blog';
const SLOW = { timeout: 300_000 };
// `kith export` would otherwise pack the stack that the host's Docker has.
const cluster = useCluster(1, WITHOUT_DOCKER);
const ash = cluster.peer('ash');
const kith = (command: string, ...args: readonly string[]): Promise<string> =>
  ash.kith([command, '-a', APP, ...args]);
const upDynos = async () => (await ash.dynos(APP)).filter(({ state }) => state === 'up').map(({ id }) => id);
const CHECK = { type: 'liveness', path: '/health', content: 'fine', wait: 1, attempts: 1, timeout: 60 };

test('a release that never passes says why, and the old dyno keeps serving', SLOW, async () => {
  const repo = await Repo.create(join(cluster.dir, APP), {
    Procfile: 'web: busybox httpd -f -p 127.0.0.1:$PORT\n',
    'app.json': JSON.stringify({ healthchecks: { web: [CHECK] } }),
    health: 'fine',
  });
  await ash.kith(['apps:create', APP, '--no-remote']);
  expect((await repo.push(ash, APP)).stderr).toContain('up.');
  const old = await upDynos();
  await repo.commit({ health: 'no database' });
  expect((await repo.push(ash, APP)).stderr).toContain(
    'web.1 never passed its health check (GET /health lacks the expected content: no database)',
  );
  expect(await upDynos()).toEqual(old);
  await answers(ash, APP, /^fine/, '/health');
});

test('after an agent restart, only the dyno that had passed is up', SLOW, async () => {
  const old = await upDynos();
  await kith('checks:set', 'web', '--command', 'echo $DYNO waits >&2; exit 3', '--start-period', '1h');
  const why = 'the command exited with status 3: web.1 waits';
  await expect.poll(() => kith('ps'), SOON).toContain(why);
  expect((await ash.tryKith(['doctor'])).stdout).toContain(why);
  ash.agent.signalAgent('SIGKILL');
  await ash.agent.exited();
  await ash.start();
  expect(await upDynos()).toEqual(old);
});

test('a running dyno restarts when its check hangs', SLOW, async () => {
  const limits = ['--interval', '1', '--timeout', '1', '--retries', '1'];
  await kith('checks:set', 'web', ...limits, '--command', 'mkdir once || sleep 999');
  await expect
    .poll(() => kith('logs'), SOON)
    .toMatch(/failed its health check \(the command timed out[^]*SIGTERM[^]*Starting process/);
});

const login = (...words: readonly string[]) => ash.tryKith([...words, '-a', 'login']);
const outcome = async () => JSON.parse((await login('releases:info', '--json')).stdout).outcome;

test('without a check or a visitor, commands warn of a release that answers with errors', SLOW, async () => {
  const repo = await Repo.create(join(cluster.dir, 'login'), LOGIN_APP);
  await ash.kith(['apps:create', 'login', '--no-remote']);
  expect((await repo.push(ash, 'login')).stderr).toContain('is live');
  const { stdout: log } = await login('logs');
  expect(log.match(/(?<=kith-release-check asks for ).*/g)).toEqual(['/', '/login']);
  // A host on loopback does not announce login.local.
  expect(log).toContain('Host: login.localhost');
  expect(log).not.toContain('[router]');

  await repo.commit({ Procfile: 'web: env STATUS=500 python3 -u web.py\n' });
  expect(await repo.push(ash, 'login')).toMatchObject({
    status: 1,
    stderr: expect.stringMatching(/500[^]*v3 still serves/),
  });
  await login('rollback', 'v3');
  await expect.poll(outcome, SOON).toMatchObject({ state: 'live' });
});

test("without check-releases, visitors' answers fail a live release", SLOW, async () => {
  await ash.kith(['cluster:set', 'check-releases=off']);
  const visit = () => Promise.all(['/a', '/b'].map((path) => ash.request('login', path)));
  await visit();
  await login('config:set', 'STATUS=500');
  await expect.poll(outcome, SOON).toMatchObject({ state: 'live' });
  await expect.poll(() => visit().then(outcome), SOON).toMatchObject({ cause: 'visitor_errors' });
});

test('commands say which release serves, and which config changes are not in use yet', SLOW, async () => {
  const shop = (line: string) => ash.tryKith([...line.split(' '), '-a', 'shop']);
  const notes = async (line: string) => (await shop(line)).stderr;
  const repo = await Repo.create(join(cluster.dir, 'shop'), {
    Procfile: 'web: [ $KEY != bad ] && busybox httpd -f -p 127.0.0.1:$PORT\nrelease: [ -z "$STOP" ]\n',
  });
  await ash.kith(['apps:create', 'shop', '--no-remote']);
  await shop('config:set KEY=old GONE=1 SAME=1');
  await repo.push(ash, 'shop');
  const body = JSON.stringify({ KEY: 'bad', GONE: null });
  await ash.call('/apps/shop/config-vars', { method: 'PATCH', body });
  const story = /v5 failed: [^]*v4 still serves[^]*releases:retry v5 --force -a shop/;
  for (const line of ['ps', 'releases', 'releases:info', 'config:set KEY=bad'])
    await expect.poll(() => notes(line), SOON).toMatch(story);
  expect((await shop('releases -n 1')).stdout).toMatch(/Current: v4[^]*held back/);
  expect(await notes('config')).toMatch(/value of KEY is not in use yet[^]*the removed GONE/);
  expect(await shop('config:get KEY')).toMatchObject({
    stdout: 'bad\n',
    stderr: expect.stringContaining('KEY'),
  });
  expect(await notes('config:get SAME')).toBe('');
  expect(await shop('run printenv KEY')).toMatchObject({
    stdout: 'old\n',
    stderr: expect.stringContaining('of v4, because v5 failed'),
  });
  expect(await notes(`export -o ${join(cluster.dir, 'shop-export')}`)).toContain('v5 failed');
  expect((await shop('events')).stdout).toContain('v4 still serves');
  await expect.poll(async () => (await shop('logs')).stdout, SOON).toMatch(/web\.201.*crashed/);
  const { stdout: findings } = await ash.tryKith(['doctor', '--json']);
  expect(findings).toContain('v4 still serves');
  expect(findings + (await ash.kith(['peers', '--json']))).not.toContain('web.201');

  expect(await notes('config:set KEY=new')).toContain('not in use yet: v6');
  await expect.poll(async () => (await shop('releases:info')).stdout, SOON).toMatch(/Outcome: +live/);
  expect(await notes('config')).toBe('');
  await shop('config:set STOP=1');
  await expect.poll(() => notes('ps'), SOON).toMatch(/release command failed[^]*v6 still serves/);
  expect(await notes('config')).toContain('STOP is not in use yet');
});
