import { mkdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { packSlug } from '../../../agent/deploys/builds/slug-pack.ts';
import { feedTar } from '../../../agent/lib/archives/folder-tar.ts';
import { unpackTar } from '../../../agent/lib/archives/unpack-tar.ts';
import { readZstd } from '../../../agent/lib/archives/zstd-files.ts';
import { UNTIL_STUCK } from '../../../outside/run.ts';
import { appTar } from '../../../src/dynos/containers/app-tar.ts';
import { FileBlobs } from '../../api/file-blobs.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { writeFiles } from './build-peer.ts';

const NAMES = ['index.html', `deep/${'long'.repeat(40)}`];

async function pack(dir: string, timeMs?: number): Promise<string> {
  const blobs = new FileBlobs(dir);
  await writeFiles(join(dir, 'source'), Object.fromEntries(NAMES.map((name) => [name, 'text'])));
  const { id } = await packSlug(join(dir, 'source'), blobs, new AbortController().signal, { timeMs });
  return blobs.path(id);
}

test.each([1.7e12, 2.1e12, undefined])(
  'both runtimes give all files of a slug its time: %s',
  async (timeMs) => {
    await using dir = await tempDir();
    const slug = await pack(dir.path, timeMs);
    const out = join(dir.path, 'out');
    mkdirSync(out);
    await unpackTar(slug, out, null);
    await feedTar([appTar(readZstd(slug))], out, ['-x', '--no-same-owner'], UNTIL_STUCK);
    const paths = NAMES.flatMap((name) => [join(out, name), join(out, 'app', name)]);
    expect(paths.map((path) => statSync(path).mtimeMs)).toEqual(paths.map(() => timeMs ?? 1e12));
  },
);

test("the time changes only a slug's first 2 KiB, so a site reuses the rest", async () => {
  await using dir = await tempDir();
  const dated = await buffer(readZstd(await pack(dir.path, 1.7e12)));
  expect(dated.subarray(2_048).equals(await buffer(readZstd(await pack(dir.path))))).toBe(true);
});
