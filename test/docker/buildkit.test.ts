// @module-tag docker
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { gunzipSync } from 'node:zlib';
import { afterAll, assert, beforeAll, expect, test } from 'vitest';
import { pullBase } from '../../agent/deploys/builds/images/base-images.ts';
import {
  CACHE_BYTES_MAX,
  cachedApps,
  cacheName,
  evictCaches,
} from '../../agent/deploys/builds/images/engine-caches.ts';
import { PLAIN_PLAN } from '../../agent/deploys/builds/images/image-plan.ts';
import { makeImage, type MakeImageJob } from '../../agent/deploys/builds/images/make-image.ts';
import {
  BUILD_LABEL,
  openBuildEngine,
  removeOldImages,
  type BuildEngine,
} from '../../agent/deploys/builds/sandbox/build-engine.ts';
import { RegistrySession } from '../../agent/deploys/lib/registry-session.ts';
import { RemoteImage } from '../../agent/deploys/lib/remote-image.ts';
import { connectEngine } from '../../agent/lib/docker/engine.ts';
import { loadArchive } from '../../agent/lib/docker/image-archive.ts';
import { guardBridge } from '../../agent/dynos/runtimes/docker/networks/firewall.ts';
import { ensureNetwork } from '../../agent/dynos/runtimes/docker/networks/network.ts';
import { STACK_IMAGE } from '../../src/api/stack.ts';
import type { PlatformError } from '../../src/errors.ts';
import type { AppId } from '../../src/ids.ts';
import type { BuildRequest } from '../../src/interfaces/builds.ts';
import { parseImageName } from '../../src/lib/names/image-name.ts';
import { FileBlobs } from '../api/file-blobs.ts';
import { writeFiles } from '../deploys/builds/build-peer.ts';
import { eventually } from '../helpers/eventually.ts';
import { digestOf, makeImage as testImage, startRegistry, webImage } from '../helpers/images.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { OwnEngine } from './own-engine.ts';
import { NOTHING_RECENT } from '../../src/ledger/releases/recent.ts';

const dir = await tempDir('kith-buildkit-');
const APP = randomUUID() as AppId;
const LOGIN = { username: 'ann', password: 'sesame', isShared: false };
const history = { recent: NOTHING_RECENT, createdAt: 0 };
let engine: BuildEngine;
let gateway: string;
/** Exists only in the host's Engine. */
let base: string;

beforeAll(async () => {
  engine = { ...(await openBuildEngine(dir.path, STACK_IMAGE))!, memoryMiB: 300 };
  const network = await ensureNetwork(engine.docker, engine.network);
  await guardBridge(network, { engine: engine.docker, image: STACK_IMAGE, peer: engine.owner });
  gateway = network.gateway;
  using registry = await privateRegistry();
  base = registry.image;
  const job = { loginFor: () => LOGIN, print: () => undefined, signal: AbortSignal.timeout(60_000) };
  await pullBase(engine.docker, { name: parseImageName(base), platform: null }, job);
});

afterAll(async () => {
  await removeOldImages(engine, () => false);
  await engine.docker.getImage(base).remove();
  await dir[Symbol.asyncDispose]();
});

