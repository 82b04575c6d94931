// @module-tag nodejs
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { must } from '../../scripts/lib/kith.ts';
import type { SteadinessResource } from '../../src/api/deploys/steadiness.ts';
import { runKith } from '../cli/run-kith.ts';
import { SOON, useCluster } from './cluster.ts';
import { Repo } from './repo.ts';

const SLOW = { timeout: 300_000 };
const cluster = useCluster(1, { KITH_STEADY_SECONDS: '3' });
const ash = cluster.peer('ash');

/** Shows its code's name and its secret. It exits if either is `bad`, and the code `lost` finds no page. */
const shop = (code: string, more = '') => ({
  Procfile: `web: sh start.sh\nrelease: true\n${more}`,
  'start.sh': `[ ${code} != bad ] && [ "$SECRET" != bad ] && exec node server.js`,
  'server.js': `require('http').createServer((_, r) => r.writeHead(${code === 'lost' ? 404 : 200}).end('${code} ' + process.env.SECRET)).listen(process.env.PORT)`,
});

async function liveShop(app: string, more = ''): Promise<Repo> {
  await ash.kith(['apps:create', app, '--no-remote', '--buildpack', 'procfile']);
  const repo = await Repo.create(join(cluster.dir, 'source', app), shop('one', more));
  must(await repo.push(ash, app));
  return repo;
}

/** @returns what the command says on stderr */
async function onTerminal(line: string): Promise<string> {
  const env = { KITH_HOST: ash.api, KITH_TOKEN: ash.token, NO_COLOR: '1' };
  const { status, stderr } = await runKith(line.split(' '), { env, isTerminal: true });
  expect({ status, stderr }).toMatchObject({ status: 0 });
  return stderr;
}

const page = async (app: string): Promise<string> => (await ash.request(app)).body;

test('a config change on a terminal returns once it is in use, and a rollback names it', SLOW, async () => {
  await liveShop('vars');
  expect(await onTerminal('config:set SECRET=new -a vars')).toContain('The change is in use');
  expect(await page('vars')).toBe('one new');
  expect(await onTerminal('rollback -a vars')).toContain('The rollback removes SECRET');
  expect(await onTerminal('config:set SECRET=bad -a vars')).toMatch(/not in use.*still serves/s);
  expect(await onTerminal('config:set SECRET=bad -a vars')).toMatch(/unchanged.*SECRET is not in use/s);
});

test(
  'a failed push says that its migration has stayed, and a var reaches the code that serves',
  SLOW,
  async () => {
    const repo = await liveShop('held');
    await repo.commit(shop('bad'));
    const { stderr } = await repo.push(ash, 'held');
    expect(stderr).toContain('any migration that it made has stayed');
    expect(stderr).not.toContain('serves now');
    expect(await onTerminal('config:set SECRET=new -a held')).toMatch(/is in use.*tries the newer code/s);
    expect(await page('held')).toBe('one new');
    expect((await ash.tryKith(['ps:wait', '-a', 'held'])).status).toBe(1);
    expect(await onTerminal('ps:scale web=0 -a held')).toMatch(
      /web will come back with.*kith rollback -a held/s,
    );
  },
);

test('a push that is interrupted once it serves still moves the branch', SLOW, async () => {
  const repo = await liveShop('quick');
  const commit = await repo.commit(shop('two'));
  const said = await repo.startPush(ash, 'quick', (line, interrupt) => {
    if (line.includes('serves now')) interrupt();
  });
  expect(said).not.toContain('is live');
  expect(await page('quick')).toBe('two undefined');
  await expect.poll(() => repo.refsAt(ash, 'quick'), SOON).toContain(commit);
  await repo.commit(shop('three'));
  must(await repo.push(ash, 'quick'));
});

test('the agent says when a restarted app is steady', SLOW, async () => {
  await liveShop('again');
  const path = '/kith/apps/again/releases/current/steadiness';
  const look = (query = '') => ash.call<SteadinessResource>(path + query);
  await ash.kith(['ps:restart', '-a', 'again']);
  expect((await look('?seconds=3600')).state).not.toBe('steady');
  await ash.kith(['ps:wait', '-a', 'again']);
  expect(await look()).toMatchObject({ state: 'steady', wanted: 1, ready: 1, is_settled: true });
  expect(await look('?seconds=3600')).toMatchObject({ state: 'up' });
  await expect(look('?seconds=soon')).rejects.toThrow('422');
});

test('ps:wait accepts a worker that ends with status 0, as the old one did', SLOW, async () => {
  await liveShop('rounds', 'worker: sleep 1\n');
  await ash.kith(['ps:scale', 'worker=1', '-a', 'rounds']);
  await ash.kith(['ps:wait', '-a', 'rounds']);
  await ash.kith(['config:set', 'SECRET=new', '-a', 'rounds']);
  await ash.kith(['ps:wait', '--strict', '-a', 'rounds']);
  expect(await page('rounds')).toBe('one new');
});

test('a live release that looks broken is told of, and fails no command', SLOW, async () => {
  const repo = await liveShop('lost');
  await repo.commit(shop('lost'));
  const warning = /is live, but may be broken.*404.*kith rollback v3 -a lost/s;
  expect(must(await repo.push(ash, 'lost')).stderr).toMatch(warning);
  for (const command of ['ps', 'releases', 'ps:wait'])
    expect(await onTerminal(`${command} -a lost`)).toMatch(warning);
});

test(
  'a config change says what happens to a sleeping app, a canary, and an app without dynos',
  SLOW,
  async () => {
    await liveShop('few');
    await ash.kith(['ps:autosleep', '0.05', '-a', 'few']);
    await expect.poll(() => ash.dynos('few'), SOON).toMatchObject([{ state: 'idle' }]);
    expect(await onTerminal('config:set SECRET=woken -a few')).toContain('The change is in use');
    expect(await page('few')).toBe('one woken');
    await ash.kith(['ps:autosleep', '--off', '-a', 'few']);
    await ash.kith(['ps:canary', 'next=50%', '-a', 'few']);
    expect(await onTerminal('config:set SECRET=new -a few')).toContain('Only the canary');
    await ash.kith(['ps:wait', '-a', 'few']);
    await ash.kith(['ps:canary', '--abort', '-a', 'few']);
    await ash.kith(['ps:scale', 'web=0', '-a', 'few']);
    expect(await onTerminal('config:set SECRET=newer -a few')).toContain('No dynos are scaled up');
  },
);
