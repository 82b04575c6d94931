// @module-tag docker
// @module-tag openssl
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { connect, createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { connectEngine, socketPathOf, type Engine } from '../../agent/lib/docker/engine.ts';
import { inEngine, removeFromEngine } from '../../scripts/lib/host-containers.ts';
import { must, run } from '../../scripts/lib/kith.ts';
import { knock } from '../../outside/knock.ts';
import { QUICK_RELEASES, SOON, useCluster } from '../cluster/cluster.ts';
import { certificateFor } from '../helpers/certificates.ts';
import { eventually } from '../helpers/eventually.ts';
import { startRegistry, type TestRegistry } from '../helpers/images.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import {
  checksOf,
  outcomesOf,
  RUN,
  scratchApps,
  skewLeases,
  startRun,
  traces,
  tryHost,
} from '../monitoring/self-test/runs.ts';

const dir = await tempDir();
let engine: Engine;
let registry: TestRegistry;
let image: string;

/** The agent reaches Docker through this. Docker itself drops memory limits if the kernel has no controller for them. */
let dropsLimits = false;
const front = createServer({ allowHalfOpen: true }, (client) => {
  const docker = connect({ path: socketPathOf(engine), allowHalfOpen: true });
  client.on('data', (chunk: Buffer) => {
    const without = (): string =>
      chunk
        .toString('latin1')
        .replaceAll(/(?<="Memory(?:Swap|Reservation)?":)\d+/g, (bytes) => '0'.padEnd(bytes.length));
    docker.write(dropsLimits ? Buffer.from(without(), 'latin1') : chunk);
  });
  client.on('end', () => docker.end()).on('error', () => docker.destroy());
  docker.on('error', () => client.destroy()).pipe(client);
});
await once(front.listen(join(dir.path, 'docker.sock')), 'listening');

beforeAll(async () => {
  [engine, registry] = [await connectEngine(), await startRegistry()];
  // The file makes this image differ from those of other tests.
  image = await registry.push('family/base', { files: { 'self-test': dir.path } });
});

const cluster = useCluster(1, {
  ...QUICK_RELEASES,
  KITH_RUNTIME: 'docker',
  DOCKER_HOST: `unix://${join(dir.path, 'docker.sock')}`,
});
const ash = cluster.peer('ash');

/** Dynos cannot reach their host, so the TLS server is behind a veth pair. */
const [network, server] = [`kith-try-${process.pid}`, { host: '203.0.113.2', port: 8443 }];
const download = { url: `https://${server.host}:${server.port}/file`, ca: join(dir.path, 'ca.pem') };
const parts = new AsyncDisposableStack();

beforeAll(async () => {
  const ip = async (words: string): Promise<unknown> => must(await run('ip', words.split(' ')));
  await ip(`netns add ${network}`);
  parts.defer(async () => void (await ip(`netns del ${network}`)));
  await ip(`link add kt${process.pid} up type veth peer name eth0 netns ${network}`);
  await ip(`addr add 203.0.113.1/30 dev kt${process.pid}`);
  await ip(`-n ${network} addr add ${server.host}/30 dev eth0`);
  await ip(`-n ${network} link set eth0 up`);
  const { ca, cert, key } = await certificateFor(server.host);
  const files = { 'ca.pem': ca, 'server.pem': `${key}\n${cert}`, file: Buffer.alloc(2_000_000) };
  for (const [name, content] of Object.entries(files)) writeFileSync(join(dir.path, name), content);
  const words = ['openssl', 's_server', '-quiet', '-WWW', '-cert', 'server.pem', '-accept', `${server.port}`];
  const child = spawn('ip', ['netns', 'exec', network, ...words], { cwd: dir.path, stdio: 'ignore' });
  parts.defer(() => void child.kill('SIGKILL'));
  await eventually(async () => (await knock(server)) === 'open');
  await registry.allow(ash);
}, RUN.timeout);

afterAll(async () => {
  cluster.killAll();
  await removeFromEngine(ash.dir);
  await engine
    .getImage(image)
    .remove()
    .catch(() => undefined);
  front.close();
  await parts.disposeAsync();
  await registry[Symbol.asyncDispose]();
  await dir[Symbol.asyncDispose]();
}, RUN.timeout);

