import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import type { InstallSource } from '../../../src/api/endpoints/installs.ts';
import { readTar } from '../../../src/deploys/builds/read-tar.ts';
import { PlatformError } from '../../../src/errors.ts';
import { gunzipped } from '../../../outside/gunzipped.ts';
import { unpackError } from '../../deploys/lib/unpack-error.ts';
import { RoomKeeper } from '../../lib/files/keep-room.ts';
import type { Sources } from '../sources.ts';

const MIB_MAX = 1_024;
/** What a file or folder takes on a disk at least. Counting it also bounds their number. */
const BLOCK_BYTES = 4_096;

/** Writes the files of a Compose project into an empty folder. Other sources need none. */
export async function writeProject(
  source: InstallSource,
  dir: string,
  sources: Pick<Sources, 'read'>,
  signal: AbortSignal,
): Promise<void> {
  if (source.type === 'compose') await writeFile(join(dir, 'compose.yaml'), source.file);
  if (source.type !== 'compose_folder') return;
  await unpack(sources.read(source.upload), dir, signal).catch((error: unknown) => {
    throw unpackError(error, dir);
  });
}

/** Creates only files and folders. Without links, a path's text tells whether it lies inside `dir`. */
async function unpack(archive: Readable, dir: string, signal: AbortSignal): Promise<void> {
  using _ = { [Symbol.dispose]: (): void => void archive.destroy() };
  const room = new RoomKeeper(dir);
  let total = 0;
  for await (const { path, type, bytes, mode, content } of readTar(await gunzipped(archive))) {
    signal.throwIfAborted();
    const steps = path.split('/');
    if (path.startsWith('/') || steps.includes('..')) throw unusable(`"${path}" lies outside it`);
    if (type !== 'file' && type !== 'folder') throw unusable(`"${path}" is a link or a special file`);
    const cost = bytes + steps.length * BLOCK_BYTES;
    total += cost;
    if (total > MIB_MAX * 1024 ** 2) throw unusable(`it needs more than ${MIB_MAX} MiB`);
    await room.take(cost);
    const target = join(dir, path);
    await makeFolders(type === 'folder' ? target : dirname(target));
    if (type === 'folder') continue;
    await writeFile(target, content, { signal });
    await chmod(target, (mode & 0o777) | 0o600);
  }
}

/** Modes end up in images and volumes, so they must not depend on the agent's umask. */
export async function makeFolders(path: string): Promise<void> {
  const first = await mkdir(path, { recursive: true });
  if (first === undefined) return;
  for (let made = path; made.startsWith(first); made = dirname(made)) await chmod(made, 0o755);
}

function unusable(reason: string): PlatformError {
  return new PlatformError('invalid_params', `Cannot use the folder: ${reason}`, {
    hint: 'Run `kith compose:up` in the folder instead',
  });
}
