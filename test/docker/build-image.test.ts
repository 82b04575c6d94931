// @module-tag docker
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { createZstdDecompress } from 'node:zlib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  openBuildEngine,
  removeOldImages,
  type BuildEngine,
} from '../../agent/deploys/builds/sandbox/build-engine.ts';
import { planByDockerfile, planByHerokuYaml } from '../../agent/deploys/builds/images/image-plan.ts';
import { makeImage } from '../../agent/deploys/builds/images/make-image.ts';
import { loadImage } from '../../agent/dynos/runtimes/docker/images/load-image.ts';
import { PlatformError } from '../../src/errors.ts';
import type { AppId, BlobId } from '../../src/ids.ts';
import { NOTHING_RECENT, withSlug } from '../../src/ledger/releases/recent.ts';
import type { SlugRef } from '../../src/ledger/releases/release-types.ts';
import { STACK_IMAGE } from '../../src/api/stack.ts';
import type { BuildRequest } from '../../src/interfaces/builds.ts';
import { Readable } from 'node:stream';
import { FileBlobs } from '../api/file-blobs.ts';
import { tempDir } from '../helpers/temp-dir.ts';

/** An image that only copies files and needs no registry. */
const SCRATCH =
  'FROM scratch\nARG COLOUR=red\nLABEL colour=$COLOUR\nCOPY hello /hello\nCOPY . /app\nCMD ["/hello", "world"]\n';

const CLASSIC = {
  builder: 'classic' as const,
  usesExposedPort: false,
  ownPort: null,
  containers: new Map(),
  config: new Map(),
  isStrict: false,
  loginFor: () => null,
  openRemote: () => expect.unreachable('These builds need no registry'),
};
const APP = randomUUID() as AppId;
const history = { recent: NOTHING_RECENT, createdAt: 0 };
let engine: BuildEngine;

beforeAll(async () => {
  const opened = await openBuildEngine(`${import.meta.dirname} ${process.pid}`, STACK_IMAGE);
  if (opened === null) throw new Error('No Docker Engine is available');
  engine = { ...opened, network: 'bridge' };
});

afterAll(async () => {
  await engine.docker
    .getImage(`kith/build:${engine.owner}.${APP}`)
    .remove({ force: true })
    .catch(() => undefined);
});

type Built = { readonly ref: SlugRef; readonly output: string };

async function build(
  dir: string,
  files: Readonly<Record<string, string>>,
  blobs = new FileBlobs(dir),
  signal = AbortSignal.timeout(120_000),
  lines: string[] = [],
  app = APP,
): Promise<Built> {
  const appDir = join(dir, `app-${randomUUID()}`);
  for (const [name, text] of Object.entries(files)) {
    await mkdir(dirname(join(appDir, name)), { recursive: true });
    await writeFile(join(appDir, name), text);
  }
  const plan = (await planByHerokuYaml(appDir)) ?? (await planByDockerfile(appDir));
  if (plan === null) throw new Error('Expected a build plan');
  const request: BuildRequest = {
    app,
    build: randomUUID(),
    user: 'me@example.com',
    request: null,
    source: Readable.from([]),
    version: 'v1',
    bundle: null,
  };
  const ref = await makeImage({
    ...CLASSIC,
    ...(/--(?:mount|chmod)=/.test(files['Dockerfile'] ?? '') && { builder: 'buildkit' }),
    engine,
    plan,
    request,
    appDir,
    workDir: dir,
    procfile: null,
    env: {},
    blobs,
    recordPath: join(dir, 'layers.json'),
    history,
    print: (line) => lines.push(line),
    signal,
  });
  history.recent = withSlug(history.recent, ref, { ms: Date.now(), n: 0 });
  return { ref, output: lines.join('\n') };
}

