import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { runCli } from '../../../cli/lib/line/run-cli.ts';
import type { ContainerResource } from '../../../src/api/dynos/container.ts';
import type { VolumeId } from '../../../src/ids.ts';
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
  api.localPeer.announce({ runtime: 'docker', format: FORMAT });
});
afterEach(async () => {
  await api[Symbol.asyncDispose]();
  await dir[Symbol.asyncDispose]();
});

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

const WEB = '/kith/apps/shop-vpn/containers/web';
const STORED = "ports: ['8443:8443', '7777:7777'], volumes: ['/srv/shop:/data']";

/** The app, marker, names, port and volume that Kith gave this service before format 10. */
async function deployAsBefore(): Promise<void> {
  const ref = { app: await api.deployedApp('shop-vpn'), volume: randomUUID() as VolumeId };
  const place = { peer: api.localPeer.self, copy: '0'.repeat(16) };
  const by = { user: 'kith', request: null };
  api.localPeer.write({ type: 'volume.create', ...ref, name: 'dir-srv-shop', place }, by);
  api.localPeer.write({ type: 'volume.ready', ...ref, by: place.peer, copy: place.copy }, by);
  api.localPeer.write({ type: 'volume.mount', ...ref, mount: { process: 'web', path: '/data' } }, by);
  const marker = {
    project: 'shop',
    service: 'vpn',
    type: 'web',
    settings: ['port'],
    volumes: ['dir-srv-shop'],
  };
  const services = [{ type: 'web', names: ['vpn'], ports: [8443, 7777] }];
  for (const [method, path, body] of [
    ['PATCH', '/apps/shop-vpn/config-vars', { KITH_COMPOSE: JSON.stringify(marker) }],
    ['PUT', '/kith/apps/shop-vpn/service-names', { group: 'shop', services }],
    ['PATCH', WEB, { port: 7777 }],
  ] as const)
    expect((await api.call(method, path, body)).body).not.toHaveProperty('message');
  vi.spyOn(api.localPeer, 'checkFolder').mockResolvedValue({ state: 'ready' });
}

test('a path that has a volume keeps it, and the web port stays', async () => {
  await deployAsBefore();
  for (let run = 0; run < 2; run += 1) {
    const { said } = await up(STORED, { flags: ['--allow=folders'] });
    expect(said).toContain('deploy 127.0.0.1:1/vpn');
    const { port, privileges = [] } = (await api.call('GET', WEB)).body as ContainerResource;
    expect([port, privileges]).toEqual([7777, []]);
    expect((await api.call('GET', '/kith/apps/shop-vpn/volumes')).body).toMatchObject([
      { name: 'dir-srv-shop', mount: { type: 'web', path: '/data' } },
    ]);
    expect(JSON.stringify((await api.call('GET', '/kith/apps/shop-vpn/routing')).body)).not.toContain('8443');
  }
});

test('x-kith.folders replaces the volume of a path', async () => {
  await deployAsBefore();
  const { said } = await up(`${STORED}, x-kith: { folders: { /data: true } }`, {
    flags: ['--allow=folders'],
  });
  expect(said).toMatch(/unmount the volume dir-srv-shop.*grant folder=srv-shop:\/data/s);
});
