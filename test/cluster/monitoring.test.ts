// @module-tag python
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { createClusterCa, issueLeaf } from '../../agent/api/ca.ts';
import type { ChannelResource, ChannelTestResource } from '../../src/api/monitoring/channel.ts';
import type { AppMetricsResource, AppPagesResource } from '../../src/api/monitoring/metrics.ts';
import { PublishedApi } from '../api/published-api.ts';
import { certificateFor } from '../helpers/certificates.ts';
import { eventually } from '../helpers/eventually.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { startMailServer, startMonitor, startWebhook } from '../monitoring/notifications/receivers.ts';
import { deploy, formationMet, writeApp } from './apps.ts';
import { SOON, useCluster, WAIT_MS } from './cluster.ts';

const LONG = { timeout: 240_000 };
const WAIT = { withinMs: WAIT_MS };
const files = await tempDir();
const { ca, ...tls } = await certificateFor();
const stranger = await issueLeaf(await createClusterCa(), []);
writeFileSync(join(files.path, 'ca.pem'), ca);
const cluster = useCluster(2, { NODE_EXTRA_CA_CERTS: join(files.path, 'ca.pem') });
const ash = cluster.peer('ash');
const birch = cluster.peer('birch');
afterAll(() => files[Symbol.asyncDispose]());

async function get(path: string, token = birch.token): Promise<string> {
  return (await fetch(birch.api + path, { headers: { authorization: `Bearer ${token}` } })).text();
}

async function history(): Promise<AppMetricsResource> {
  return JSON.parse(await get('/kith/apps/blog/metrics')) as AppMetricsResource;
}

/** Adds, tests and removes a channel. */
async function tryChannel(url: string): Promise<string> {
  const { name } = await ash.json<ChannelResource>(['notify:add', url]);
  const { status, stdout } = await ash.tryKith(['notify:test', '--json']);
  await ash.json(['notify:remove', name]);
  const [result] = JSON.parse(stdout) as ChannelTestResource[];
  expect(status).toBe(result?.error === null ? 0 : 1);
  return result?.error ?? 'delivered';
}

test(
  'counts each request once, and serves every metric of the Grafana file from any peer',
  LONG,
  async () => {
    await deploy(ash, 'blog', writeApp(join(cluster.dir, 'blog')));
    for (const peer of cluster.peers) await formationMet(peer, 'blog', 1);
    for (const peer of [ash, ash, ash, birch]) await peer.request('blog');
    const token = (await birch.kith(['authorizations:create', '--scope', 'read', '--short'])).trim();
    const text = await eventually(async () => {
      const scraped = await get('/metrics', token);
      // A scrape leaves out a router that answers late.
      expect(scraped).toContain('kith_router_requests_total{app="blog",peer="ash",status="2xx"} 3\n');
      expect(scraped).toContain('_seconds_bucket{app="blog",peer="birch",le="+Inf"} 1\n');
      return !/host_reporting.* 0/.test(scraped) && scraped.includes('app_memory') ? scraped : undefined;
    }, WAIT);
    const plotted = readFileSync(join(import.meta.dirname, '../../docs/grafana.json'), 'utf8').match(
      /kith_\w+/g,
    );
    expect(plotted?.filter((name) => !name.includes('temperature') && !text.includes(`${name}{`))).toEqual(
      [],
    );
  },
);

test('shows a collaborator neither hosts nor the apps of others', LONG, async () => {
  const { token } = await birch.json<{ token: string }>([
    'tokens:create',
    'guest@example.com',
    '--role',
    'collaborator',
  ]);
  expect(await get('/metrics', token)).toBe('');
  expect(JSON.parse(await get('/kith/metrics', token))).toMatchObject({ hosts: [], apps: [] });
  expect(await get('/kith/metrics?range=1y', token)).toContain('24h');
});

