// @module-tag docker
import { randomBytes } from 'node:crypto';
import { promises } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { pack } from 'tar-stream';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { connectEngine } from '../../agent/lib/docker/engine.ts';
import { StackEngine } from '../../agent/lib/docker/stack-engine.ts';
import type { BlobId } from '../../src/ids.ts';
import type { Runtime } from '../../src/interfaces/runtime.ts';
import { tarOf as rawTarOf } from '../deploys/builds/tar-of.ts';
import { eventually } from '../helpers/eventually.ts';
import { digestOf, OWN_ARCHITECTURE } from '../helpers/images.ts';
import { dynoSpec } from '../dynos/runtimes/dyno-spec.ts';
import type { Recorder } from '../dynos/runtimes/recorder.ts';
import { keepBlob, makeLayer, makeSlug } from '../dynos/runtimes/slug.ts';
import { NoRoom } from '../../src/lib/limits/no-room.ts';
import { EngineStage } from './engine-stage.ts';
import type { OwnEngine } from './own-engine.ts';

const SMALL_MIB = 64;
const LARGE_MIB = 512;
const MIB = 1024 ** 2;

let stage: EngineStage;
let dir: string;
let engine: OwnEngine;
let runtime: Runtime;
let events: Recorder;

beforeAll(async () => {
  stage = await EngineStage.open({ disk: { type: 'tmpfs', mib: SMALL_MIB } });
  ({ dir, engine, runtime, events } = stage);
});
afterAll(() => stage[Symbol.asyncDispose]());

/** Random text, which compresses poorly. */
function noise(mib: number): string {
  return randomBytes((mib * MIB) / 2).toString('hex');
}

function tarOf(content: string): Promise<Buffer> {
  const tar = pack();
  tar.entry({ name: './content' }, content);
  tar.finalize();
  return buffer(tar);
}

async function imagesAndContainers(): Promise<readonly string[]> {
  const [images, containers] = await Promise.all([
    engine.docker('images', '-aq', '--no-trunc'),
    engine.docker('ps', '-aq', '--no-trunc', '--filter', 'label=kith.role=image'),
  ]);
  return [...images.split('\n'), ...containers.split('\n')].filter((id) => id !== '').toSorted();
}

test('a slug that does not fit fails cleanly, and starts once there is space', async () => {
  const before = await imagesAndContainers();
  const freeMiB = await engine.freeMiB();
  const layer = await makeLayer(dir, { small: 'layer' });
  const slug = await makeSlug(dir, { big: `${noise(SMALL_MIB * 2)}\n` }, [layer]);
  const refused = await runtime.prepare(slug).catch((error: unknown) => error);
  expect(refused).toMatchObject({ name: 'PlatformError', code: 'disk_full' });
  expect(String(refused)).toContain(slug.id);
  expect(String(refused)).toContain('no space left');
  await runtime.collect(new Set());
  await eventually(async () => expect(await imagesAndContainers()).toEqual(before), { withinMs: 60_000 });
  await eventually(async () => expect(await engine.freeMiB()).toBeGreaterThanOrEqual(freeMiB - 2), {
    withinMs: 60_000,
  });
  await engine.resizeDisk(LARGE_MIB);
  const wanted = dynoSpec(slug, 'cat small; echo; wc -c <big');
  await runtime.start(wanted);
  expect((await events.exited(wanted.dyno, 60_000)).status).toBe(0);
  expect(events.lines(wanted.dyno)).toEqual(['layer', `${SMALL_MIB * 2 * MIB + 1}`]);
  await runtime.remove(wanted.dyno);
  await runtime.collect(new Set());
  await engine.resizeDisk(SMALL_MIB);
}, 300_000);

test('an image with a sparse file larger than any disk is refused before the Engine gets it', async () => {
  const tar = rawTarOf([
    { path: 'pax', type: 'x', body: `40 GNU.sparse.realsize=${2 ** 50}\n` },
    { path: 'holes' },
  ]);
  const rootfs = { type: 'layers', diff_ids: [digestOf(tar)] };
  const path = join(dir, 'config.json');
  await writeFile(path, JSON.stringify({ architecture: OWN_ARCHITECTURE, os: 'linux', rootfs }));
  const layers = [await keepBlob(dir, tar)];
  await expect(
    runtime.prepare({ id: 'a'.repeat(64) as BlobId, path, layers, format: 'image' }),
  ).rejects.toMatchObject({
    code: 'disk_full',
    message: expect.stringContaining(`it needs ${2 ** 30 + 129} MiB`),
  });
}, 300_000);

