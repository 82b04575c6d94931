// @module-tag bubblewrap
// @module-tag python
import { once } from 'node:events';
import { existsSync, globSync, readFileSync, rmSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { unpackBatch } from '../../agent/sites/logs/batch.ts';
import { Context } from '../../cli/lib/line/context.ts';
import { processWorld } from '../../cli/lib/line/world.ts';
import { eventually } from '../helpers/eventually.ts';
import { exchange, forwardAt, unusedPort } from '../helpers/forwards.ts';
import { linkSite, siteWhen } from '../helpers/sites.ts';
import { answers, deploy, writeApp } from './apps.ts';
import { useCluster, WAIT_MS } from './cluster.ts';

const cluster = useCluster(1);
const office = cluster.peer('ash');
const box = cluster.stranger('box');
const WAIT = { withinMs: WAIT_MS };
const FORBIDDEN = { status: 403 };

const till = (line: string) => [...line.split(' '), '-a', 'till'];
const atLeeds = (line: string, ...more: string[]) => office.kith([...till(line), '--site', 'leeds', ...more]);

async function apiAtLeeds(user: string, role: string) {
  const body = JSON.stringify({ user, role });
  const { token } = await office.call<{ token: string }>('/kith/tokens', { method: 'POST', body });
  const endpoint = { kind: 'http', base: office.agent.ready.api, token } as const;
  const context = new Context(processWorld(), { endpoint, app: 'till' });
  context.goToSite('leeds', 'till');
  return context.api;
}

test('files pass through the office in both directions', async () => {
  await Promise.all([box.start(), deploy(office, 'till', writeApp(join(cluster.dir, 'till')))]);
  await linkSite(office, box, 'leeds');
  await expect(atLeeds('ps')).rejects.toThrow(/find|No app/i);
  await office.kith(till('volumes:create data'));
  await office.kith(till('volumes:mount data web:/app/data'));
  await office.kith(till('sites:deploy --wait 0'));
  await siteWhen(office, 'leeds', ({ releases }) => releases[0]?.outcome === 'live');

  const sum = await atLeeds('ps:exec', 'head -c 3000000 /dev/urandom >data/sales; cksum data/sales');
  const file = join(cluster.dir, 'data.tar.zst');
  await atLeeds(`volumes:backup data --output ${file}`);
  await atLeeds('ps:exec', 'rm data/sales; echo gone');
  await atLeeds(`volumes:restore data ${file} --confirm data`);
  expect(await atLeeds('ps:exec', 'cksum data/sales')).toBe(sum);
  expect(await atLeeds('backups')).toContain('Earlier copy');
});

test("a local port leads through the office to the site's dyno", async () => {
  const local = await unusedPort();
  using _ = await forwardAt(office, `${local}:PORT -a till --site leeds`);
  expect(String(await exchange(local, 'GET / HTTP/1.0\r\n\r\n'))).toMatch(/^HTTP\S+ 200/);
  await expect.poll(() => box.kith(till('logs')), { timeout: WAIT_MS }).toContain('Forwarding to port');
});

test('a custom domain is added and removed at the site only', async () => {
  await atLeeds('domains:add till.lan');
  expect(await box.kith(till('domains'))).toContain('till.lan');
  expect(await office.kith(till('domains'))).not.toContain('till.lan');
  await atLeeds('domains:remove till.lan');
  expect(await box.kith(till('domains'))).not.toContain('till.lan');
});

test("a user has the same rights as at the office, and none on the site's other things", async () => {
  const viewer = await apiAtLeeds('eve@example.com', 'viewer');
  expect(await viewer.get('/apps/till/dynos')).toHaveLength(1);
  await expect(viewer.get('/apps/till/config-vars')).rejects.toMatchObject(FORBIDDEN);
  await box.kith(['apps:create', 'private', '--no-remote']);
  expect(await viewer.get('/apps/private')).toMatchObject({ name: 'till' });
  for (const path of ['/oauth/authorizations', '/kith/invites', '/private.git/git-upload-pack'])
    await expect(viewer.replay('post', path, {}), path).rejects.toMatchObject(FORBIDDEN);
});

test("an admin of the office manages the site's own apps", async () => {
  const there = (line: string) => office.kith([...line.split(' '), '--site', 'leeds']);
  await there('apps:create kiosk');
  await there('apps:rename stall -a kiosk');
  expect(await box.kith(['apps'])).toContain('stall');
  expect(await office.kith(['apps'])).not.toContain('stall');
  await there('apps:destroy stall --confirm stall');
  expect(await there('apps')).not.toContain('stall');
  expect(await there('members')).toMatch(/office:\S+ +admin/);
});

test('a command that has begun waits until the site is back', async () => {
  const api = await apiAtLeeds('ada@example.com', 'admin');
  await api.get('/apps/till');
  box.kill();
  await siteWhen(office, 'leeds', ({ state }) => state === 'away');
  const [app] = await Promise.all([api.get('/apps/till'), box.start()]);
  expect(app.name).toBe('till');
});

test("a tail at the site ends with the user's access at the office", async () => {
  const api = await apiAtLeeds('bob@example.com', 'viewer');
  const { logplex_url: url } = await api.post('/apps/till/log-sessions', { tail: true });
  const ended = text(await api.stream(url)).catch(() => 'cut');
  await office.kith(['members:set', 'bob@example.com', '--role', 'collaborator']);
  expect(await ended).toBe('cut');
});

test("lines from a time without contact reach the office's log drain, also after a power cut", async () => {
  let received = '';
  const drain = createServer((socket) =>
    socket.on('data', (data) => (received += String(data))).on('error', () => {}),
  );
  onTestFinished(() => void drain.close());
  await once(drain.listen(0, '127.0.0.1'), 'listening');
  await office.kith(['networks:allow', '127.0.0.1']);
  await office.kith(till(`drains:add syslog://127.0.0.1:${(drain.address() as AddressInfo).port}`));
  await eventually(() => existsSync(join(box.dir, 'site-logs')), WAIT);

  office.kill();
  await box.kith([...till('run:detached'), 'seq -f "sale %g" 3500']);
  const hasLastSale = (path: string) =>
    unpackBatch(readFileSync(path))?.some((line) => line.text === 'sale 3500');
  await eventually(() => globSync(join(box.dir, 'site-logs/*/*-*')).some(hasLastSale), WAIT);
  box.kill();
  // The rings are not synced.
  rmSync(join(box.dir, 'logs'), { recursive: true, force: true, maxRetries: 3 });
  await office.start();
  await expect(atLeeds('ps')).rejects.toThrow('is away');
  await box.start();
  await answers(box, 'till', /web/);
  await eventually(() => received.includes('site=leeds sale 3500\n'), WAIT);
  const sales = [...received.matchAll(/site=leeds sale (\d+)\n/g)].map(([, number]) => Number(number));
  expect([...new Set(sales)]).toEqual(Array.from({ length: 3_500 }, (_, at) => at + 1));
});

test("a search reads a site's log, or the office's copy while the site is away", async () => {
  const search = (word: string) => office.tryKith([...till('logs'), '--grep', word, '--site', 'leeds']);
  await box.kith([...till('run:detached'), 'seq -f "refund %g" 1']);
  await eventually(async () => (await search('refund 1')).stdout.includes(']: refund 1\n'), WAIT);
  box.kill();
  await siteWhen(office, 'leeds', ({ state }) => state === 'away');
  expect(await search('sale 3500')).toMatchObject({
    status: 0,
    stdout: expect.stringContaining(']: site=leeds sale 3500\n'),
    stderr: expect.stringContaining('only what the site had sent'),
  });
  expect(await search('never logged')).toMatchObject({ status: 2, stdout: '' });
});