test('stores a Dockerfile build as blobs: the configuration and one .tar.zst per layer', async () => {
  await using dir = await tempDir('kith-image-');
  const blobs = new FileBlobs(dir.path);
  const files = {
    Dockerfile: SCRATCH,
    hello: '#!hi',
    '.dockerignore': 'secret\n',
    secret: 'x',
    'lib/a.js': 'a',
  };
  const { ref, output } = await build(dir.path, files, blobs);
  expect(ref).toMatchObject({ format: 'image', stack: 'container', arch: process.arch, commit: 'v1' });
  expect(ref.processTypes).toEqual({ web: '["/hello","world"]' });
  expect(ref.layers).toHaveLength(2);
  expect(output).toContain('COPY hello /hello');
  const config = JSON.parse(await readFile(blobs.path(ref.id), 'utf8')) as {
    config: { Labels: { colour: string } };
  };
  expect(config.config.Labels.colour).toBe('red');
  const last = ref.layers?.at(-1)?.id as BlobId;
  const tar = (await buffer(createReadStream(blobs.path(last)).pipe(createZstdDecompress()))).toString(
    'latin1',
  );
  expect(tar).toContain('app/lib/a.js');
  expect(tar).not.toContain('app/secret');
});

test('a stored image loads back into the Engine unchanged, without the layers that it has', async () => {
  await using dir = await tempDir('kith-image-');
  const blobs = new FileBlobs(dir.path);
  const { ref } = await build(dir.path, { Dockerfile: SCRATCH, hello: '#!hi' }, blobs);
  const file = (id: BlobId): { id: BlobId; path: string } => ({ id, path: blobs.path(id) });
  const tag = `kith/test:${randomUUID()}`;
  const slug = {
    ...file(ref.id),
    layers: (ref.layers ?? []).map(({ id }) => file(id)),
    format: 'image' as const,
  };
  expect(await loadImage({ engine: engine.docker, slug, tag, signal: new AbortController().signal })).toBe(2);
  const loaded = engine.docker.getImage(tag);
  const { RootFS } = await loaded.inspect();
  await loaded.remove();
  const config = JSON.parse(await readFile(blobs.path(ref.id), 'utf8')) as {
    rootfs: { diff_ids: readonly string[] };
  };
  expect(RootFS.Layers).toEqual(config.rootfs.diff_ids);
});

test('the same source produces the same image and reuses stored layers', async () => {
  await using dir = await tempDir('kith-image-');
  const blobs = new FileBlobs(dir.path);
  const files = { Dockerfile: SCRATCH, hello: '#!hi' };
  const first = await build(dir.path, files, blobs);
  const second = await build(dir.path, files, blobs);
  expect(second.ref).toEqual(first.ref);
  const third = await build(dir.path, { ...files, more: 'm' }, blobs);
  expect(third.ref.layers?.[0]).toEqual(first.ref.layers?.[0]);
  expect(third.ref.layers?.[1]).not.toEqual(first.ref.layers?.[1]);
});

test('keeps the completed steps of a failed build until a build succeeds', async () => {
  await using dir = await tempDir('kith-image-');
  const name = `kith/build:${engine.owner}.${APP}.*`;
  const tags = async (): Promise<readonly string[]> =>
    (await engine.docker.listImages({ filters: { reference: [name] } })).flatMap(
      ({ RepoTags }) => RepoTags ?? [],
    );
  const hello = { hello: randomUUID() };
  const first = 'FROM scratch\nCOPY hello /hello\n';
  await build(dir.path, { ...hello, Dockerfile: `${first}COPY missing /x\n` }).catch(() => undefined);
  expect(await tags()).toHaveLength(1);
  const { output } = await build(dir.path, { ...hello, Dockerfile: `${first}CMD ["/hello"]\n` });
  expect(output).toContain('Using cache');
  expect(await tags()).toEqual([]);
});

