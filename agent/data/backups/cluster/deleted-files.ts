import { lstatSync } from 'node:fs';
import { lstat, readdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { syncFileSystem } from '../../../../outside/replace.ts';
import type { VolumeId } from '../../../../src/ids.ts';
import { scheduledCopy } from '../../../../src/ledger/backups/copies.ts';
import type { StoredBackup } from '../../../../src/ledger/backups/stored-backups.ts';
import { disarm } from '../../../lib/archives/folder-tar.ts';
import { filesOf } from '../copies/unpack-copy.ts';
import type { BackupParts } from '../parts.ts';
import { nullIfAbsent } from '../directory-storage.ts';
import { type Restic, withRestic } from '../restic/restic.ts';
import { includeFlag } from '../restic/restore-snapshot.ts';

/** A journal from another instant corrupts its database, and an old lock blocks its program. */
const TRANSIENT = /(-(wal|shm|journal)|\.(lock|lck|pid))$/;
/** Keeps restic's command line below the kernel's limit. */
const PATHS_MAX = 400;

const listed = z.object({ path: z.string().optional() });

/** Adds the files of an earlier backup that `into` lacks. It replaces nothing, and follows no symbolic link. */
export async function addDeletedFiles(
  parts: BackupParts,
  earlier: StoredBackup,
  volume: VolumeId,
  into: string,
): Promise<void> {
  const { name, passphrase, restic: snapshot, sha256: id } = earlier.file;
  await using scratch = await parts.volumes.restores.scratch();
  if (name === null || snapshot === undefined) {
    await filesOf(parts, scheduledCopy(earlier), volume)(scratch.path, () => undefined);
  } else {
    await withRestic(
      parts,
      { target: earlier.schedule.target, name, passphrase },
      parts.closing,
      async (restic) => {
        const paths = await missingPaths(restic, id, `/${snapshot.folder}/`, into);
        for (let at = 0; at < paths.length; at += PATHS_MAX)
          await restic.run([
            'restore',
            id,
            '--no-lock',
            `--target=${scratch.path}`,
            ...paths.slice(at, at + PATHS_MAX).map(includeFlag),
          ]);
      },
    );
    await disarm(scratch.path);
  }
  if ((await readdir(scratch.path)).length === 0) return;
  await moveMissing(join(scratch.path, snapshot?.folder ?? ''), into);
  await syncFileSystem(into);
}

/** restic lists each folder just before its contents. */
async function missingPaths(
  restic: Restic,
  id: string,
  root: string,
  into: string,
): Promise<readonly string[]> {
  const missing: string[] = [];
  let skipped: string | null = null;
  const failure = new AbortController();
  const onLine = (line: string): boolean => {
    try {
      const { path = '' } = line.startsWith('{') ? listed.parse(JSON.parse(line)) : {};
      if (!path.startsWith(root) || (skipped !== null && path.startsWith(skipped))) return true;
      const found = lstatSync(join(into, path.slice(root.length)), { throwIfNoEntry: false });
      if (found === undefined) missing.push(path);
      if (found?.isDirectory() !== true) skipped = `${path}/`;
    } catch (error) {
      failure.abort(error);
    }
    return true;
  };
  await restic.run(['ls', id, '--json', '--no-lock'], { onLine, signal: failure.signal });
  return missing;
}

/** Names stay bytes, because they need not be UTF-8. */
async function moveMissing(from: Buffer | string, into: Buffer | string): Promise<void> {
  for (const entry of await readdir(from, { withFileTypes: true, encoding: 'buffer' })) {
    const below = (folder: Buffer | string): Buffer =>
      Buffer.concat([Buffer.from(folder), Buffer.from('/'), entry.name]);
    const found = await lstat(below(into)).catch(nullIfAbsent);
    if (found === null && !TRANSIENT.test(String(entry.name))) await rename(below(from), below(into));
    else if (found?.isDirectory() === true && entry.isDirectory())
      await moveMissing(below(from), below(into));
  }
}