test.each([
  ['STARTTLS', 'smtp://me:p%23ss@HOST', {}, 'delivered'],
  ['TLS', 'smtps://me:p%23ss@HOST', { secure: true }, 'delivered'],
  ['a wrong password', 'smtp://me:other@HOST', {}, 'Wrong password'],
  ['a server without TLS', 'smtp://me:p%23ss@HOST', { disabledCommands: ['STARTTLS'] }, 'STARTTLS'],
  [
    'an untrusted server',
    'smtp://me:p%23ss@HOST',
    { cert: stranger.certPem, key: stranger.keyPem },
    'certificate',
  ],
])('reports the outcome of an e-mail with %s', LONG, async (_, url, options, outcome) => {
  using server = await startMailServer({ ...tls, ...options });
  expect(await tryChannel(`${url.replace('HOST', server.host)}?to=me+kith@example.com`)).toContain(outcome);
  expect(server.received).toEqual(
    outcome === 'delivered' ? [expect.stringContaining('To: me+kith@example.com')] : [],
  );
});

test('names a refused recipient, and repeats the mail only for one that is deferred', LONG, async () => {
  const asked: string[] = [];
  using server = await startMailServer({
    authOptional: true,
    onRcptTo: ({ address }, _, done) => {
      const isDeferred = address.startsWith('cy@') && !asked.includes(address);
      asked.push(address);
      if (address.startsWith('boo@')) return done(new Error('No such user'));
      return done(isDeferred ? Object.assign(new Error('Later'), { responseCode: 451 }) : null);
    },
  });
  const url = (to: string) => `smtp://${server.host}?to=${to}&tls=off`;
  const refusal = 'refused boo@example.com (550 No such user)';
  expect(await tryChannel(url('ann@example.com,boo@example.com,cy@example.com'))).toContain(`${refusal}. It`);
  expect(asked.map((each) => each.split('@')[0])).toEqual(['ann', 'boo', 'cy', 'cy']);
  expect(server.received).toHaveLength(2);
  expect(await tryChannel(url('boo@example.com'))).toContain(refusal);
});

test('a webhook that answers 200 and says that it failed has not got the message', LONG, async () => {
  using hook = await startWebhook();
  expect(await tryChannel(`http://${hook.host}/archived`)).toContain('failed: {"ok":false}');
});

test('publishes to ntfy, and tries a failing webhook from each peer', LONG, async () => {
  using hook = await startWebhook();
  await tryChannel(`ntfy+http://:tk_1@${hook.host}/home`);
  expect(await tryChannel(`http://${hook.host}/broken`)).toContain('status 500');
  expect(hook.received.slice(0, 2)).toMatchObject([
    { path: '/', headers: { authorization: `Basic ${btoa(':tk_1')}` }, body: { topic: 'home' } },
    { body: { peer: 'ash' } },
  ]);
  await ash.kith(['notify:add', `http://${hook.host}/broken`]);
  const { name } = await eventually(async () => (await birch.json<ChannelResource[]>(['notify']))[0], WAIT);
  // After a slow first attempt, the command tries no other peer.
  await eventually(async () => {
    await ash.tryKith(['notify:test']);
    return hook.received.at(-1)?.body['peer'] === 'birch';
  }, WAIT);
  await ash.kith(['notify:remove', name]);
});

test('repeats a heartbeat, hides its URL, and shows on each host that another one fails', LONG, async () => {
  using monitor = await startMonitor();
  expect(await tryChannel(`heartbeat+http://${monitor.host}/api/push/unknown`)).toContain('status 404');
  const add = (path: string) =>
    ash.json<ChannelResource>(['notify:add', '--heartbeat', `http://${monitor.host}${path}`]);
  const [good, bad] = [await add('/secret?status=up&ping='), await add('/unknown')];
  const failing = async () => (await get('/kith/doctor')).match(/The heartbeat \S+/g);
  await expect
    .poll(failing, { timeout: 180_000, interval: 3_000 })
    .toEqual([expect.stringContaining(bad.name)]);
  expect(monitor.received.filter((each) => each === 'GET /secret?status=up&ping=').length).toBeGreaterThan(1);
  for (const peer of cluster.peers)
    await eventually(async () => {
      const all = await peer.json<ChannelResource[]>(['notify']);
      expect(JSON.stringify(all)).not.toContain('secret');
      expect(Object.fromEntries(all.map(({ name, last_message: last }) => [name, last?.error]))).toEqual({
        [good.name]: null,
        [bad.name]: expect.stringContaining('not found'),
      });
      return true;
    }, WAIT);
  for (const { name } of [good, bad]) await ash.kith(['notify:remove', name]);
  await expect.poll(failing, SOON).toBeNull();
});