async function inDocker(): Promise<Record<string, unknown>> {
  const { images, halfMade } = await inEngine(engine, ash.dir);
  const ofScratch = (names: readonly string[]): string[] =>
    names.filter((name) => name.includes('-7e57-7e57-'));
  const tags = (await engine.listImages()).flatMap(({ RepoTags }) => RepoTags ?? []);
  return {
    images: [
      ...images,
      ...halfMade,
      ...tags.filter((tag) => tag.startsWith(registry.host)),
      ...ofScratch(tags),
    ],
    volumes: ofScratch(((await engine.listVolumes()).Volumes ?? []).map(({ Name }) => Name)),
    containers: ofScratch(
      (await engine.listContainers({ all: true })).map(({ Labels }) => Object.values(Labels).join()),
    ),
  };
}

test('passes on a sound host, and leaves no image, container or cache', RUN, async () => {
  const [before, hadBefore] = [await traces(ash), await inDocker()];
  const { status, report, output } = await tryHost(ash, { image, ...download });
  expect(outcomesOf(report), output).toEqual({
    image: 'passed',
    slug: 'passed',
    download: 'passed',
    lease: 'passed',
    limits: 'passed',
    programs: 'passed',
    targets: 'skipped',
    ports: 'skipped',
    cleanup: 'passed',
  });
  expect(status).toBe(0);
  const { ServerVersion: version, Driver: driver } = await engine.info();
  expect(report.host.engine).toEqual({ version, image_store: expect.stringContaining(driver) });
  expect(report.host.file_systems.images).toMatch(/^\w+/);
  expect(checksOf(report, 'ports')[0]?.text).toBe('The cluster has one host');
  expect(await inDocker()).toEqual(hadBefore);
  await expect.poll(() => traces(ash), SOON).toEqual(before);
});

test('notices a missing memory controller, and guards that let their dynos live', RUN, async () => {
  const before = await traces(ash);
  using faults = new DisposableStack();
  faults.use(skewLeases(ash, 10 ** 12));
  dropsLimits = true;
  faults.defer(() => void (dropsLimits = false));
  const { status, report, output } = await tryHost(ash, {
    image,
    only: ['image', 'slug', 'lease', 'limits'],
  });
  const outlived = { outcome: 'failed', text: expect.stringContaining('outlived its lease') };
  expect(checksOf(report, 'lease'), output).toMatchObject([outlived, outlived]);
  expect(checksOf(report, 'limits')).toMatchObject([
    { outcome: 'failed', text: expect.stringContaining('memory controller') },
    { outcome: 'passed' },
  ]);
  expect(status).toBe(1);
  await expect.poll(() => traces(ash), SOON).toEqual(before);
});

test("notices a registry's limit, and names neither the registry nor the image", RUN, async () => {
  const body = JSON.stringify({ errors: [{ code: 'TOOMANYREQUESTS', message: 'No more pulls for family' }] });
  await using limited = createHttpServer(({ url }, response) =>
    response.writeHead(url === '/v2/' ? 200 : 429, { connection: 'close' }).end(body),
  );
  await once(limited.listen(0, '127.0.0.1'), 'listening');
  const host = `127.0.0.1:${(limited.address() as AddressInfo).port}`;
  await ash.kith(['registries:add', host, '--plain-http', '--shared']);
  const before = await traces(ash);
  const { status, report, output } = await tryHost(ash, {
    image: `${host}/family/base`,
    only: ['image', 'lease'],
  });
  expect(checksOf(report, 'image'), output).toMatchObject([
    { outcome: 'failed', text: "The registry's limit on pulls is used up" },
    { outcome: 'skipped' },
  ]);
  expect([status, outcomesOf(report)['lease']]).toEqual([1, 'skipped']);
  expect(output).not.toMatch(/family|127\.0/);
  expect(await traces(ash)).toEqual(before);
});

test(
  'Ctrl-C during the build leaves nothing, and keeps a base image that Docker had before',
  RUN,
  async () => {
    for (const hasBase of [false, true]) {
      if (hasBase) must(await run('docker', ['pull', image]));
      const [before, hadBefore] = [await traces(ash), await inDocker()];
      const { child, ended } = startRun(ash, { image, ...download });
      await eventually(async () => String((await inDocker())['volumes']) !== String(hadBefore['volumes']), {
        withinMs: RUN.timeout,
      });
      child.kill('SIGINT');
      expect((await ended).status).toBe(130);
      expect(await scratchApps(ash)).toEqual([]);
      expect(await inDocker()).toEqual(hadBefore);
      await expect.poll(() => traces(ash), SOON).toEqual(before);
    }
  },
);
