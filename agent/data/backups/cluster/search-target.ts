import { hash } from 'node:crypto';
import { basename } from 'node:path';
import { z } from 'zod';
import {
  INSTANT_TAG,
  backupLabel,
  parseArchiveName,
  repositoryLabel,
  subjectsByLabel,
} from '../../../../src/data/backups/backup-names.ts';
import type { FoundBackup } from '../../../../src/data/backups/inherit-target.ts';
import { snapshotsIn } from '../../../../src/data/backups/restic-rules.ts';
import { isoTime } from '../../../../src/lib/text/iso-time.ts';
import { explain, PlatformError } from '../../../../src/errors.ts';
import type { BlobId } from '../../../../src/ids.ts';
import type { BackupFile, BackupTarget } from '../../../../src/ledger/backups/backup-types.ts';
import type { Sealed } from '../../../../src/ledger/values.ts';
import type { View } from '../../../../src/ledger/view.ts';
import { blobIdShape } from '../../../lib/peer-service/shapes.ts';
import { resticVersion } from '../../lib/restic-version.ts';
import { DamagedBackup, WrongPassphrase, unsealStream } from '../../../../outside/age.ts';
import { storageOf } from '../backup-files.ts';
import { openStorage } from '../open-storage.ts';
import { type BackupParts, type Chunks, openPassphrase } from '../parts.ts';
import { openFiles } from '../restic/open-files.ts';
import type { Repository } from '../restic/repository-files.ts';
import { withRestic } from '../restic/restic.ts';

/** The files and repositories in a directory on this host, in a bucket or at a backup site. */
export type Listing = { readonly target: BackupTarget; readonly sizes: ReadonlyMap<string, number> };

type Dated = Pick<FoundBackup, 'at' | 'file'>;

const snapshotList = z
  .array(
    z.object({
      id: blobIdShape,
      time: z.string(),
      paths: z.array(z.string()),
      tags: z.array(z.string()).nullish(),
    }),
  )
  .nullable();

export async function listTarget(parts: BackupParts, target: BackupTarget): Promise<Listing> {
  const sizes = await openStorage(parts, target)
    .names()
    .catch((cause: unknown) => {
      if (target.type !== 'directory' || cause instanceof PlatformError) throw cause;
      throw new PlatformError(
        'invalid_params',
        `Cannot read "${target.path}" on "${parts.name}": ${explain(cause)}`,
        {
          hint: 'Mount it on that host, such as below /mnt',
          cause,
        },
      );
    });
  return { target, sizes };
}

/** Rejects a directory without its marker, which may be an empty mount point. */
export async function listMounted(parts: BackupParts, target: BackupTarget): Promise<Listing> {
  if (target.type === 'directory') await openStorage(parts, target).check();
  return await listTarget(parts, target);
}

/**
 * Finds the backups of volumes and databases by their names, because the ledger lacks those that came after it.
 * @param given the user's passphrase. Those of the ledger's schedules are tried too
 * @param needsAll fails on a repository that only lacks restic or a connection, or whose newest snapshot may be
 *   damaged, because a restore cannot be repeated
 * @param notes receives a sentence about each thing that cannot be used
 */
export async function searchTarget(
  parts: BackupParts,
  view: View,
  listing: Listing,
  { given, needsAll }: { readonly given: Sealed; readonly needsAll: boolean },
  notes: string[],
): Promise<readonly FoundBackup[]> {
  const subjects = subjectsByLabel(view);
  const series = Map.groupBy(
    [...listing.sizes.keys()].sort().reverse(),
    (name) => parseArchiveName(name)?.label ?? name,
  );
  const found: FoundBackup[] = [];
  for (const names of series.values()) {
    const [name = ''] = names;
    const label = parseArchiveName(name)?.label ?? repositoryLabel(name);
    if (label === null || !/^(volume|database)-/.test(label)) continue;
    const [subject, ...others] = subjects.get(label) ?? [];
    if (subject === undefined || others.length > 0) {
      notes.push(`Skipped ${name}, because the backup of the cluster does not say whose data that is`);
      continue;
    }
    const known = [...view.backups.schedules.values()].filter(
      (each) => backupLabel(view, each.subject) === label,
    );
    const passphrases = new Map(
      [...known.flatMap(({ passphrase }) => (passphrase === null ? [] : [passphrase])), given].map((each) => [
        openPassphrase(parts, each),
        each,
      ]),
    );
    let failure: unknown = null;
    const damaged: string[] = [];
    for (const passphrase of passphrases.values()) {
      try {
        const files = await (repositoryLabel(name) === null
          ? archives(parts, listing, names, passphrase)
          : snapshots(parts, view, { target: listing.target, name, passphrase }, { damaged, notes }));
        found.push(...files.map((each) => ({ ...each, subject })));
        failure = null;
        break;
      } catch (error) {
        if (needsAll && (await isCurable(parts, listing, name))) throw unreadable(name, error);
        failure = error;
      }
    }
    if (failure !== null) notes.push(`Cannot open ${name}: ${explain(failure)}`);
    for (const id of damaged) {
      const fault = `Its snapshot ${id.slice(0, 8)} is damaged, and may be the newest`;
      if (needsAll) throw unreadable(name, new DamagedBackup('invalid_params', fault));
      notes.push(`Cannot read all of ${name}: ${fault}`);
    }
  }
  return found;
}

