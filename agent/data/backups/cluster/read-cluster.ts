/* The way from a target and a passphrase to a cluster's ledger and its other backups. A restore and its test both take it. */
import { randomBytes } from 'node:crypto';
import { newestOfEachCluster, parseArchiveName } from '../../../../src/data/backups/backup-names.ts';
import { foundClusterBackup } from '../../../../src/data/backups/found-cluster.ts';
import type { TargetContents } from '../../../../src/data/backups/inherit-target.ts';
import { explain, PlatformError } from '../../../../src/errors.ts';
import { BACKUP_SECRETS, type ClusterRestore } from '../../../../src/interfaces/backups.ts';
import type { BackupTarget } from '../../../../src/ledger/backups/backup-types.ts';
import type { Ledger } from '../../../../src/ledger/ledger.ts';
import type { View } from '../../../../src/ledger/view.ts';
import { readPacks } from '../../../lib/archives/op-packs.ts';
import { WrongPassphrase, unsealStream } from '../../../../outside/age.ts';
import type { BackupParts, Chunks, StagedLedger } from '../parts.ts';
import { mustHaveRestic } from '../restic/restic.ts';
import { fetchPieces } from './ledger-pieces.ts';
import { type OnStep, withSize } from './restore-data.ts';
import { searchHistory } from './search-history.ts';
import {
  type Listing,
  foundArchive,
  listTarget,
  mustOpen,
  readListed,
  searchTarget,
} from './search-target.ts';
import { type UnpackedCluster, stageOps, unpackCluster } from './unpack-cluster.ts';

type Bench = {
  readonly staged: StagedLedger;
  /** Receives what removes the archive's volumes and blobs again. If null, they are only read. */
  readonly undo: AsyncDisposableStack | null;
  readonly onStep: OnStep;
};

export type ReadCluster = {
  /** Reaches targets as the cluster in the backup did, and only reads them. */
  readonly parts: BackupParts;
  readonly unpacked: UnpackedCluster;
  readonly saved: Ledger;
  /** The archive's name in the target, or null. `own` is its name in `found`. */
  readonly name: string | null;
  readonly own: string;
  readonly listing: Listing | null;
  readonly found: TargetContents | null;
  readonly wantsNewest: boolean;
  readonly notes: string[];
};

export async function readCluster(
  agent: BackupParts,
  asked: ClusterRestore,
  { staged, undo, onStep }: Bench,
): Promise<ReadCluster> {
  const { passphrase } = asked;
  const { file, name, listing: given } = await openArchive(agent, asked);
  const unpacked = await unpackCluster(agent, unsealStream(counted(file, onStep), passphrase), staged, undo);
  // They open the passphrases of other backups, and the history.
  agent.keys.add(unpacked.keys);
  await fetchLedger(agent, { ...unpacked, passphrase }, given, staged);
  const saved = await staged.load();
  const before = saved.fold.view;
  const parts = { ...agent, restoring: before };
  const notes = asked.file === null ? [`Used ${name}`] : [];
  onStep('searching the target');
  const wantsNewest = asked.file === null && asked.name === null;
  const repository = unpacked.snapshots?.repository;
  const target = before.backups.schedules.values().find((each) => each.repository === repository)?.target;
  const listing = repository === undefined ? given : await withRepository(parts, target, given, repository);
  const own = name ?? `kith-cluster-${randomBytes(3).toString('hex')}`;
  const needsAll = wantsNewest && !asked.isPartial;
  const found =
    listing &&
    (await contentsOf(parts, before, listing, { ...unpacked, name: own, passphrase, needsAll }, notes));
  return { parts, unpacked, saved, name, own, listing, found, wantsNewest, notes };
}

async function* counted(archive: Chunks, onStep: OnStep): Chunks {
  let bytes = 0;
  for await (const chunk of archive) {
    bytes += chunk.length;
    onStep(withSize('unpacking the backup', bytes));
    yield chunk;
  }
}

type Archive = { readonly file: Chunks; readonly name: string | null; readonly listing: Listing | null };

