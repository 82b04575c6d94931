import { hash } from 'node:crypto';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { extract } from 'tar-stream';
import { run, UNTIL_STUCK } from '../../../../outside/run.ts';
import { TYPE_BYTES_MAX } from '../../../../src/data/volumes/surplus-copies.ts';
import type { LeftFiles } from '../../../../src/interfaces/runtime.ts';
import { isWithin } from '../../../../src/lib/limits/mount-paths.ts';
import { DATABASE_PARTS, type UnkeptData, unkeptPaths } from '../../../../src/lib/reports/unkept-data.ts';
import { TAR_ENV } from '../../../lib/archives/folder-tar.ts';
import { innerMounts } from './copy-out.ts';

const LISTING = { ...UNTIL_STUCK, env: TAR_ENV, bytesMax: 64 * 2 ** 20 };
/** SQLite makes the `-shm` file again. */
const FILES = ['-type', 'f', '!', '-name', '*-shm'];

/** `writtenAt` is the latest time of a file, in wall ms. It is 0 without files. */
export async function measureFolder(
  dir: string,
): Promise<{ readonly bytes: number; readonly writtenAt: number }> {
  const listing = await run('find', [dir, ...FILES, '-printf', '%s %Ts\n'], LISTING);
  let [bytes, writtenAt] = [0, 0];
  for (const [, size, seconds] of listing.matchAll(/(\d+) (-?\d+)\n/g)) {
    bytes += Number(size);
    writtenAt = Math.max(writtenAt, Number(seconds) * 1_000, 1);
  }
  return { bytes, writtenAt };
}

/** A checksum of the names and contents of a folder's files. */
export async function sumOfFolder(dir: string): Promise<string> {
  const sums = await run('find', ['.', ...FILES, '-exec', 'sha256sum', '{}', '+'], { ...LISTING, cwd: dir });
  return hash('sha256', sums.split('\n').sort().join('\n'));
}

/**
 * The bytes of an exited dyno's data. It must read a folder for that, and stops once it has counted `bytesMax`.
 * @param mounts the paths of other volumes, which do not count
 */
export async function measureLeft(
  files: LeftFiles,
  all: readonly UnkeptData[],
  mounts: readonly string[] = [],
  bytesMax: number = TYPE_BYTES_MAX,
): Promise<number> {
  let bytes = 0;
  for (const data of all) {
    const inner = innerMounts(data, mounts);
    const paths = unkeptPaths(data).flatMap((path) => DATABASE_PARTS.map((end) => path + end));
    for (const path of data.isWhole ? [data.folder] : paths) {
      const tar = await files(path, data.isWhole ? 'folder' : 'file');
      if (tar === null) continue;
      try {
        for await (const entry of pipeline(tar, extract(), () => {})) {
          const { name, size } = entry.header;
          if (!inner.some((mount) => isWithin(mount, join(path, name)))) bytes += size;
          if (!data.isWhole || bytes > bytesMax) break;
          entry.resume();
        }
      } finally {
        tar.destroy();
      }
    }
  }
  return bytes;
}
