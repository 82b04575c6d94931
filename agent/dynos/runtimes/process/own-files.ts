import { lstat, realpath } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { run } from '../../../../outside/run.ts';
import type { LeftFiles } from '../../../../src/interfaces/runtime.ts';
import type { FileScan } from '../../../../src/lib/reports/unkept-data.ts';
import { TAR_ENV, tarOutput } from '../../../lib/archives/folder-tar.ts';
import { unlessMissing } from '../../../lib/files/disk.ts';
import { parseScan, SCAN_BYTES_MAX, SCAN_MS_MAX, scanArgs } from '../lib/scan-files.ts';
import type { DynoFiles } from './dyno-files.ts';

/** Runs as the dyno's user, but outside it: an exec command would run the app's profile scripts. */
export async function scanProcessFiles({ app }: DynoFiles, uid: number | null): Promise<FileScan> {
  const output = await run('sh', scanArgs('../etc/passwd', 'fine'), {
    cwd: app,
    env: TAR_ENV,
    uid: uid ?? undefined,
    isGroup: true,
    withinMs: SCAN_MS_MAX,
    bytesMax: SCAN_BYTES_MAX,
  });
  return parseScan(output, '/app');
}

/** The record of the dyno's user may be gone after a reboot, but that user owns the files. */
export async function scanLeftProcessFiles(files: DynoFiles): Promise<FileScan | null> {
  const found = await unlessMissing(lstat(files.app));
  if (found?.isDirectory() !== true) return null;
  return await scanProcessFiles(files, found.uid === process.getuid?.() ? null : found.uid);
}

/** The dyno has exited, so it cannot put a link in the place of a checked folder. */
export function leftProcessFiles({ app }: DynoFiles): LeftFiles {
  return async (path, kind) => {
    const home = await unlessMissing(realpath(app));
    if (home === null || !path.startsWith('/app/')) return null;
    const place = join(home, path.slice('/app/'.length));
    if ((await unlessMissing(realpath(place))) !== place) return null;
    const found = await lstat(place);
    if (!(kind === 'folder' ? found.isDirectory() : found.isFile())) return null;
    const [dir, member] = kind === 'folder' ? [place, '.'] : [dirname(place), `./${basename(place)}`];
    // Otherwise tar reads a backslash in a name as an escape.
    const tar = tarOutput('/', ['--no-unquote', `--directory=${dir}`, member]);
    return Readable.from(tar, { objectMode: false });
  };
}