test('heroku.yml sets the Dockerfile, build arguments, process types and release command', async () => {
  await using dir = await tempDir('kith-image-');
  const blobs = new FileBlobs(dir.path);
  const yaml =
    'build:\n  docker:\n    web: docker/Dockerfile\n  config:\n    COLOUR: blue\nrelease:\n  image: web\n  command:\n    - migrate\nrun:\n  worker: work\n';
  const files = { 'heroku.yml': yaml, 'docker/Dockerfile': SCRATCH, 'docker/hello': 'h', 'outside.txt': 'o' };
  const { ref } = await build(dir.path, files, blobs);
  expect(ref.processTypes).toEqual({ web: '["/hello","world"]', worker: 'work', release: 'migrate' });
  const config = JSON.parse(await readFile(blobs.path(ref.id), 'utf8')) as {
    config: { Labels: { colour: string } };
  };
  expect(config.config.Labels.colour).toBe('blue');
});

test("Dockerfile steps run with limits, and a failed step reports the Engine's message", async () => {
  await using dir = await tempDir('kith-image-');
  const files = { Dockerfile: `FROM ${STACK_IMAGE}\nRUN echo building && false\n` };
  const failed = await build(dir.path, files).catch((error: unknown) => error);
  expect(failed).toBeInstanceOf(PlatformError);
  expect((failed as PlatformError).code).toBe('build_failed');
  expect((failed as PlatformError).message).toContain(
    "the Dockerfile failed: The command '/bin/sh -c echo building && false'",
  );
});

test('points to the registry and to buildpacks if a base image cannot be pulled', async () => {
  await using dir = await tempDir('kith-image-');
  await using registry = createServer((_, response) => response.writeHead(503).end()).listen(0, '127.0.0.1');
  await once(registry, 'listening');
  const { port } = registry.address() as AddressInfo;
  const files = { Dockerfile: `FROM 127.0.0.1:${port}/ruby:3.3\n` };
  const failed = await build(dir.path, files).catch((error: unknown) => error);
  expect((failed as PlatformError).hint, String(failed)).toContain('kith buildpacks:set');
});

test('a Dockerfile build stops when aborted', async () => {
  await using dir = await tempDir('kith-image-');
  const files = { Dockerfile: `FROM ${STACK_IMAGE}\nRUN echo ${randomUUID()} && sleep 600\n` };
  const failed = await build(dir.path, files, new FileBlobs(dir.path), AbortSignal.timeout(3_000)).catch(
    (error: unknown) => error,
  );
  expect((failed as Error).name).toBe('TimeoutError');
});

test("reports BuildKit's output and failures", async () => {
  await using dir = await tempDir('kith-image-');
  const salt = randomUUID();
  const blobs = new FileBlobs(dir.path);
  const files = {
    Dockerfile:
      'FROM scratch\nARG TARGETARCH\nLABEL arch=$TARGETARCH\nCOPY --chmod=755 hello /hello\nCMD ["/hello"]\n',
    hello: salt,
  };
  const { ref, output } = await build(dir.path, files, blobs);
  expect(output).toContain('COPY --chmod=755 hello /hello');
  expect(output).not.toContain('[internal]');
  expect(ref.processTypes).toEqual({ web: '["/hello"]' });
  expect(await readFile(blobs.path(ref.id), 'utf8')).toMatch(/"arch":"(?:amd64|arm64)"/);
  const run = `RUN --mount=type=cache,target=/cache echo a${salt} b && exit 3`;
  const lines: string[] = [];
  const failing = { Dockerfile: `FROM ${STACK_IMAGE}\n${run}\n` };
  const broken = await build(dir.path, failing, blobs, undefined, lines).catch((error: unknown) => error);
  expect(broken).toMatchObject({ code: 'build_failed', message: expect.stringContaining('exit code: 3') });
  expect(lines).toContain(`       a${salt} b`);
  const newer = { ...files, Dockerfile: `${files.Dockerfile}COPY --newer hello /x\n` };
  const odd = await build(dir.path, newer, blobs).catch((error: unknown) => error);
  expect(odd).toMatchObject({ hint: expect.stringContaining('# syntax=docker/dockerfile:1') });
});

