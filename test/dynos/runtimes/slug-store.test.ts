import { existsSync, readdirSync } from 'node:fs';
import { lstat, mkdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { SlugStore } from '../../../agent/dynos/runtimes/process/slug-store.ts';
import { SLUG_UID } from '../../../agent/dynos/runtimes/process/users.ts';
import { rot } from '../../helpers/rot.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { keepBlob, makeLayer, makeSlug } from './slug.ts';

const unpackUid = process.getuid?.() === 0 ? SLUG_UID : null;

test('copies have the content, links and modes of the slug, and do not share files', async () => {
  await using temp = await tempDir();
  const store = await SlugStore.open(join(temp.path, 'slugs'), unpackUid);
  const slug = await makeSlug(temp.path, { 'bin/run': '#!/bin/sh', 'a b/ü': 'text' });
  await store.prepare(slug);
  for (const name of ['spare', 'copied']) {
    const dest = join(temp.path, name);
    await store.copyTo(slug, dest);
    expect((await lstat(join(dest, 'bin/run'))).mode & 0o777).toBe(0o755);
    expect(await readFile(join(dest, 'a b/ü'), 'utf8')).toBe('text');
    await writeFile(join(dest, 'a b/ü'), 'changed');
  }
});

test('replaces a used spare copy, unless the slug has been removed', async () => {
  await using temp = await tempDir();
  const dir = join(temp.path, 'slugs');
  const store = await SlugStore.open(dir, unpackUid);
  const slug = await makeSlug(temp.path, { file: 'text' });
  await store.prepare(slug);
  await store.copyTo(slug, join(temp.path, 'dyno'));
  expect(readdirSync(dir)).toEqual([`.sum-${slug.id}`, slug.id]);
  await store.respare(slug.id);
  expect(readdirSync(dir).toSorted()).toEqual([`.spare-${slug.id}`, `.sum-${slug.id}`, slug.id]);
  await store.collect(new Set());
  await store.respare(slug.id);
  expect(readdirSync(dir)).toEqual([]);
});

test('reports a damaged slug and leaves no files', async () => {
  await using temp = await tempDir();
  const store = await SlugStore.open(join(temp.path, 'slugs'), unpackUid);
  const slug = await makeSlug(temp.path, { file: 'x'.repeat(100_000) });
  const bytes = await readFile(slug.path);
  await writeFile(slug.path, bytes.subarray(0, bytes.length / 2));
  await expect(store.prepare(slug)).rejects.toThrow(`Cannot unpack slug "${slug.id}"`);
  expect(readdirSync(join(temp.path, 'slugs'))).toEqual([]);
});

test('rejects device nodes in a slug, even if the agent is root', { tags: ['root'] }, async () => {
  await using temp = await tempDir();
  const store = await SlugStore.open(join(temp.path, 'slugs'), unpackUid);
  const tree = join(temp.path, 'tree');
  await mkdir(tree);
  const run = promisify(execFile);
  await run('mknod', [join(tree, 'null'), 'c', '1', '3']);
  const { stdout } = await run('tar', ['-c', '-C', tree, '.'], { encoding: 'buffer' });
  await expect(store.prepare({ ...(await keepBlob(temp.path, stdout)), layers: [] })).rejects.toThrow(
    'Cannot mknod',
  );
});

test('collects unused slugs, and removes unfinished directories at the next start', async () => {
  await using temp = await tempDir();
  const dir = join(temp.path, 'slugs');
  const store = await SlugStore.open(dir, unpackUid);
  const [one, two] = [await makeSlug(temp.path, { one: '1' }), await makeSlug(temp.path, { two: '2' })];
  await store.prepare(one);
  await store.prepare(two);
  await store.collect(new Set([two.id]));
  expect(existsSync(join(dir, one.id))).toBe(false);
  await mkdir(join(dir, '.unfinished-x'));
  await SlugStore.open(dir, unpackUid);
  expect(readdirSync(dir).toSorted()).toEqual([`.spare-${two.id}`, `.sum-${two.id}`, two.id]);
});

test('overlays a slug on its layers, which are unpacked once and never modified', async () => {
  await using temp = await tempDir();
  const dir = join(temp.path, 'slugs');
  const store = await SlugStore.open(dir, unpackUid);
  const node = await makeLayer(temp.path, { 'rt/bin/node': '#!/bin/sh', 'rt/both': 'layer' });
  for (const text of ['first', 'second']) {
    const slug = await makeSlug(temp.path, { 'web.js': text, 'rt/both': text }, [node]);
    await store.prepare(slug);
    for (const name of ['spare', 'copied']) {
      const dest = join(temp.path, `${name}-${text}`);
      await store.copyTo(slug, dest);
      expect(await readFile(join(dest, 'web.js'), 'utf8')).toBe(text);
      expect(await readFile(join(dest, 'rt/both'), 'utf8')).toBe(text);
      expect((await lstat(join(dest, 'rt/bin/node'))).mode & 0o777).toBe(0o755);
      await writeFile(join(dest, 'rt/bin/node'), 'changed');
    }
    expect(await readFile(join(dir, slug.id, 'rt/bin/node'), 'utf8')).toBe('#!/bin/sh');
  }
  expect(await readFile(join(dir, node.id, 'rt/both'), 'utf8')).toBe('layer');
  await store.collect(new Set([node.id]));
  expect(readdirSync(dir)).toEqual([`.sum-${node.id}`, node.id]);
});

test.each([
  ['empty', truncate],
  ['rotten', rot],
  ['missing', rm],
])('unpacks a slug again if a file is %s', async (_, harm) => {
  await using temp = await tempDir();
  const dir = join(temp.path, 'slugs');
  const slug = await makeSlug(temp.path, { own: 'text' }, [await makeLayer(temp.path, { shared: 'text' })]);
  await (await SlugStore.open(dir, unpackUid)).prepare(slug);
  const store = await SlugStore.open(dir, unpackUid);
  const files = [`${slug.id}/own`, `${slug.id}/shared`, `.spare-${slug.id}/own`];
  for (const [round, file] of files.entries()) {
    await harm(join(dir, file));
    await store.prepare(slug, round > 0);
    for (const each of files) expect(await readFile(join(dir, each), 'utf8')).toBe('text');
  }
});

test('uses a whole tree without its archive, but not a tree that has no checksum', async () => {
  await using temp = await tempDir();
  const dir = join(temp.path, 'slugs');
  const store = await SlugStore.open(dir, unpackUid);
  const slug = await makeSlug(temp.path, { file: randomBytes(9_000).toString('hex') });
  await store.prepare(slug);
  await rot(slug.path);
  await store.prepare(slug, true);
  await rm(join(dir, `.sum-${slug.id}`));
  await expect(store.prepare(slug, true)).rejects.toThrow('is damaged');
});
