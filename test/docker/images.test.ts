// @module-tag docker
import { execFile } from 'node:child_process';
import { createHash, randomBytes, randomUUID } from 'node:crypto';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { uptime } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { LeaseFiles } from '../../agent/peer/lease-files.ts';
import { openDockerRuntime } from '../../agent/dynos/runtimes/docker/docker-runtime.ts';
import { SlugImages } from '../../agent/dynos/runtimes/docker/images/slug-images.ts';
import { connectEngine } from '../../agent/lib/docker/engine.ts';
import { findStackEngine, rootName } from '../../agent/lib/docker/stack-engine.ts';
import type { BlobId } from '../../src/ids.ts';
import { STACK_IMAGE } from '../../src/api/stack.ts';
import type { DynoSpec, Runtime } from '../../src/interfaces/runtime.ts';
import type { SlugFiles } from '../../src/interfaces/slug-files.ts';
import { tarOf } from '../helpers/images.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { Recorder } from '../dynos/runtimes/recorder.ts';
import { keepBlob, makeLayer, makeSlug } from '../dynos/runtimes/slug.ts';
import { OwnEngine } from './own-engine.ts';
import { TINY_STACK } from './tiny-stack.ts';
import { dynoSpec } from '../dynos/runtimes/dyno-spec.ts';

const run = promisify(execFile);
const log = pino({ level: 'silent' });
const buffered = { encoding: 'buffer', maxBuffer: 512 * 1024 * 1024 } as const;

let dir: Awaited<ReturnType<typeof tempDir>>;
let runtime: Runtime;
let events: Recorder;

beforeAll(async () => {
  dir = await tempDir('kith-docker-images-');
  runtime = await openDockerRuntime({ dir: `${dir.path}/data`, log, stackImage: STACK_IMAGE });
  events = new Recorder(runtime);
});
afterAll(async () => {
  await runtime.shutdown();
  await runtime.collect(new Set());
  await dir[Symbol.asyncDispose]();
});

async function linesOf(wanted: DynoSpec): Promise<string[]> {
  await runtime.start(wanted);
  await events.exited(wanted.dyno);
  await runtime.remove(wanted.dyno);
  return events.lines(wanted.dyno);
}

/** Ids of the images labelled with this slug. */
async function imagesOf(slug: SlugFiles): Promise<string[]> {
  const { stdout } = await run('docker', ['images', '-q', '--filter', `label=kith.slug=${slug.id}`]);
  return stdout.split('\n').filter((id) => id !== '');
}

/** Ids of the images that were imported from this root. */
async function importsOf(root: { id: string }): Promise<string[]> {
  const { stdout } = await run('docker', ['images', '-q', '--filter', `reference=${rootName('*', root.id)}`]);
  return [...new Set(stdout.split('\n').filter((id) => id !== ''))];
}

/** A small stack that has this text in /version. */
async function makeRoot(version: string) {
  const { stdout } = await run('docker', ['run', '--rm', STACK_IMAGE, 'sh', '-c', TINY_STACK], buffered);
  const tar = join(dir.path, 'root.tar');
  await writeFile(tar, stdout);
  await writeFile(join(dir.path, 'version'), `${version}\n`);
  await run('tar', ['-rf', tar, '-C', dir.path, 'version']);
  return await keepBlob(dir.path, await readFile(tar));
}

/** Creates a minimal single-layer image with a shell. */
async function makeImage(config: object): Promise<SlugFiles> {
  const { stdout } = await run('docker', ['run', '--rm', STACK_IMAGE, 'sh', '-c', TINY_STACK], buffered);
  const layer = await keepBlob(dir.path, stdout);
  const diffId = `sha256:${createHash('sha256').update(stdout).digest('hex')}`;
  const text = JSON.stringify({
    architecture: process.arch === 'arm64' ? 'arm64' : 'amd64',
    os: 'linux',
    config,
    rootfs: { type: 'layers', diff_ids: [diffId] },
    history: [],
  });
  const id = createHash('sha256').update(text).digest('hex') as BlobId;
  const path = join(dir.path, `${id}.json`);
  await writeFile(path, text);
  return { id, path, layers: [layer], format: 'image' };
}

test('applies layers in order with the slug on top, all owned by the dyno user', async () => {
  const one = await makeLayer(dir.path, { 'runtime/a': 'one', 'runtime/b': 'one', c: 'one' });
  const two = await makeLayer(dir.path, { 'runtime/b': 'two', 'bin/tool': '#!/bin/sh\necho tool' });
  const slug = await makeSlug(dir.path, { c: 'slug' }, [one, two]);
  const command = 'cat runtime/a; echo; cat runtime/b; echo; cat c; echo; bin/tool; stat -c %U runtime/a';
  expect(await linesOf(dynoSpec(slug, command))).toEqual(['one', 'two', 'slug', 'tool', 'dyno']);
});