test('applies the address rules to channels', LONG, async () => {
  using hook = await startWebhook();
  using mail = await startMailServer(tls);
  const urls = [`http://${hook.host}/`, `smtp://${mail.host}?to=me@example.com`];
  for (const url of urls) await ash.kith(['notify:add', url]);
  await ash.kith(['networks:refuse', '127.0.0.1']);
  await eventually(async () => (await get('/kith/networks')) === '[]', WAIT);
  expect((await ash.tryKith(['notify:test'])).stdout.match(/networks:allow/g)).toHaveLength(2);
  expect((await ash.tryKith(['notify:add', `http://${hook.host}/b`])).stderr).toContain('networks:allow');
  for (const { name } of await ash.json<ChannelResource[]>(['notify']))
    await ash.kith(['notify:remove', name]);
  await ash.kith(['networks:allow', '127.0.0.1']);
});

test('reports a failed build once, and none from before the channel', LONG, async () => {
  using hook = await startWebhook();
  const source = join(cluster.dir, 'broken');
  mkdirSync(source);
  writeFileSync(join(source, 'notes.txt'), 'no Procfile');
  await ash.tryKith(['builds:create', '--source', source, '-a', 'blog']);
  await ash.kith(['notify:add', `http://${hook.host}/secret`]);
  await ash.tryKith(['builds:create', '--source', source, '-a', 'blog']);
  await eventually(async () => (await get('/kith/notifications')).includes('A build of'), WAIT);
  expect(hook.received).toMatchObject([{ path: '/secret', body: { event: 'build.failed', problem: true } }]);
  expect(await get('/kith/notifications')).not.toContain('secret');
});

test('reports a failed job', LONG, async () => {
  using hook = await startWebhook();
  await ash.kith(['notify:add', `http://${hook.host}/jobs`]);
  const { id } = await ash.json<{ id: string }>(['schedule:add', '0 0 29 2 +MON', 'exit 3', '-a', 'blog']);
  await ash.tryKith(['schedule:run', id, '-a', 'blog']);
  await eventually(() => hook.received.length > 0, WAIT);
  expect(hook.received).toMatchObject([
    {
      body: {
        event: 'job.failed',
        title: 'Job "exit 3" of "blog" failed',
        text: expect.stringContaining('status 3'),
      },
    },
  ]);
});

test('lists the failed job as an incident, on one line and with the command for its log', LONG, async () => {
  const listed = () => birch.tryKith(['events', '-a', 'blog', '--type', 'incident', '--since', '1h']);
  await expect.poll(async () => (await listed()).stdout, SOON).toMatch(/^.*blog: Job .*status 3.*\n$/);
  const [, command = ''] = /`kith (logs .*)`/.exec((await listed()).stderr) ?? [];
  expect(await birch.kith(command.split(' '))).toContain('status 3');
  expect(await birch.json(['events', '--until', '1d'])).toEqual([]);
});

test('the doctor on each peer names a log drain that is refused, without its secrets', LONG, async () => {
  using hook = await startWebhook();
  const url = `http://me:hunter2@${hook.host}/refusing`;
  const { token } = await ash.json<{ token: string }>(['drains:add', url, '-a', 'blog']);
  await ash.request('blog');
  for (const peer of cluster.peers) {
    const doctor = async (): Promise<string> => (await peer.tryKith(['doctor'])).stdout;
    await expect
      .poll(doctor, SOON)
      .toMatch(/log of "blog" to a log drain: [\d.]+ answered with status 401\n/);
  }
  await ash.kith(['drains:remove', token, '-a', 'blog']);
  await expect.poll(() => get('/kith/doctor'), SOON).not.toContain('drain_failing');
});

