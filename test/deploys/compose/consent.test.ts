import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { runCli } from '../../../cli/lib/line/run-cli.ts';
import type { ContainerResource } from '../../../src/api/dynos/container.ts';
import { FORMAT } from '../../../src/ledger/format.ts';
import { tokenFor } from '../../api/callers.ts';
import { startApi, type Harness } from '../../api/harness.ts';
import { fakeWorld } from '../../cli/run-kith.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { writeFiles } from './folder.ts';

const WORKER = '/kith/apps/shop-vpn/containers/worker';
const NET = 'cap_add: [NET_ADMIN]';
const MORE = `${NET}, privileged: true`;

let api: Harness;
let dir: Awaited<ReturnType<typeof tempDir>>;

beforeEach(async () => {
  [api, dir] = await Promise.all([startApi(), tempDir()]);
  runAgentOf(FORMAT);
});
afterEach(async () => {
  await api[Symbol.asyncDispose]();
  await dir[Symbol.asyncDispose]();
});

function runAgentOf(format: number): void {
  api.localPeer.statuses.length = 0;
  api.localPeer.announce({ runtime: 'docker', format });
}

type Run = {
  readonly answer?: string;
  readonly flags?: readonly string[];
  readonly role?: 'admin' | 'member';
};

/** Has a terminal if there is an answer. The run ends at the pull, which follows all settings. */
async function up(keys: string, { answer, flags = [], role = 'admin' }: Run = {}) {
  const cwd = join(dir.path, 'shop');
  writeFiles(cwd, { 'compose.yaml': `services: { vpn: { image: "127.0.0.1:1/vpn", ${keys} } }` });
  const env = {
    KITH_HOST: api.url,
    KITH_TOKEN: tokenFor(api, `${role}@example.com`, { role }),
    NO_COLOR: '1',
  };
  const world = fakeWorld({ env, cwd, stdin: `${answer}\n` });
  for (const stream of [world.stdin, world.stderr]) Object.assign(stream, { isTTY: answer !== undefined });
  await runCli(['compose:up', ...flags], world);
  const said = world.text('stderr');
  const { privileges = [] } = (await api.call('GET', WORKER)).body as ContainerResource;
  return { said, asked: said.includes('[y/N]'), has: privileges.map(({ kind }) => kind) };
}

test('asks once, and again only for more', async () => {
  const first = await up(NET, { answer: 'y' });
  expect(first).toMatchObject({ asked: true, has: ['capability'] });
  expect(first.said).toMatch(/NET_RAW.*MKNOD/s);
  expect(await up(NET, { answer: 'n' })).toMatchObject({ asked: false, has: ['capability'] });
  const more = await up(MORE, { answer: '' });
  expect(more).toMatchObject({ asked: true, has: ['capability'] });
  expect(more.said).toMatch(/vpn wants to\n +- run privileged.*equals root/);
  expect(more.said).not.toContain('NET_ADMIN');
  expect(await up(MORE, { answer: 'y' })).toMatchObject({ asked: false, has: ['capability'] });
  expect((await up(MORE, { flags: ['--allow', 'ports,privileges'] })).has).toHaveLength(2);
});

test.each(['\u0003', '\u0004'])('the key %j cancels the run', async (answer) => {
  expect((await up(NET, { answer })).said).toMatch(/Cancelled\n$/);
  expect((await api.call('GET', '/apps')).body).toEqual([]);
});

test.each<Run>([
  {},
  { answer: 'y', flags: ['--allow', 'ports'] },
  { answer: 'y', flags: ['--json'] },
  { answer: 'y', flags: ['--dry-run'] },
  { answer: 'y', role: 'member' },
])('neither asks nor grants with %j', async (run) => {
  expect(await up(NET, run)).toMatchObject({ asked: false, has: [] });
});

test('changes nothing if --allow cannot be granted', async () => {
  expect((await up(NET, { flags: ['--allow=all'], role: 'member' })).said).toContain('Only an admin');
  expect((await up(NET, { flags: ['--allow=root'] })).said).toContain('Unknown kind');
  expect((await api.call('GET', '/apps')).body).toEqual([]);
});

test('revokes what leaves the file, keeps other privileges, and never restores a revoked one', async () => {
  await up(MORE, { answer: 'yes' });
  expect((await up(NET)).has).toEqual(['capability']);
  await api.call('PATCH', WORKER, { privileges: [{ kind: 'gpus', which: 'all' }] });
  expect((await up(NET)).has).toEqual(['gpus']);
});

test('an older project stays the same until --allow', async () => {
  runAgentOf(9);
  const keys = `${NET}, cap_drop: [ALL]`;
  await up(keys);
  const before = api.localPeer
    .view()
    .apps.values()
    .toArray()
    .map(({ current }) => current);
  runAgentOf(FORMAT);
  expect(await up(keys, { answer: 'y' })).toMatchObject({ asked: false, has: [] });
  expect(
    api.localPeer
      .view()
      .apps.values()
      .toArray()
      .map(({ current }) => current),
  ).toEqual(before);
  await up(keys, { flags: ['--allow=all'] });
  expect((await up(keys)).has).toEqual(['capability']);
});