test('slugs that ship a stack run on it and share one image of it', async () => {
  const { stdout } = await run('docker', ['run', '--rm', STACK_IMAGE, 'sh', '-c', TINY_STACK], buffered);
  const root = await keepBlob(dir.path, stdout);
  // Every image that is built on a stack inherits its label, and must not pass for the stack.
  await runtime.prepare(await makeImage({ Labels: { 'kith.stack': root.id } }));
  const slugs = await Promise.all([1, 2].map(() => makeSlug(dir.path, { own: randomUUID() })));
  const command = 'test -f own && echo mine; command -v git || echo no git';
  for (const slug of slugs) {
    expect(await linesOf(dynoSpec({ ...slug, root }, command))).toEqual(['mine', 'no git']);
  }
  expect(await importsOf(root)).toHaveLength(1);
  await runtime.collect(new Set([slugs[1]!.id, root.id]));
  expect(await importsOf(root)).toHaveLength(1);
  await runtime.collect(new Set());
  expect(await importsOf(root)).toEqual([]);
});

test('a slug runs on two roots side by side, and its images go with their root', async () => {
  const [old, next] = [await makeRoot('old'), await makeRoot('next')];
  const layer = await makeLayer(dir.path, { shared: randomUUID() });
  const slug = await makeSlug(dir.path, { own: randomUUID() }, [layer]);
  await Promise.all([old, next].map((root) => runtime.prepare({ ...slug, root })));
  const command = 'echo $(</version)';
  expect(await linesOf(dynoSpec({ ...slug, root: old }, command))).toEqual(['old']);
  expect(await linesOf(dynoSpec({ ...slug, root: next }, command))).toEqual(['next']);
  await runtime.collect(new Set([slug.id, layer.id, next.id]));
  expect(await importsOf(old)).toEqual([]);
  expect(await imagesOf(slug)).toHaveLength(1);
  expect(await imagesOf({ ...slug, id: layer.id })).toHaveLength(1);
  for (const { path } of [slug, layer, next]) await rm(path);
  await expect(runtime.prepare({ ...slug, root: next })).resolves.toBeUndefined();
});

test('apps and the stack keeper import a root once, and a replaced stack is collected', async () => {
  const [root, next] = [await makeRoot('shared'), await makeRoot('newer')];
  const slugs = await Promise.all([1, 2].map(() => makeSlug(dir.path, { own: randomUUID() })));
  const stacks = (await findStackEngine())!;
  const name = rootName('keeper', root.id);
  const { signal } = new AbortController();
  await Promise.all([
    ...slugs.map((slug) => runtime.prepare({ ...slug, root })),
    stacks.import(name, root.id, root.path, signal),
  ]);
  expect(await importsOf(root)).toHaveLength(1);
  await runtime.collect(new Set());
  await stacks.import(name, next.id, next.path, signal);
  await stacks.untag(name);
  await runtime.collect(new Set());
  expect((await run('docker', ['images', '-qa', '--filter', `label=kith.stack=${root.id}`])).stdout).toBe('');
});

test("two slugs share a layer's image, which stays while either slug is kept", async () => {
  const layer = await makeLayer(dir.path, { shared: randomUUID() });
  const one = await makeSlug(dir.path, { own: randomUUID() }, [layer]);
  const two = await makeSlug(dir.path, { own: randomUUID() }, [layer]);
  await Promise.all([runtime.prepare(one), runtime.prepare(two)]);
  await runtime.collect(new Set([two.id]));
  expect(await imagesOf(one)).toEqual([]);
  expect(await imagesOf(two)).toHaveLength(1);
  await rm(layer.path);
  expect(await linesOf(dynoSpec(two, 'test -f shared && echo shared'))).toEqual(['shared']);
  await expect(runtime.prepare(one)).resolves.toBeUndefined();
  await runtime.collect(new Set());
  const failed = await runtime.prepare(one).catch((error: unknown) => error);
  expect(failed).toMatchObject({ code: 'not_found' });
  expect(String(failed)).toContain(layer.path);
});