test('when a dyno fills the disk, new dynos fail with a reason until it frees space', async () => {
  const slug = await makeSlug(dir, { file: 'x' });
  await runtime.prepare(slug);
  const freeMiB = await engine.freeMiB();
  // This dyno's output is lost, because the Engine keeps logs on the full disk. The loop also consumes space freed
  // later, such as by a container that the Engine failed to create.
  const greedy = dynoSpec(
    slug,
    'trap ": >rest; echo freed; exit 3" TERM; while :; do cat /dev/zero >>rest; sleep 0.1; done 2>/dev/null',
  );
  await runtime.start(greedy);
  await eventually(async () => expect(await engine.freeMiB()).toBe(0), { withinMs: 60_000 });
  const refused = await runtime.start(dynoSpec(slug, 'echo here')).catch((error: unknown) => error);
  expect(refused).toMatchObject({ code: 'disk_full' });
  expect(events.tags(greedy.dyno)).not.toContain('exited');
  await runtime.signal(greedy.dyno, 'SIGTERM');
  expect((await events.exited(greedy.dyno)).status).toBe(3);
  expect(events.lines(greedy.dyno)).toContain('freed');
  await runtime.remove(greedy.dyno);
  await eventually(async () => expect(await engine.freeMiB()).toBeGreaterThanOrEqual(freeMiB - 2), {
    withinMs: 60_000,
  });
  const again = dynoSpec(slug, 'echo here');
  await eventually(() => runtime.start(again).then(() => true), { withinMs: 60_000 });
  await events.line(again.dyno, 'here');
  await events.exited(again.dyno);
  await runtime.remove(again.dyno);
}, 300_000);

test("a stack that does not fit leaves no image and reports the Engine's message", async () => {
  const stack = new StackEngine(await connectEngine(engine.host));
  const { id, path } = await keepBlob(dir, await tarOf(noise(SMALL_MIB * 2)));
  const imported = (): Promise<void> =>
    stack.import('kith/test-stack:full', id, path, AbortSignal.timeout(120_000));
  await expect(imported()).rejects.toThrow('no space left');
  expect(await stack.image('kith/test-stack:full')).toBeNull();
  await engine.resizeDisk(LARGE_MIB);
  await imported();
  expect(await stack.image('kith/test-stack:full')).toEqual({ blob: id });
  await engine.docker('rmi', 'kith/test-stack:full');
  await engine.resizeDisk(SMALL_MIB);
}, 300_000);

test("a chore unpacks no stack, slug or image into the disk's reserve, but a start does", async () => {
  // The Engine's disk is mounted only in its own namespace.
  const inside = `${/\/proc\/\d+/.exec(engine.namespace().join())?.[0]}/root`;
  const { statfs } = promises;
  const spy = vi.spyOn(promises, 'statfs').mockImplementation((path) => statfs(inside + String(path)));
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
  // Its reserve is 300 MiB.
  await engine.resizeDisk(900);
  engine.beside('fallocate', ['-l', `${(await engine.freeMiB()) - 310}M`, join(dir, 'engine/data/photos')]);
  await eventually(async () => expect(await engine.freeMiB()).toBeLessThan(312));
  const plain = await makeSlug(dir, { zeros: '\0'.repeat(20 * MIB) });
  const root = await keepBlob(dir, await tarOf('\0'.repeat(20 * MIB)));
  const image = await stage.image({ files: { zeros: '\0'.repeat(20 * MIB) } });
  const before = await imagesAndContainers();
  for (const slug of [plain, { ...plain, root }, image])
    await expect(runtime.prepare({ ...slug, isChore: true })).rejects.toThrow(NoRoom);
  expect(await imagesAndContainers()).toEqual(before);
  for (const slug of [plain, { ...plain, root }, image]) await runtime.prepare(slug);
  for (const slug of [plain, { ...plain, root }, image]) await runtime.prepare({ ...slug, isChore: true });
}, 300_000);
