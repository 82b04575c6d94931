import { execFileSync } from 'node:child_process';
import { createReadStream, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { packUpload } from '../../../agent/deploys/builds/pack-upload.ts';
import { liftOnlyFolder } from '../../../agent/deploys/builds/app-tree.ts';
import { placeApp } from '../../../agent/deploys/builds/layout/place-app.ts';
import { FileBlobs } from '../../api/file-blobs.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const NEVER = new AbortController().signal;

/** Packs a folder as a client would. */
function archiveOf(dir: string, name: string, files: Readonly<Record<string, string>>): string {
  const root = join(dir, name);
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(join(root, path, '..'), { recursive: true });
    writeFileSync(join(root, path), content);
  }
  execFileSync('tar', ['-czf', `${root}.tgz`, '-C', root, '.']);
  return `${root}.tgz`;
}

test('accepts an uploaded slug with or without a top-level app folder', async () => {
  // A restrictive umask, as on hardened hosts.
  const before = process.umask(0o077);
  onTestFinished(() => void process.umask(before));
  await using dir = await tempDir('kith-upload-');
  const blobs = new FileBlobs(dir.path);
  const scratch = join(dir.path, 'scratch');
  const pack = (archive: string) => packUpload(createReadStream(archive), scratch, blobs, 'x64', NEVER);
  const plain = await pack(archiveOf(dir.path, 'plain', { 'server.js': 'x' }));
  const inFolder = await pack(archiveOf(dir.path, 'heroku', { 'app/server.js': 'x' }));
  expect(inFolder.id).toBe(plain.id);
  expect(plain.arch).toBe('any');
  const binary = await pack(archiveOf(dir.path, 'binary', { server: '\x7fELF and so on' }));
  expect(binary.arch).toBe('x64');
  expect(readdirSync(scratch)).toEqual([]);
});

test('rejects empty and invalid archives and leaves no files behind', async () => {
  await using dir = await tempDir('kith-upload-');
  const blobs = new FileBlobs(dir.path);
  mkdirSync(join(dir.path, 'empty'));
  const empty = archiveOf(dir.path, 'empty', {});
  await expect(
    packUpload(createReadStream(empty), join(dir.path, 'scratch'), blobs, 'x64', NEVER),
  ).rejects.toThrow('its archive is empty');
  writeFileSync(join(dir.path, 'text'), 'no archive'.repeat(200));
  await expect(
    packUpload(createReadStream(join(dir.path, 'text')), join(dir.path, 'scratch'), blobs, 'x64', NEVER),
  ).rejects.toThrow();
  expect([blobs.list(), readdirSync(join(dir.path, 'scratch'))]).toEqual([[], []]);
});

test('unwraps a single top-level folder', async () => {
  await using dir = await tempDir('kith-upload-');
  const root = join(dir.path, 'app');
  mkdirSync(join(root, 'shop-cafe', 'lib'), { recursive: true });
  writeFileSync(join(root, 'shop-cafe', 'Procfile'), 'web: x');
  await liftOnlyFolder(root);
  expect(readdirSync(root).sort()).toEqual(['Procfile', 'lib']);
  await liftOnlyFolder(root);
  expect(readdirSync(root).sort()).toEqual(['Procfile', 'lib']);
});

test.each(['apps/shop', "Bo's shop"])(
  'an uploaded slug keeps the buffering of its app in %s',
  async (folder) => {
    await using dir = await tempDir('kith-upload-');
    archiveOf(dir.path, 'slug', { [`${folder}/.kith/buffering`]: '' });
    const layout = { folder, context: 'root' } as Parameters<typeof placeApp>[1]['layout'];
    await placeApp(join(dir.path, 'slug'), { layout }, () => {});
    const source = createReadStream(archiveOf(dir.path, 'slug', {}));
    const packed = await packUpload(source, join(dir.path, 'scratch'), new FileBlobs(dir.path), 'x64', NEVER);
    expect(packed.wantsBuffering).toBe(true);
  },
);