test('a volume replaces a file or link, and the folders above it stay as they are', async () => {
  const tar = await tarOf({
    'real/': { type: 'directory', mode: 0o750 },
    'real/file': 'x',
    via: { type: 'symlink', linkname: 'real' },
    link: { type: 'symlink', linkname: '/etc' },
  });
  const slug: SlugFiles = { ...(await keepBlob(dir.path, tar)), layers: [], format: 'slug' };
  const paths = ['/app/via/file', '/app/link', '/app/new'];
  const volumes = paths.map((path) => ({ path, source: join(dir.path, randomUUID()) }));
  for (const { source } of volumes) await mkdir(source);
  await runtime.prepare(slug, undefined, paths);
  const prepared = await imagesOf(slug);
  const command = 'touch real/file/a link/a new/a && stat -c "%U %a %F" . real via';
  expect(await linesOf({ ...dynoSpec(slug, command), volumes })).toEqual([
    'dyno 755 directory',
    'dyno 750 directory',
    'dyno 777 symbolic link',
  ]);
  for (const { source } of volumes) expect(await readFile(join(source, 'a'), 'utf8')).toBe('');
  expect(await imagesOf(slug)).toEqual(prepared);
});

test('on the containerd store, a slug, its layer and its mount points do not read the stack', async () => {
  await using own = await OwnEngine.start(join(dir.path, 'engine'), null, 'current');
  const engine = await connectEngine(own.host);
  const closing = new AbortController().signal;
  const images = new SlugImages({ engine, peer: 'self', stackImage: own.image, closing, log, dir: dir.path });
  const stackBytes = 20_000_000;
  const root = await makeRoot(randomBytes(stackBytes / 2).toString('hex'));
  await images.prepare({ ...(await makeSlug(dir.path, { line: 'one' })), root });
  const layer = await makeLayer(dir.path, { shared: 'layer ' });
  const slug = { ...(await makeSlug(dir.path, { line: 'two', data: '' }, [layer])), root };
  const before = await own.bytesRead();
  const image = await images.withFolders(await images.prepare(slug), slug, ['/app/data']);
  expect((await own.bytesRead()) - before).toBeLessThan(stackBytes / 4);
  const command = ['sh', '-c', 'cd /app/data && cat ../shared ../line'];
  expect(await own.docker('run', '--rm', '--network=none', image, ...command)).toBe('layer two');
  await images.collect(new Set());
  expect(await engine.listImages({ all: true })).toHaveLength(1);
}, 300_000);

test('builds on a stack whose import ended before containerd had unpacked it', async () => {
  const folder = join(dir.path, 'packed');
  await using own = await OwnEngine.start(folder, null, 'current');
  const engine = await connectEngine(own.host);
  const [layer = ''] = (await engine.getImage(own.image).inspect()).RootFS.Layers ?? [];
  await run('ctr', ['-a', join(folder, 'containerd.sock'), '-n', 'moby', 'snapshots', 'rm', layer]);
  const closing = new AbortController().signal;
  const images = new SlugImages({ engine, peer: 'self', stackImage: own.image, closing, log, dir: dir.path });
  const image = await images.prepare(await makeSlug(dir.path, { line: 'one' }));
  expect(await engine.listContainers({ all: true })).toEqual([]);
  expect(await own.docker('run', '--rm', '--network=none', image, 'cat', '/app/line')).toBe('one');
}, 300_000);

test('rebuilds a slug image that was removed from the Engine', async () => {
  const slug = await makeSlug(dir.path, { file: randomUUID() });
  await runtime.prepare(slug);
  await run('docker', ['rmi', '-f', ...(await imagesOf(slug))]);
  const spec = dynoSpec(slug, 'test -f file && echo here');
  expect(await linesOf(spec)).toEqual(['here']);
  expect(events.of(spec.dyno)[0]).toMatchObject({ warnings: [expect.stringContaining('has rebuilt it')] });
});

test('rejects a damaged slug and leaves no image or container', async () => {
  const whole = await makeSlug(dir.path, { file: 'x' });
  const id = createHash('sha256').update('damaged').digest('hex') as BlobId;
  const path = join(dir.path, 'damaged.tar.zst');
  await writeFile(path, 'this is no zstd');
  const damaged: SlugFiles = { ...whole, id, path };
  await expect(runtime.prepare(damaged)).rejects.toMatchObject({ name: 'PlatformError' });
  expect(await imagesOf(damaged)).toEqual([]);
  const { stdout } = await run('docker', ['ps', '-aq', '--filter', `label=kith.slug=${id}`]);
  expect(stdout.trim()).toBe('');
});

test('an image without bash runs exec-form and shell commands as non-root, with config vars', async () => {
  const image = await makeImage({ Env: ['PATH=/usr/bin', 'OWN=image'], WorkingDir: '/tmp', User: 'root' });
  const words = '["/bin/sh", "-c", "echo $0 $OWN $CONFIG $DYNO", "a b"]';
  const lines = await linesOf(dynoSpec(image, words, { env: { CONFIG: 'x y' } }));
  expect(lines).toEqual(['a b image x y worker.1']);
  expect(await linesOf(dynoSpec(image, 'echo "$CONFIG"', { env: { CONFIG: 'z' } }))).toEqual(['z']);
  const ids = await linesOf(
    dynoSpec(image, 'while read -r name ids; do [ $name = Uid: ] && echo $ids; done </proc/self/status'),
  );
  expect(ids).toEqual(['61000 61000 61000 61000']);
  await expect(runtime.start(dynoSpec(image, '["broken'))).rejects.toMatchObject({ code: 'invalid_params' });
});