async function openArchive(
  parts: BackupParts,
  { file, target, name, passphrase }: ClusterRestore,
): Promise<Archive> {
  if (file !== null) {
    // The client may be on another host.
    const listing = target && (await listTarget(parts, target).catch(() => null));
    const isListed = name !== null && listing?.sizes.has(name) === true && parseArchiveName(name) !== null;
    return { file, name: isListed ? name : null, listing: listing?.sizes.size === 0 ? null : listing };
  }
  const listing = await listTarget(parts, target);
  let failure = new PlatformError(
    'invalid_params',
    `Cannot restore: the target has no ${name ?? 'kith-cluster-….tar.age file'}`,
    {
      hint:
        target.type === 'site'
          ? `Check that the site has its former name. If backups were deleted, run \`kith backups:restore site:${target.name} --deleted\``
          : 'Name the directory or bucket that `kith backups:schedule cluster` wrote to, or a file from `kith cluster:backup`',
    },
  );
  // Several clusters may share a target.
  for (const each of newestOfEachCluster([...listing.sizes.keys()].filter((one) => one === (name ?? one)))) {
    try {
      await mustOpen(parts, listing, each, passphrase);
      return { file: readListed(parts, listing, each), name: each, listing };
    } catch (error) {
      if (!(error instanceof WrongPassphrase)) throw error;
      failure = error;
    }
  }
  throw failure;
}

/** Does nothing if the archive had the ledger. */
async function fetchLedger(
  agent: BackupParts,
  { snapshots, origin, passphrase }: UnpackedCluster & { readonly passphrase: string },
  given: Listing | null,
  staged: StagedLedger,
): Promise<void> {
  if (snapshots?.ledger === undefined) return;
  const { repository: name, ledger } = snapshots;
  const parts = { ...agent, restoring: origin ?? { allowedNetworks: [] } };
  const { target } = await withRepository(parts, origin?.target, given, name);
  const sealed = parts.localPeer.seal('cluster', BACKUP_SECRETS.passphrase, passphrase);
  try {
    await stageOps(staged, readPacks(fetchPieces(parts, { target, name, passphrase: sealed }, ledger)));
  } catch (cause) {
    throw new PlatformError('unavailable', `Cannot restore the ledger from ${name}: ${explain(cause)}`, {
      hint: 'Repeat the command. If the repository is damaged, name another kith-cluster-….tar.age file of the target',
      cause,
    });
  }
}

/** An archive that was taken out of its target finds its repository where the schedule wrote it. */
async function withRepository(
  parts: BackupParts,
  target: BackupTarget | undefined,
  given: Listing | null,
  repository: string,
): Promise<Listing> {
  await mustHaveRestic(parts);
  if (given?.sizes.has(repository) === true) return given;
  const here =
    target === undefined || !('peer' in target) ? target : { ...target, peer: parts.localPeer.self };
  const listing = here && (await listTarget(parts, here).catch(() => null));
  if (listing?.sizes.has(repository) === true) return listing;
  throw new PlatformError(
    'invalid_params',
    `Cannot restore: the data of this backup is in ${repository}, which the agent on "${parts.name}" cannot find`,
    {
      hint: "Put that folder beside the file, where the agent's user can read it, such as below /mnt. Or use a whole file from `kith backups:download BACKUP -o FILE`",
    },
  );
}

async function contentsOf(
  parts: BackupParts,
  view: View,
  listing: Listing,
  {
    name,
    passphrase,
    snapshots,
    copies,
    at,
    needsAll,
  }: UnpackedCluster & { readonly name: string; readonly needsAll: boolean; readonly passphrase: string },
  notes: string[],
): Promise<TargetContents> {
  const sealed = parts.localPeer.seal('cluster', BACKUP_SECRETS.passphrase, passphrase);
  const own = foundClusterBackup(
    view,
    at ?? parseArchiveName(name)?.at ?? Math.max(0, ...view.backups.runs.map((run) => run.at)),
    { ...foundArchive(listing, name, sealed), ...(snapshots && { snapshots }) },
    { inline: copies, hasBlob: (id) => parts.blobs.has(id) },
  );
  const backups = [own, ...(await searchTarget(parts, view, listing, { given: sealed, needsAll }, notes))];
  const laterStores = await searchHistory(parts, view, listing);
  return { target: listing.target, names: new Set(listing.sizes.keys()), backups, laterStores };
}
