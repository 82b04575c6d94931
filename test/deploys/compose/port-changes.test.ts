import { afterEach, beforeEach, expect, test } from 'vitest';
import type { RunReport } from '../../../cli/lib/deploys/compose/report.ts';
import { PlatformError } from '../../../src/errors.ts';
import { FORMAT } from '../../../src/ledger/format.ts';
import { tokenFor } from '../../api/callers.ts';
import { startApi, type Harness } from '../../api/harness.ts';
import { runKith, type Ran } from '../../cli/run-kith.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { writeFiles } from './folder.ts';

let api: Harness;

beforeEach(async () => {
  api = await startApi();
  api.localPeer.announce({ runtime: 'docker', format: FORMAT });
});
afterEach(() => api[Symbol.asyncDispose]());

/** The API has no registry, so a run ends at the deploy, which follows the ports. */
async function up(ports: string, flags = '-p shop --allow ports', more = ''): Promise<Ran> {
  await using dir = await tempDir();
  writeFiles(dir.path, {
    'compose.yaml': `services: { git: { image: 127.0.0.1:1/none, ports: [${ports}], ${more} } }`,
  });
  const env = { KITH_HOST: api.url, KITH_TOKEN: tokenFor(api, 'ann@example.com', { role: 'admin' }) };
  return await runKith(['compose:up', ...flags.split(' ')], { env, cwd: dir.path });
}

async function stepsFor(ports: string): Promise<readonly string[]> {
  const { services } = JSON.parse((await up(ports, '-p shop --dry-run --json')).stdout) as RunReport;
  return services.flatMap(({ changes }) => changes).filter((step) => /publish|routing|config/.test(step));
}

const read = async (path: string): Promise<unknown> =>
  (await api.call('GET', `/kith/apps/shop-git/${path}`)).body;

test('publishes and unpublishes the ports of the file, and leaves others alone', async () => {
  await up('222:22, 53:53/udp');
  expect(await stepsFor('222:22, 53:53/udp')).toEqual([]);
  await api.call('POST', '/kith/apps/shop-git/published-ports', { type: 'worker', port: 999 });
  await up('222:22, 80:80', '-p shop');
  expect(await read('published-ports')).toMatchObject([
    { port: 222, inside: 22, type: 'web' },
    { port: 999 },
  ]);
  expect((await up('222:22', '-p other --allow ports')).stderr).toContain('Cannot publish port 222/tcp');
  expect((await api.call('GET', '/apps/other-git')).status).toBe(404);
  await api.call('DELETE', '/kith/apps/shop-git/published-ports/tcp/222');
  await up('222:22, 80:80', '-p shop');
  expect(await read('published-ports')).toMatchObject([{ port: 999 }]);
});

test("follows a port's reach, and keeps the rules that the user has changed", async () => {
  await up('127.0.0.1:80:80');
  expect(await read('routing')).toHaveProperty('rules', {
    allow: '127.0.0.0/8,::1',
    timeout: 'none',
    idle: '1d',
  });
  expect(await stepsFor('80:80')).toContain('routing: remove allow');
  await api.call('PATCH', '/kith/apps/shop-git/routing', { rules: { allow: 'home', timeout: null } });
  expect(await stepsFor('127.0.0.1:80:80')).toEqual([]);
  await up('80:80');
  expect(await read('routing')).toHaveProperty('rules', { allow: 'home', idle: '1d' });
});

test('takes back what an interrupted run has opened', async () => {
  const { localPeer } = api;
  await up('127.0.0.1:80:80');
  let isCut = false;
  localPeer.command = async (command, by) => {
    if (isCut) throw new PlatformError('invalid_params', 'Interrupted');
    isCut = command.type === 'container.update';
    return localPeer.write(command, by);
  };
  const cut = await up('80:80, 222:22], cap_add: [SYS_ADMIN', '-p shop --allow all');
  expect(cut.stderr).toContain('Interrupted');
  localPeer.command = async (command, by) => localPeer.write(command, by);
  await up('127.0.0.1:80:80');
  expect.soft(await read('published-ports')).toEqual([]);
  expect.soft(await read('containers/web')).not.toHaveProperty('privileges.0');
  expect.soft(await read('routing')).toHaveProperty('rules.allow');
  expect(await stepsFor('127.0.0.1:80:80')).toEqual([]);
});

test('limits the time to open the port only while the file asks for that', async () => {
  for (const limit of ['', 'x-kith: { boot_timeout: 600 }', '']) {
    await up('80:80', '-p shop', limit);
    expect(await read('containers/web')).toMatchObject({ boot_timeout: 600, boot_fallback: limit === '' });
    expect((await up('80:80', '-p shop --dry-run --json', limit)).stdout).not.toContain('boot_timeout');
  }
});

test("a port admits its bound networks, and keeps an admin's choice until the file changes", async () => {
  const bound = '192.168.1.7:222:22, 10.8.0.1:222:22';
  await up('222:22');
  expect(await read('published-ports')).toMatchObject([{ allow: 'app' }]);
  await up(bound);
  const allow = '192.168.1.0/24,127.0.0.0/8,::1,10.8.0.0/24,dynos';
  expect(await read('published-ports')).toMatchObject([{ allow }]);
  const again = { type: 'worker', port: 222, inside: 22 };
  const post = (more: object) =>
    api.call('POST', '/kith/apps/shop-git/published-ports', { ...again, ...more });
  expect(await post({})).toMatchObject({ body: { allow } });
  expect(await post({ allow: 'everyone,home' })).toMatchObject({ status: 422 });
  await post({ allow: 'home' });
  expect(await stepsFor(bound)).toEqual([]);
  await up('222:22', '-p shop', 'x-kith: { allow: { 222: everyone } }');
  expect(await read('published-ports')).toMatchObject([{ admits: { allow: [] }, allow: 'everyone' }]);
  await up('222:22');
  expect(await read('published-ports')).toMatchObject([{ allow: 'app' }]);
});