test("the host's network equals root with NET_ADMIN, and stays revoked", async () => {
  const keys = `${NET}, network_mode: host`;
  await up(NET, { answer: 'y' });
  expect((await up(keys, { answer: 'y' })).said).toMatch(/host's network.*equals root/);
  expect((await up(keys)).has).toContain('host_network');
  await api.call('PATCH', WORKER, { privileges: [] });
  expect((await up(keys)).has).toEqual([]);
});

const extraHosts = async () => ((await api.call('GET', WORKER)).body as ContainerResource).extra_hosts;

test('extra_hosts needs consent only to open the host', async () => {
  const plain = await up('extra_hosts: { nas: [192.0.2.5, "[fd00::5]"], odd: "a b" }', { answer: 'n' });
  expect(plain.asked).toBe(false);
  expect(await extraHosts()).toEqual(['nas:192.0.2.5', 'nas:fd00::5']);
  const keys = 'extra_hosts: ["pc=172.17.0.1"]';
  expect(await up(keys, { answer: 'n' })).toMatchObject({ asked: true, has: [] });
  expect(await extraHosts()).toEqual(['pc:host-gateway']);
  expect((await up(keys, { flags: ['--allow=network'] })).has).toEqual(['host_ports']);
  expect((await up('')).has).toEqual([]);
  expect(await extraHosts()).toBeNull();
});

test('host.docker.internal in a variable asks to open the host', async () => {
  const keys = 'environment: { OLLAMA: "http://host.docker.internal:11434" }';
  expect(await up(keys, { answer: 'y' })).toMatchObject({ asked: true, has: ['host_ports'] });
});

test('with an older agent, a project starts without its extra_hosts', async () => {
  runAgentOf(12);
  const { has } = await up(`${NET}, extra_hosts: ["pc:host-gateway"]`, { flags: ['--allow=all'] });
  expect([has, await extraHosts()]).toEqual([['capability'], null]);
});

const OWN_DATA = `${NET}, volumes: ['/srv/no-such-app:/data']`;

test.for([
  ['the offer is refused', 'missing', OWN_DATA, 'n'],
  ['its disk is not mounted', 'unmounted', OWN_DATA, 'y'],
  ['it is only read', 'missing', "volumes: ['/srv/no-such-app:/data:ro']", 'y'],
  ['x-kith asks for the folder', 'missing', `${OWN_DATA}, x-kith: { folders: { /data: true } }`, 'y'],
] as const)('a missing folder stops the run if %s', async ([, state, keys, answer]) => {
  vi.spyOn(api.localPeer, 'checkFolder').mockResolvedValue({ state });
  const { said, asked } = await up(keys, { answer, flags: ['--allow=all'] });
  expect(said).toContain('Mount or create');
  expect(asked).toBe(answer === 'n');
  expect((await api.call('GET', '/apps')).body).toEqual([]);
});

test.for([
  ['missing', true],
  ['ready', false],
] as const)('for a missing path inside a %s folder, the offer is %s', async ([outer, isOffered]) => {
  vi.spyOn(api.localPeer, 'checkFolder').mockImplementation(async (...args: unknown[]) => ({
    state: args[1] === '/srv/media' ? outer : 'missing',
  }));
  const keys = "volumes: ['/srv/media/new:/new', '/srv/media:/media']";
  expect((await up(keys, { answer: 'n', flags: ['--allow=all'] })).asked).toBe(isOffered);
});

test("a member's --allow does not stop a project that only names the host", async () => {
  const run = { flags: ['--allow=all'], role: 'member' } as const;
  expect((await up('extra_hosts: ["pc:host-gateway"]', run)).has).toEqual([]);
  expect(await extraHosts()).toEqual(['pc:host-gateway']);
});

const markerOfEdition = (edition: number) =>
  JSON.stringify({ project: 'shop', service: 'vpn', type: 'worker', edition });
const DISK = 'devices: [/dev/sda]';

test('a new project needs consent for a disk, also in its second run', async () => {
  expect((await up(DISK)).said).toMatch(/Not granted.*device \/dev\/sda \[equals root/s);
  expect((await up(DISK)).said).toContain('Not granted');
  expect((await up(DISK, { flags: ['--allow=privileges'] })).said).toContain('Allowed by --allow');
});

test('a service keeps the disk that it has', async () => {
  await api.deployedApp('shop-vpn');
  await api.call('PATCH', '/apps/shop-vpn/config-vars', { KITH_COMPOSE: markerOfEdition(FORMAT) });
  expect((await up(DISK)).said).toContain('Not granted');
  await api.call('PUT', '/kith/apps/shop-vpn/formation/worker/pin', { peer: '~', devices: ['/dev/sda'] });
  expect((await up(DISK)).said).not.toContain('Not granted');
  expect((await up('devices: [/dev/sdb]')).said).not.toContain('unpin');
});

test('an older project needs consent for a disk only with strict-root', async () => {
  await up('');
  await api.call('PATCH', '/apps/shop-vpn/config-vars', { KITH_COMPOSE: markerOfEdition(10) });
  for (let run = 0; run < 2; run += 1) expect((await up(DISK)).said).not.toContain('--allow');
  await api.call('PATCH', '/kith/cluster', { safeguards: { 'strict-root': true } });
  expect((await up(DISK)).said).toContain('Not granted');
});