test('exec and copy work in dynos that run a container image', async () => {
  const image = await makeImage({ Env: ['PATH=/usr/bin', 'OWN=image2'] });
  const wanted = dynoSpec(image, '["/bin/sh", "-c", "echo up; sleep 1000; true"]', { env: { CONFIG: 'x' } });
  await runtime.start(wanted);
  await events.line(wanted.dyno, 'up');
  const { stdio, ended } = await runtime.exec(wanted.dyno, {
    command: 'echo $OWN $CONFIG; exit 3',
    env: {},
    tty: null,
  });
  stdio.end();
  let said = '';
  for await (const data of stdio as AsyncIterable<Buffer>) said += data.toString();
  expect(said).toBe('image2 x\n');
  expect((await ended).status).toBe(3);
  const listed = await runtime.exec(wanted.dyno, {
    command: '["/bin/sh", "-c", "exit 4"]',
    env: {},
    tty: null,
  });
  listed.stdio.end().resume();
  expect((await listed.ended).status).toBe(4);
  const tar = await runtime.copyOut(wanted.dyno, '/etc/passwd');
  const chunks: Buffer[] = [];
  for await (const data of tar as AsyncIterable<Buffer>) chunks.push(data);
  expect(Buffer.concat(chunks).toString('latin1')).toContain('root:x:0');
  await runtime.signal(wanted.dyno, 'SIGTERM');
  expect((await events.exited(wanted.dyno)).status).toBe(143);
  await runtime.remove(wanted.dyno);
});

test('kills an image dyno when its lease ends', async () => {
  const leases = new LeaseFiles(join(dir.path, 'leases'), join(dir.path, 'run'));
  const spec = dynoSpec(await makeImage({}), 'echo ready; kill -STOP $$');
  leases.extend(spec.dyno, (uptime() + 600) * 1_000);
  await runtime.start({ ...spec, leaseFile: leases.path(spec.dyno) });
  await events.line(spec.dyno, 'ready');
  leases.extend(spec.dyno, uptime() * 1_000);
  expect((await events.exited(spec.dyno)).status).toBe(137);
  await runtime.remove(spec.dyno);
});

test('kills an image that is its own init when its lease ends, and no other dyno', async () => {
  const leases = new LeaseFiles(join(dir.path, 'leases'));
  const image = await makeImage({ Env: ['S6_VERBOSITY=1'] });
  const start = async (): Promise<DynoSpec> => {
    const spec = dynoSpec(image, 'echo "pid $$"; sh -c \'kill -STOP $$\'; echo over');
    const container = { isPulled: true, mayBeRoot: false, files: [] };
    leases.extend(spec.dyno, (uptime() + 600) * 1_000);
    await runtime.start({ ...spec, container, leaseFile: leases.path(spec.dyno) });
    await events.line(spec.dyno, 'pid 1');
    return spec;
  };
  const [ending, other] = [await start(), await start()];
  leases.extend(ending.dyno, uptime() * 1_000);
  expect((await events.exited(ending.dyno)).status).toBe(137);
  expect(events.lines(ending.dyno)).toEqual(['pid 1']);
  // The runtime also kills a dyno whose guard has exited, which would prove nothing.
  const guard = await run('docker', ['ps', '-q', '--filter', `volume=${leases.path(ending.dyno)}`]);
  expect(guard.stdout).not.toBe('');
  expect(await runtime.stats(other.dyno)).not.toBeNull();
  for (const { dyno } of [ending, other]) await Promise.all([runtime.remove(dyno), leases.remove(dyno)]);
});

test('a guarded image can log through process 1, and dies once its lease gets an end', async () => {
  const leases = new LeaseFiles(join(dir.path, 'leases'));
  const spec = dynoSpec(await makeImage({}), "echo cron >/proc/1/fd/1; sh -c 'kill -STOP $$'; echo over");
  const container = { isPulled: true, mayBeRoot: false, files: [] };
  leases.extend(spec.dyno, Infinity);
  await runtime.start({ ...spec, container, leaseFile: leases.path(spec.dyno) });
  await events.line(spec.dyno, 'cron');
  leases.extend(spec.dyno, uptime() * 1_000);
  expect((await events.exited(spec.dyno)).status).toBe(137);
  await Promise.all([runtime.remove(spec.dyno), leases.remove(spec.dyno)]);
});
