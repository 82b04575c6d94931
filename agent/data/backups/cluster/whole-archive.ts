import { createReadStream } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { snapshotsOf } from '../../../../src/ledger/backups/snapshots.ts';
import type { StoredBackup } from '../../../../src/ledger/backups/stored-backups.ts';
import { compressed, packedFolder } from '../../lib/volume-tar.ts';
import { readUnsealed } from '../backup-files.ts';
import { LEDGER_FOLDER, SNAPSHOTS_ENTRY, entryOf, volumeEntry } from '../cluster-archive.ts';
import type { BackupParts, Chunks } from '../parts.ts';
import { mustHaveRestic } from '../restic/restic.ts';
import { restoreSnapshot } from '../restic/restore-snapshot.ts';
import { isTarSnapshot, readTarSnapshot } from '../restic/tar-snapshot.ts';
import { type BackupEntry, packEntries, unpackEntries } from '../../lib/tar-entries.ts';
import { spool } from '../temporary-blob.ts';
import { addDeletedFiles } from './deleted-files.ts';
import { fetchPieces } from './ledger-pieces.ts';

/** A backup of the cluster with the contents of its snapshots, so that it needs no repository. */
export async function* wholeArchive(parts: BackupParts, backup: StoredBackup): Chunks {
  await mustHaveRestic(parts);
  yield* packEntries(entries(parts, backup));
}

export async function* blobsInSnapshot(
  parts: BackupParts,
  snapshot: StoredBackup,
  onBytes?: (bytes: number) => void,
): AsyncGenerator<BackupEntry> {
  await using folder = await parts.volumes.restores.scratch();
  await restoreSnapshot(parts, snapshot, { into: folder.path, path: null, onBytes });
  for (const id of await readdir(folder.path)) {
    const path = join(folder.path, id);
    yield { name: `blobs/${id}`, size: (await stat(path)).size, chunks: createReadStream(path) };
  }
}

async function* entries(parts: BackupParts, backup: StoredBackup): AsyncGenerator<BackupEntry> {
  for await (const entry of unpackEntries(readUnsealed(parts, backup))) {
    if (entry.name === SNAPSHOTS_ENTRY) await buffer(entry.chunks);
    else yield entry;
  }
  const { snapshots, passphrase } = backup.file;
  if (snapshots?.ledger !== undefined) {
    const repository = { target: backup.schedule.target, name: snapshots.repository, passphrase };
    let count = 0;
    for await (const pack of fetchPieces(parts, repository, snapshots.ledger))
      yield entryOf(`${LEDGER_FOLDER}${count++}`, pack);
  }
  for (const volume of new Set(backup.file.snapshots?.list.map((each) => each.volume))) {
    const [latest, ...earlier] = snapshotsOf(backup, volume);
    if (latest === undefined) continue;
    if (volume === null) {
      yield* blobsInSnapshot(parts, latest);
      continue;
    }
    if (isTarSnapshot(latest)) {
      await using packed = await spool(parts, compressed(readTarSnapshot(parts, latest)));
      yield { name: volumeEntry(volume), size: packed.bytes, chunks: packed.read() };
      continue;
    }
    await using folder = await parts.volumes.restores.scratch();
    await restoreSnapshot(parts, latest, { into: folder.path, path: null });
    for (const each of [...snapshotsOf(backup, volume, 'between'), ...earlier])
      await addDeletedFiles(parts, each, volume, folder.path);
    await using packed = await spool(parts, packedFolder(folder.path));
    yield { name: volumeEntry(volume), size: packed.bytes, chunks: packed.read() };
  }
}