test('only builds of the same app share a cache mount', async () => {
  await using dir = await tempDir('kith-image-');
  const id = randomUUID();
  const counts = [];
  for (const app of [APP, APP, randomUUID() as AppId]) {
    const Dockerfile = `FROM ${STACK_IMAGE}
RUN --mount=type=cache,id=${id},target=/c,mode=0777 touch /c/${randomUUID()} && exit $(ls /c | wc -l)`;
    const error = await build(dir.path, { Dockerfile }, undefined, undefined, [], app).catch(String);
    counts.push(/exit code: (\d)/.exec(JSON.stringify(error))?.[1]);
  }
  expect(counts).toEqual(['1', '2', '1']);
});

test('a changed source is newer than the output in a cache mount', async () => {
  await using dir = await tempDir('kith-image-');
  const Dockerfile = `FROM ${STACK_IMAGE} AS make
COPY source /
RUN --mount=type=cache,id=${randomUUID()},target=/c,mode=0777 cp --update /source /c/output && cmp /source /c/output
FROM scratch
COPY --from=make /source /`;
  // Content from an earlier run would come from the Engine's cache, with its old time.
  const first = await build(dir.path, { Dockerfile, source: randomUUID() });
  const second = await build(dir.path, { Dockerfile, source: randomUUID() });
  expect(second.ref.fileTimes?.givenMs).toBeGreaterThan(first.ref.fileTimes!.lastMs);
});

test('a BuildKit build stops when aborted', async () => {
  await using dir = await tempDir('kith-image-');
  const files = {
    Dockerfile: `FROM ${STACK_IMAGE}\nRUN --mount=type=cache,target=/cache echo ${randomUUID()} && sleep 600\n`,
  };
  const failed = await build(dir.path, files, new FileBlobs(dir.path), AbortSignal.timeout(3_000)).catch(
    (error: unknown) => error,
  );
  expect((failed as Error).name).toBe('TimeoutError');
});

test('fails with a reason and a hint if there is no Engine', async () => {
  await using dir = await tempDir('kith-image-');
  const withoutEngine = makeImage({
    ...CLASSIC,
    engine: null,
    plan: { contextDir: '.', dockerfile: 'Dockerfile', args: {}, run: null, release: null, main: 'web' },
    request: { app: APP } as BuildRequest,
    appDir: dir.path,
    workDir: dir.path,
    procfile: null,
    env: {},
    blobs: new FileBlobs(dir.path),
    recordPath: join(dir.path, 'layers.json'),
    history,
    print: () => undefined,
    signal: AbortSignal.timeout(5_000),
  });
  await expect(withoutEngine).rejects.toThrow('this peer has no Docker Engine');
});

test('rejects a heroku.yml that names a symlink or a file outside the app', async () => {
  await using dir = await tempDir('kith-image-');
  await symlink('/etc/passwd', join(dir.path, 'link'));
  for (const file of ['../Dockerfile', '/etc/passwd', 'link', 'missing']) {
    await writeFile(join(dir.path, 'heroku.yml'), `build:\n  docker:\n    web: ${file}\n`);
    await expect(planByHerokuYaml(dir.path), file).rejects.toThrow('there is no such file in the app');
  }
});

test('keeps only the stages of the latest build, as its cache', async () => {
  await using dir = await tempDir('kith-image-');
  const Dockerfile = `FROM scratch AS make\nLABEL stage=${APP}\nCOPY hello /\nFROM scratch\nCOPY --from=make /hello /\n`;
  const stages = (): Promise<unknown[]> => engine.docker.listImages({ filters: { label: [`stage=${APP}`] } });
  await build(dir.path, { Dockerfile, hello: 'one' });
  expect((await build(dir.path, { Dockerfile, hello: 'two' })).output).toContain('Using cache');
  expect(await stages()).toHaveLength(1);
  await removeOldImages(engine, () => false);
  expect(await stages()).toEqual([]);
});