async function isCurable(parts: BackupParts, { target }: Listing, name: string): Promise<boolean> {
  if (repositoryLabel(name) === null) return false;
  const files = openFiles(parts, { target, name, passphrase: null }, parts.closing);
  return (await resticVersion()) === null || (await files.list('keys').catch(() => null)) === null;
}

export function foundArchive({ sizes }: Listing, name: string, passphrase: Sealed): BackupFile {
  return {
    name,
    sha256: hash('sha256', name) as BlobId,
    bytes: sizes.get(name) ?? 0,
    isFound: true,
    passphrase,
  };
}

export async function* readListed(parts: BackupParts, { target }: Listing, name: string): Chunks {
  try {
    yield* storageOf(parts, target)?.read(name) ?? [];
  } catch (cause) {
    throw new PlatformError('unavailable', `Cannot read ${name}: ${explain(cause)}`, { cause });
  }
}

/** Rejects unless the passphrase opens the file. */
export async function mustOpen(
  parts: BackupParts,
  listing: Listing,
  name: string,
  passphrase: string,
): Promise<void> {
  const plain = unsealStream(readListed(parts, listing, name), passphrase)[Symbol.asyncIterator]();
  await plain.next();
  await plain.return?.();
}

async function archives(
  parts: BackupParts,
  listing: Listing,
  names: readonly string[],
  passphrase: Sealed,
): Promise<readonly Dated[]> {
  // Other damage must not hide the older files. It shows when the file is used.
  await mustOpen(parts, listing, names[0] ?? '', openPassphrase(parts, passphrase)).catch(
    (error: unknown) => {
      if (error instanceof WrongPassphrase) throw error;
    },
  );
  return names.map((name) => ({
    at: parseArchiveName(name)?.at ?? 0,
    file: foundArchive(listing, name, passphrase),
  }));
}

/**
 * restic leaves out a snapshot that it cannot load, and reports success. A damaged one that the ledger knows stays in
 * the result, so that only a restore that needs it fails. The ids of other damaged ones go to `damaged`.
 */
async function snapshots(
  parts: BackupParts,
  view: View,
  repository: Repository,
  { damaged, notes }: { readonly damaged: string[]; readonly notes: string[] },
): Promise<readonly Dated[]> {
  const files = openFiles(parts, repository, parts.closing);
  const stored = await files.list('snapshots');
  const found = [...(await readableSnapshots(parts, repository))];
  const recorded = snapshotsIn(view, repository.name);
  for (const { name: id } of stored) {
    // The original cluster may still run, and delete snapshots.
    if (found.some(({ file }) => file.sha256 === id) || (await files.size(`snapshots/${id}`)) === null)
      continue;
    const run = recorded.find(({ file }) => file?.sha256 === id);
    if (run?.file == null) damaged.push(id);
    else found.push({ at: run.at, file: run.file });
  }
  const [last] = recorded;
  if (last !== undefined && !found.some(({ at, file }) => at > last.at || file.sha256 === last.file?.sha256))
    notes.push(`The newest backup in ${repository.name}, of ${isoTime(last.at)}, was deleted or lost`);
  return found;
}

async function readableSnapshots(parts: BackupParts, repository: Repository): Promise<readonly Dated[]> {
  const { name, passphrase } = repository;
  let json = 'null';
  const onLine = (line: string): boolean => {
    if (line.startsWith('[')) json = line;
    return true;
  };
  await withRestic(parts, repository, parts.closing, (restic) =>
    restic.run(['snapshots', '--json'], { onLine }),
  );
  return (snapshotList.parse(JSON.parse(json)) ?? []).map(({ id, time, paths: [path = ''], tags }) => {
    const treeAt = Number(tags?.find((tag) => tag.startsWith(INSTANT_TAG))?.slice(INSTANT_TAG.length));
    const restic = { folder: basename(path), sentBytes: 0, ...(treeAt > 0 && { treeAt }) };
    return { at: treeAt || Date.parse(time), file: { name, sha256: id, bytes: 0, passphrase, restic } };
  });
}

export function unreadable(what: string, cause: unknown): PlatformError {
  return new PlatformError('unavailable', `Cannot restore ${what}: ${explain(cause)}`, {
    hint: 'Repeat the command to continue. Add --partial to use older backups of what cannot be read',
    cause,
  });
}