async function privateRegistry() {
  const { manifest, descriptor, config, layers } = await testImage(webImage(randomUUID()));
  const authorized: string[] = [];
  const server = createServer(({ url = '', headers }, response) => {
    if (headers.authorization !== `Basic ${btoa('ann:sesame')}`) {
      response.writeHead(401, { 'www-authenticate': 'Basic realm="test"' }).end();
      return;
    }
    authorized.push(url);
    const body = [config, ...layers].find((bytes) => url.endsWith(digestOf(bytes))) ?? manifest;
    response
      .writeHead(200, { 'content-type': descriptor.mediaType, 'content-length': body.length })
      .end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    host,
    image: `${host}/base:1`,
    authorized,
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}

async function build(
  Dockerfile: string,
  changes: Partial<MakeImageJob> = {},
  files: Record<string, string> = {},
) {
  const appDir = join(dir.path, randomUUID());
  await mkdir(appDir);
  await writeFiles(appDir, { Dockerfile, ...files });
  const lines: string[] = [];
  const slug = await makeImage({
    engine,
    plan: PLAIN_PLAN,
    request: { app: APP } as BuildRequest,
    appDir,
    workDir: dir.path,
    procfile: null,
    env: {},
    blobs: new FileBlobs(dir.path),
    recordPath: join(dir.path, 'layers.json'),
    history,
    builder: 'buildkit',
    usesExposedPort: true,
    ownPort: null,
    containers: new Map(),
    config: new Map(),
    isStrict: true,
    loginFor: () => null,
    openRemote: (name) => {
      const way = { host: name.host, ca: null, isPlainHttp: true, login: LOGIN };
      return new RemoteImage(new RegistrySession({ way, rules: { allowed: ['127.0.0.1/32'] } }), name);
    },
    print: (line) => lines.push(line.trim()),
    signal: AbortSignal.timeout(240_000),
    ...changes,
  }).catch((error: unknown) => {
    lines.push(String(error), (error as PlatformError).hint ?? '');
    return null;
  });
  return { slug, lines, output: lines.join('\n') };
}

const containers = () =>
  engine.docker.listContainers({ all: true, filters: { label: [`${BUILD_LABEL}=${engine.owner}`] } });

test.each(['buildkit', 'classic'] as const)(
  'on the containerd store, %s builds on a base that shares a layer with a program',
  async (builder) => {
    await using own = await OwnEngine.start(join(dir.path, builder), null, 'current');
    const docker = await connectEngine(own.host);
    await ensureNetwork(docker, engine.network);
    const program = await testImage(webImage('program'));
    const layers = program.layers
      .map((layer) => gunzipSync(layer))
      .map((tar) => ({ digest: digestOf(tar), size: tar.length, open: () => Readable.from([tar]) }));
    await loadArchive(
      docker,
      { ...program, layers, tag: 'kith/image:program' },
      new AbortController().signal,
    );
    using registry = await privateRegistry();
    using _ = await own.forward(Number(registry.host.split(':')[1]));
    const job = {
      builder,
      engine: { ...engine, docker, image: own.image },
      loginFor: () => ({ ...LOGIN, isShared: true }),
    };
    const { slug, output } = await build(`FROM ${registry.image}\nCOPY Dockerfile /`, job);
    expect(slug?.layers, output).toHaveLength(3);
    expect(output).toContain(`with Docker's ${builder === 'classic' ? 'classic builder' : 'BuildKit'}`);
    expect(registry.authorized.filter((url) => url.endsWith(digestOf(program.layers[0]!)))).toHaveLength(1);
  },
  600_000,
);

test('builds on a local image, and keeps a cache for that app only', async () => {
  const text = `FROM ${base}
WORKDIR /app
COPY package*.json .
RUN echo copied *
COPY version /
RUN --mount=type=cache,target=/c touch /c/$(cat /version) && echo cached /c/*
EXPOSE 4000`;
  const files = {
    'package.json': '',
    'package2.json': '',
    'package3.json': '',
    'Dockerfile.dockerignore': '*3.json',
  };
  const first = await build(text, {}, { ...files, version: '1' });
  expect(first.slug, first.output).toMatchObject({ webPort: 4000, followsDocker: true });
  expect(first.lines).toContain('copied package.json package2.json');
  const second = await build(text, {}, { ...files, version: '2' });
  expect(second.lines).toContain('cached /c/1 /c/2');
  expect(second.output).not.toMatch(/^copied|^Copying/m);
  const other = await build(
    text,
    { request: { app: randomUUID() } as BuildRequest },
    { ...files, version: '3' },
  );
  expect(other.lines).toContain('cached /c/3');
  expect(await containers()).toEqual([]);
  await removeOldImages(engine, (app) => app === APP);
  expect(await cachedApps(engine)).toEqual([APP]);
});

test("a reverted source does not get the newer code's output from a cache mount", async () => {
  const text = `FROM ${base}
COPY source /
COPY other /
RUN --mount=type=cache,target=/c { [ /c/out -nt /source ] || cat /source >/c/out; } && echo made $(cat /c/out)`;
  for (const [at, source] of ['one', 'two', 'one'].entries()) {
    const { lines, output } = await build(text, {}, { source, other: `${at}` });
    expect(lines, output).toContain(`made ${source}`);
  }
});

test.each(['buildkit', 'classic'] as const)('the kernel kills the steps of %s first', async (builder) => {
  const step = "timeout 60 sh -c 'until grep -x 1000 /proc/self/oom_score_adj; do sleep 1; done'";
  const { lines, output } = await build(`FROM ${base}\nRUN ${step}; cat /proc/self/oom_score_adj`, {
    builder,
  });
  expect(lines, output).toContain('1000');
});

test("steps have the memory limit, the firewall, the network's name server and no extra rights", async () => {
  await using server = createServer((_, response) => response.end());
  await once(server.listen(0, gateway), 'listening');
  const text = `FROM ${base}
ARG TARGETARCH
RUN timeout 5 wget -qO- http://${gateway}:${(server.address() as AddressInfo).port} && echo reached || echo blocked
RUN cat /etc/resolv.conf /proc/self/status
RUN head -c 400000000 /dev/zero | tail -c 400000000 >/dev/null`;
  const { lines, output } = await build(text);
  for (const line of ['blocked', 'nameserver 127.0.0.11', 'Seccomp:\t2', 'CapBnd:\t00000000a80425fb'])
    expect(lines, output).toContain(line);
  expect(output).toContain('may use 300 MiB');
});

test.each(['buildkit', 'classic'] as const)(
  'a personal login serves only its user and its registry (%s)',
  async (builder) => {
    using own = await privateRegistry();
    using other = await privateRegistry();
    const withLogin = { builder, loginFor: (host: string) => (host === own.host ? LOGIN : null) };
    const text = `FROM ${own.image}\nARG TARGETARCH\nCOPY Dockerfile /\n`;
    const { slug, output } = await build(text, withLogin);
    expect(slug, output).not.toBeNull();
    expect((await build(`${text}COPY --from=${other.image} /www /www`, withLogin)).slug).toBeNull();
    expect(other.authorized).toEqual([]);
    expect((await build(text, { builder })).slug).toBeNull();
  },
);

test.each(['buildkit', 'classic'] as const)(
  'an ARG gets its config var, which stays out of the output and the history (%s)',
  async (builder) => {
    const TOKEN = 'first-"half"\nsecond-half';
    const config = new Map(Object.entries({ TOKEN, SHOP: 'leeds', OTHER: 'unasked' }));
    const blobs = new FileBlobs(dir.path);
    const job = { builder, config, blobs, request: { app: randomUUID() } as BuildRequest };
    const text = `FROM ${base}\nARG TOKEN\nARG SHOP=none\nENV SHOP=$SHOP\nRUN echo "got $TOKEN in $SHOP[$OTHER]"\n`;
    const { slug, lines, output } = await build(text, job);
    assert(slug !== null, output);
    expect(lines).toContain('These config vars fill the ARGs of their names: TOKEN, SHOP');
    expect(lines).toContain('$TOKEN in $SHOP[]');
    expect(lines).toContain("!     The image's ENV or labels have the values of SHOP.");
    const stored = await readFile(blobs.path(slug.id), 'utf8');
    expect(stored).toContain('"SHOP=leeds"');
    const failed = await build(`${text}COPY $SHOP /`, job);
    expect(failed.slug).toBeNull();
    expect(output + failed.output).not.toMatch(/half|leeds|---> [0-9a-f]{12}/);
    expect(stored).not.toContain('half');
    const left = await engine.docker.listImages({
      filters: { reference: [`kith/build:*${job.request.app}*`] },
    });
    expect(left).toEqual([]);
    if (builder === 'buildkit')
      await engine.docker.getVolume(cacheName(engine.owner, job.request.app)).remove();
  },
);

test('the classic builder refuses the image of another app, by any name', async () => {
  const other = { builder: 'classic', request: { app: randomUUID() } as BuildRequest } as const;
  await build(`FROM ${base}\nRUN echo sesame >/key\n`, other);
  const name = `kith/build:${engine.owner}.${other.request.app}`;
  const id = (await engine.docker.getImage(name).inspect()).Id.replace('sha256:', '');
  await using registry = await startRegistry();
  const triggering = await registry.push('base', { config: { OnBuild: [`COPY --from=${name} /key /key`] } });
  const copy = (from: string) => `FROM ${base}\nCOPY --from=${from} /key /key`;
  for (const [start, builder] of [
    [`FROM ${name}`, 'classic'],
    [`ARG A=docker.io/${name}\nFROM $A`, 'classic'],
    [`FROM sha256:${id}`, 'classic'],
    [`FROM ${triggering}`, 'classic'],
    [copy(id.slice(0, 12)), 'classic'],
    [copy(`${id.slice(0, 4)}\\\n${id.slice(4, 10)}`), 'classic'],
  ] as const) {
    const { output } = await build(`${start}\nRUN cat /key`, { builder });
    expect.soft(output, start).toContain('may belong to another app');
    expect.soft(output, start).not.toContain('sesame');
  }
  await engine.docker.getImage(triggering).remove();
  const { Id: baseId } = await engine.docker.getImage(base).inspect();
  const own = `FROM ${baseId} AS db\nFROM ${name}\nCOPY --from=db /www /www\nRUN cat /key`;
  expect((await build(own, other)).lines).toContain('sesame');
});

test('an image name that Kith cannot work out is refused', async () => {
  const text = `ARG A=${base}\nFROM \${A%x}`;
  expect((await build(text, { builder: 'classic' })).output).toContain('may belong to another app');
});

test('a host that cannot confine BuildKit says so, and uses only the classic builder', async () => {
  // This image lacks the links into /usr, so the host's programs cannot start.
  const broken = { engine: { ...engine, image: base } };
  const plain = await build(`FROM ${base}\nCOPY Dockerfile /`, broken);
  expect(plain.output).toMatch(/cannot run BuildKit.*classic builder.*Build succeeded/s);
  const modern = await build(`FROM ${base}\nCOPY --chmod=700 Dockerfile /`, broken);
  expect(modern.output).toContain('needs BuildKit for "COPY --chmod"');
  expect(await cachedApps(engine)).toEqual([]);
});

test('a build that runs out of disk space says so, and gives up its cache', async () => {
  const { output } = await build(`FROM ${base}\nRUN cat /bin/sh >/dev/full`);
  expect(output).toContain('ran out of disk space');
  expect(await cachedApps(engine)).toEqual([]);
});

test('a cancelled build leaves no container', async () => {
  const stop = new AbortController();
  const print = (line: string): void => {
    if (line.trim() === 'running') stop.abort();
  };
  const { output } = await build(`FROM ${base}\nRUN echo running && sleep 600`, {
    print,
    signal: stop.signal,
  });
  expect(output).toContain('AbortError');
  expect(await containers()).toEqual([]);
});

test('the Engine ends with a killed agent', async () => {
  const program = [
    join(import.meta.dirname, 'hold-confined-engine.ts'),
    dir.path,
    cacheName(engine.owner, APP),
  ];
  using agent = spawn(process.execPath, program, { stdio: ['ignore', 'pipe', 'inherit'] });
  await once(agent.stdout, 'data');
  expect(await containers()).toHaveLength(1);
  agent.kill('SIGKILL');
  await eventually(async () => (await containers()).length === 0, { withinMs: 60_000, everyMs: 250 });
});

test('removes the caches that were used longest ago when all exceed the limit', async () => {
  for (const app of ['a', 'b', 'a', 'c'] as AppId[]) {
    await engine.docker.createVolume({ Name: cacheName(engine.owner, app) });
    await evictCaches(engine, join(dir.path, 'sizes'), app, CACHE_BYTES_MAX / 2);
  }
  expect((await cachedApps(engine)).toSorted()).toEqual(['a', 'c']);
});
