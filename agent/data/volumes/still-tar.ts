import { createWriteStream } from 'node:fs';
import { opendir, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { RunError } from '../../../outside/run.ts';
import type { StillTree } from '../../../src/interfaces/still-trees.ts';
import { tarOutput } from '../../lib/archives/folder-tar.ts';
import { PACK_VOLUME } from '../lib/volume-tar.ts';

const FILE_CHANGED = 1;

/** Streams a writer's still tree as a tar. It follows the links that stand for resting folders, and no others. */
export async function* stillTar({ folder, inPlace = [], signal }: StillTree): AsyncGenerator<Buffer> {
  const resting = new Set(inPlace.map((path) => path.slice(0, path.lastIndexOf('/'))));
  const [single, whole] = [join(dirname(folder), 'single.list'), join(dirname(folder), 'whole.list')];
  try {
    await pipeline(busyNames(folder, '', resting), createWriteStream(single), { signal });
    await pipeline(
      resting.values().map((path) => entryOf(`${path}/.`)),
      createWriteStream(whole),
    );
    const lists = [
      '--null',
      '--no-recursion',
      `--files-from=${single}`,
      '--recursion',
      `--files-from=${whole}`,
    ];
    yield* tarOutput(folder, [...PACK_VOLUME, ...lists], { signal });
  } catch (error) {
    // The tree's own check finds such a file, and repeats the reading.
    if (!(error instanceof RunError) || error.status !== FILE_CHANGED) throw error;
  } finally {
    for (const list of [single, whole]) await rm(list, { force: true });
  }
}

/** @param path of a folder, in latin1 */
async function* busyNames(root: string, path: string, resting: ReadonlySet<string>): AsyncGenerator<Buffer> {
  if (resting.has(path)) return;
  yield entryOf(path);
  const place = Buffer.concat([Buffer.from(root), Buffer.from(path, 'latin1')]);
  for await (const entry of await opendir(place, { encoding: 'latin1' })) {
    const inner = `${path}/${entry.name}`;
    if (entry.isDirectory()) yield* busyNames(root, inner, resting);
    else if (!resting.has(inner)) yield entryOf(inner);
  }
}

function entryOf(path: string): Buffer {
  return Buffer.from(`.${path}\0`, 'latin1');
}
