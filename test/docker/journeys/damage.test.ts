// @module-tag docker-current
/* Two hosts whose Engines suffer every kind of damage. Nobody types a command to mend any of it. */
import assert from 'node:assert/strict';
import { chmodSync, copyFileSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import { AgentProcess } from '../../../scripts/lib/agent-process.ts';
import { run } from '../../../scripts/lib/kith.ts';
import { writeSmallStack } from '../../../scripts/lib/small-stack.ts';
import type { LabHost } from '../../../scripts/netlab/host.ts';
import { Lab } from '../../../scripts/netlab/lab.ts';
import type { DynoResource } from '../../../src/api/dynos/dyno.ts';
import type { PeerResource } from '../../../src/api/hosts/peer.ts';
import { NEWEST_STACK } from '../../../src/stacks.ts';
import { EngineDamage } from '../engine-damage.ts';

const PATIENT = { timeout: 400_000, interval: 1_000 };
const PORTS = ['--host', '::', '--http', '8001', '--api', '5001', '--mesh', '6001'];
/** Each app has a copy of BusyBox under a name that tells its layer from all others. */
const SLUGS = ['plain', 'torn', 'blank'];
const IMAGES = ['notes', 'wiki', 'gallery', 'feed'];
const APPS = [...SLUGS, ...IMAGES];

vi.setConfig({ hookTimeout: 1_200_000, testTimeout: 1_200_000 });

const { KITH_TEST_SERVICE: program = '' } = process.env;
let lab: Lab;
let [ash, birch] = [] as unknown as [LabHost, LabHost];

async function start(host: LabHost, ...args: string[]): Promise<void> {
  const { dir, name, network, engine } = host;
  await lab.network.setCable(host.index, 'up');
  await engine!.boot();
  const env = { DOCKER_HOST: engine!.host };
  await AgentProcess.start({ dir, name, network, env, program: engine!.launcher, args: [...PORTS, ...args] });
}

const damageOf = (host: LabHost) => new EngineDamage(join(lab.dir, `docker${host.index + 1}`));

async function deploy(app: string, lastLine = ''): Promise<void> {
  const source = join(lab.dir, 'sources', app);
  mkdirSync(join(source, 'www'), { recursive: true });
  copyFileSync('/bin/busybox', join(source, `busybox-${app}`));
  writeFileSync(join(source, 'www', 'index.html'), app);
  if (SLUGS.includes(app)) {
    writeFileSync(join(source, 'Procfile'), `web: ./busybox-${app} httpd -f -p $PORT -h www\n`);
    return await lab.createApp(app, source);
  }
  const command = JSON.stringify([`/busybox-${app}`, 'httpd', '-f', '-p', '8080', '-h', '/www']);
  const lines = ['FROM scratch', `COPY busybox-${app} /`, 'COPY www /www', 'EXPOSE 8080', `CMD ${command}`];
  writeFileSync(join(source, 'Dockerfile'), [...lines, lastLine].join('\n'));
  if (lastLine === '') await ash.api('POST', '/apps', { name: app });
  await ash.kith('builds:create', '--source', source, '-a', app);
}

async function page(host: LabHost, app: string): Promise<string> {
  const curl = [
    'curl',
    '-s',
    '-m',
    '10',
    '--noproxy',
    '*',
    '-H',
    `Host: ${app}.localhost`,
    'http://127.0.0.1:8001/',
  ];
  return (await run('nsenter', [`--net=/run/netns/${host.network}`, ...curl])).stdout.slice(0, 40);
}

const dynosOf = (host: LabHost, app: string) => host.api<DynoResource[]>('GET', `/apps/${app}/dynos`);

/** @param on the hosts that may run the dynos */
async function expectServing(...on: LabHost[]): Promise<void> {
  const [host] = on as [LabHost];
  const look = async (app: string): Promise<string> => {
    const dynos = await dynosOf(host, app);
    const isUp = dynos.some(({ state, peer }) => state === 'up' && on.some(({ name }) => name === peer.name));
    return isUp ? await page(host, app) : `${app} is ${dynos.map(({ state }) => state).join()}`;
  };
  await expect.poll(() => Promise.all(APPS.map(look)), PATIENT).toEqual(APPS);
}

async function cleanUpAndRestart(): Promise<void> {
  for (const host of lab.hosts) await host.kith('peers:collect');
  for (const app of APPS) {
    const before = (await dynosOf(ash, app)).map(({ id }) => id);
    await ash.api('DELETE', `/apps/${app}/dynos`);
    const renewed = async () =>
      (await dynosOf(ash, app)).map(({ id, state }) => !before.includes(id) && state);
    await expect.poll(renewed, { ...PATIENT, message: app }).toEqual(['up']);
  }
  await expectServing(ash, birch);
}

async function failOver(from: LabHost, to: LabHost): Promise<void> {
  await lab.cutPower(from);
  await expectServing(to);
  await start(from);
  await expectContainers();
}

async function expectContainers(): Promise<void> {
  const wanted = { state: 'alive', runtime: 'docker', runtime_down: null };
  for (const host of lab.hosts)
    await expect
      .poll(() => host.api<PeerResource[]>('GET', '/kith/peers'), PATIENT)
      .toMatchObject([wanted, wanted]);
}

const imagesOf = async ({ engine }: LabHost, name: string) =>
  (await engine!.docker('images', '-q', '--no-trunc', name)).split('\n').filter(Boolean);

async function expectStandbys(): Promise<void> {
  for (const host of lab.hosts)
    for (const [name, apps] of [
      ['kith/slug', SLUGS],
      ['kith/image', IMAGES],
    ] as const)
      await expect
        .poll(async () => (await imagesOf(host, name)).length, PATIENT)
        .toBeGreaterThanOrEqual(apps.length);
}

beforeAll(async () => {
  assert(program !== '', 'This file needs its own host. Run `sudo .ci/run journeys/damage`.');
  lab = await Lab.open({ hosts: 2, seed: 1, hasDocker: true, usesRealDisk: true, startsOff: true });
  chmodSync(lab.dir, 0o755);
  [ash, birch] = [lab.host(0), lab.host(1)];
  for (const { engine } of lab.hosts) Object.assign(engine!, { kind: 'current', hasStack: false, program });
});
afterEach(({ task }) => {
  if (task.result?.state !== 'fail') return;
  lab.saveLogs(`${lab.dir}-logs`);
  process.stderr.write(`The agents' logs are in ${lab.dir}-logs\n`);
});
afterAll(() => lab[Symbol.asyncDispose]());

test('both hosts get the images of all apps', async () => {
  const stack = join(lab.dir, 'stack.tar.zst');
  await writeSmallStack(stack, NEWEST_STACK.image);
  await start(ash);
  await ash.kith('stack:import', stack);
  await expect.poll(() => ash.api('GET', '/kith/peers'), PATIENT).toMatchObject([{ runtime: 'docker' }]);
  await Promise.all(APPS.map((app) => deploy(app)));
  await start(birch, '--join', await lab.invite(ash));
  await expectContainers();
  await expectStandbys();
});

test('an image with only a new last line outlives the clean-up of the former one', async () => {
  const before = await imagesOf(ash, 'kith/image');
  await deploy('notes', 'LABEL edition=2');
  for (const host of lab.hosts) {
    const collected = () => host.kith('peers:collect').then(() => imagesOf(host, 'kith/image'));
    await expect.poll(collected, PATIENT).toHaveLength(IMAGES.length);
  }
  expect(await imagesOf(ash, 'kith/image')).not.toEqual(before);
  await cleanUpAndRestart();
  expect(await ash.kith('logs', '-a', 'notes')).not.toContain('damaged');
});

test('after a power cut that damages images and containers, all apps come back, restart and fail over', async () => {
  await expectStandbys();
  const { slug } = (await ash.api<{ slug: { id: string } }[]>('GET', '/apps/feed/releases')).at(-1)!;
  const { checksum } = await ash.api<{ checksum: string }>('GET', `/apps/feed/slugs/${slug.id}`);
  const feeds = await Promise.all(
    lab.hosts.map((host) => imagesOf(host, `kith/image:*.${checksum.slice(-64)}`)),
  );
  const running = lab.host((await dynosOf(ash, 'plain'))[0]!.peer.name === ash.name ? 0 : 1);
  await ash.kith('ps:exec', '-a', 'plain', '--', 'touch', 'own-file');
  await lab.cutPower(ash, birch);
  await damageOf(running).removeLayerOf('own-file');
  for (const host of lab.hosts) {
    const damage = damageOf(host);
    for (const app of ['torn', 'wiki']) await damage.removeLayerOf(`busybox-${app}`);
    for (const app of ['blank', 'gallery']) await damage.emptyFile(`busybox-${app}`);
    await damage.emptyBlobOf(feeds[host.index]![0]!, 'manifest');
  }
  await Promise.all(lab.hosts.map((host) => start(host)));
  await expectServing(ash, birch);
  await cleanUpAndRestart();
  await failOver(ash, birch);
  await failOver(birch, ash);
  for (const app of ['torn', 'blank', 'wiki', 'gallery', 'feed'])
    expect(await ash.kith('logs', '-a', app), app).toContain('Kith has rebuilt it');
});

test("all come back after a power cut that damages the stack, the helpers' image and the network", async () => {
  await lab.cutPower(ash, birch);
  await damageOf(ash).removeLayerOf('perl');
  await damageOf(birch).emptyFile('bash');
  for (const host of lab.hosts)
    rmSync(join(lab.dir, `docker${host.index + 1}`, 'data', 'network'), { recursive: true });
  await Promise.all(lab.hosts.map((host) => start(host)));
  await expectContainers();
  await expectServing(ash, birch);
  await cleanUpAndRestart();
  await failOver(ash, birch);
  await failOver(birch, ash);
});

test('all come back after an owner has removed everything from Docker', async () => {
  for (const { engine } of lab.hosts) {
    const containers = (await engine!.docker('ps', '-aq')).split('\n');
    // The agent removes some of them meanwhile.
    await engine!.docker('rm', '-f', ...containers).catch(() => undefined);
    await engine!.docker('system', 'prune', '-af', '--volumes');
  }
  await expectServing(ash, birch);
  await cleanUpAndRestart();
  await failOver(ash, birch);
});

test('a damaged container with the only copy of some data stays, and is named', async () => {
  const source = join(lab.dir, 'sources', 'diary');
  mkdirSync(source);
  const database = String.raw`{ printf 'SQLite format 3\0'; head -c 20000 /dev/zero; } >data/diary.db`;
  writeFileSync(
    join(source, 'Procfile'),
    `worker: trap '' TERM; mkdir data; ${database}; sleep 9999; true\n`,
  );
  await lab.createApp('diary', source);
  await ash.kith('ps:scale', 'worker=1', '-a', 'diary');
  await expect.poll(() => dynosOf(ash, 'diary'), PATIENT).toMatchObject([{ state: 'up' }]);
  const host = (await dynosOf(ash, 'diary'))[0]!.peer.name === ash.name ? ash : birch;
  const container = await host.engine!.docker('ps', '-q', '--filter', 'label=kith.name=worker.1');
  const keeping = host.kith('volumes:create', 'data', '--from', 'worker.1', '-a', 'diary').catch(String);
  await expect.poll(() => readdirSync(join(host.dir, 'keeping')), PATIENT).toHaveLength(1);
  await lab.cutPower(host);
  await keeping;
  await damageOf(host).removeLayerOf('diary.db');
  await start(host);
  await expectServing(ash, birch);
  const doctor = async () => JSON.stringify(await host.api('GET', '/kith/doctor'));
  await expect.poll(doctor, PATIENT).toContain(`docker cp ${container}:/app/data`);
  await host.kith('peers:collect');
  expect((await doctor()).split(`docker rm ${container}`)).toHaveLength(2);
  await host.engine!.docker('rm', container);
  await expect.poll(() => dynosOf(ash, 'diary'), PATIENT).toMatchObject([{ state: 'up' }]);
});
