import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { CopyPart, DataSource } from '../../../../src/interfaces/backups.ts';
import { isPointSchedule } from '../../../../src/ledger/backups/point-schedules.ts';
import { packedFolder } from '../../lib/volume-tar.ts';
import { entryIn } from '../../lib/entry-in.ts';
import { sealStream } from '../../../../outside/age.ts';
import { readBackup } from '../backup-files.ts';
import { wholeArchive } from '../cluster/whole-archive.ts';
import { type BackupParts, type Chunks, openPassphrase } from '../parts.ts';
import { readCopy } from './read-copy.ts';
import { pathOf } from './unpack-copy.ts';

/** See `Backups.read`. */
export function downloadCopy(parts: BackupParts, source: DataSource, part: CopyPart): Chunks {
  if (part.path !== null) return downloadPath(parts, source, part, part.path);
  if (source.kind !== 'scheduled' || part.volume !== null || part.isUnsealed === true)
    return readCopy(parts, source, part.volume);
  const { restic, snapshots, passphrase } = source.stored.file;
  if (restic === undefined && snapshots === undefined) return readBackup(parts, source.stored);
  const archive =
    snapshots === undefined ? readCopy(parts, source, null) : wholeArchive(parts, source.stored);
  // The app's people may download their restore points, but do not know the cluster's passphrase.
  return passphrase === null || isPointSchedule(source.stored.schedule)
    ? archive
    : sealedOnceReadable(archive, openPassphrase(parts, passphrase));
}

/** The seal's header would start the response, and a failure of restic could then no longer be reported. */
async function* sealedOnceReadable(archive: Chunks, passphrase: string): Chunks {
  const plain = Readable.from(archive, { objectMode: false }).on('error', () => undefined);
  try {
    await once(plain, 'readable');
    yield* sealStream(plain, passphrase);
  } finally {
    plain.destroy();
  }
}

async function* downloadPath(
  parts: BackupParts,
  source: DataSource,
  { volume, onPacking }: CopyPart,
  path: string,
): Chunks {
  await using folder = await parts.volumes.restores.scratch();
  const present: string[] = [];
  let isOneFile = true;
  for (const each of await pathOf(parts, source, volume, path)(folder.path, () => undefined)) {
    const entry = await entryIn(folder.path, each);
    if (entry.tag !== 'found') continue;
    present.push(each);
    isOneFile &&= each === path && entry.stats.isFile();
  }
  if (!isOneFile) onPacking();
  yield* isOneFile ? createReadStream(join(folder.path, path)) : packedFolder(folder.path, present);
}