test('answers as /openapi.json describes, for the cluster and for an app that runs', LONG, async () => {
  const published = new PublishedApi(await birch.call('/openapi.json'));
  const paths = published.readablePaths().filter((path) => !path.replace('{app}', '').includes('{'));
  const faults: string[] = [];
  let successes = 0;
  for (const path of paths) {
    const headers = { authorization: `Bearer ${birch.token}`, connection: 'close' };
    const response = await fetch(birch.api + path.replace('{app}', 'blog'), { headers });
    faults.push(...published.faultsOf('GET', path, response.status, await response.json()));
    if (response.ok) successes += 1;
  }
  expect(faults).toEqual([]);
  expect(successes).toBeGreaterThan(60);
});

test(
  'sends one message about a page that a change has broken, and one at the end',
  { timeout: 600_000 },
  async () => {
    using hook = await startWebhook();
    const source = writeApp(join(cluster.dir, 'shop'));
    const server = join(source, 'server.py');
    const broken =
      "def do_GET(self):\n        if 'CURRENCY' in os.environ and '/orders/' in self.path: return self.send_error(500)";
    writeFileSync(server, readFileSync(server, 'utf8').replace('def do_GET(self):', broken));
    await deploy(ash, 'shop', source);
    for (const peer of cluster.peers) await formationMet(peer, 'shop', 1);
    await ash.kith(['notify:add', `http://${hook.host}/shop`]);
    let sent = 0;
    using _ = setInterval(() => {
      const path = (sent += 1) % 13 === 0 ? `/orders/Secret${sent}?token=Secret` : '/';
      void (sent % 2 === 0 ? ash : birch).request('shop', path).catch(() => {});
    }, 200);
    const pages = () => ash.call<AppPagesResource>('/kith/apps/shop/metrics/pages');
    await eventually(
      async () => (await pages()).slowest.some(({ page, requests }) => page === '/orders/*' && requests > 6),
      WAIT,
    );
    await ash.kith(['config:set', 'CURRENCY=Euro', '-a', 'shop']);
    const messages = () =>
      hook.received.map(({ body }) => body).filter(({ event }) => String(event).startsWith('app.'));
    const events = () => ash.kith(['events', '-a', 'shop', '--type', 'incident']);
    await expect
      .poll(events, { timeout: 180_000, interval: 3_000 })
      .toMatch(/for \/orders\/\* failed.*CURRENCY.* by /);
    for (const peer of cluster.peers) {
      await peer.stop();
      await peer.start();
    }
    await eventually(() => messages().length > 0, { withinMs: 240_000 });
    const [failing] = (await pages()).failing;
    expect(await birch.kith(['logs', '-a', 'shop', '--grep', failing?.log_search ?? ''])).toContain(
      'status=500',
    );
    await ash.kith(['config:unset', 'CURRENCY', '-a', 'shop']);
    await eventually(() => messages().length > 1, { withinMs: 240_000 });
    expect(messages()).toMatchObject([
      {
        event: 'app.errors',
        title: 'Page /orders/* of "shop" fails',
        text: expect.stringContaining('Set CURRENCY'),
      },
      { event: 'app.ok' },
    ]);
    expect(JSON.stringify(messages()) + (await events())).not.toContain('Secret');
  },
);

test('keeps the requests of the last seconds before an agent stops', LONG, async () => {
  const counted = async (): Promise<number> => {
    const { totals, missing } = await history();
    return missing.length === 0 ? (totals?.requests ?? 0) : -1;
  };
  const earlier = await counted();
  for (let sent = 0; sent < 50; sent += 1) await birch.request('blog');
  await birch.stop();
  await birch.start();
  await expect.poll(counted, SOON).toBeGreaterThanOrEqual(earlier + 50);
});

test('keeps the history across a restart, and names a missing peer', LONG, async () => {
  const hasRequests = async (): Promise<boolean> => (await history()).p95_ms.some((ms) => ms !== null);
  await expect.poll(() => ash.kith(['top']), SOON).toMatch(/birch .*% of[^]*blog .* MiB/);
  ash.kill();
  await eventually(hasRequests, WAIT);
  await birch.stop();
  await birch.start();
  await eventually(hasRequests, WAIT);
  expect((await history()).missing).toEqual(['ash']);
});
