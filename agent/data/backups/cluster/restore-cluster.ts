/*
 * A restore only reads its target, and prepares everything beside the running, empty cluster:
 *
 * 1. Unpack the archive of the cluster, and add the other backups in the target to its ledger (search-target.ts).
 * 2. Choose the source of each volume and database (src/data/backups/plan-restore.ts), and unpack the database servers
 *    and the smallest volumes (restore-data.ts).
 * 3. Look for the original cluster (original-cluster.ts), and switch to the new ledger in one atomic step.
 * 4. After the agent's restart, load the databases like those of any recovered server (cluster-restores.ts), and fetch
 *    the other volumes in order of size (late-volumes.ts).
 */
import { randomBytes } from 'node:crypto';
import { utimes } from 'node:fs/promises';
import { liveApps } from '../../../../src/api/app.ts';
import { newestOfEachCluster, parseArchiveName } from '../../../../src/data/backups/backup-names.ts';
import { foundClusterBackup } from '../../../../src/data/backups/found-cluster.ts';
import type { TargetContents } from '../../../../src/data/backups/inherit-target.ts';
import { folderRestoreNotes } from '../../../../src/data/backups/folder-rules.ts';
import { allVolumes } from '../../../../src/data/backups/obstacles.ts';
import { type RestoredLedger, restoredLedger } from '../../../../src/data/backups/restored-ledger.ts';
import { explain, PlatformError } from '../../../../src/errors.ts';
import type { Epoch } from '../../../../src/ids.ts';
import { BACKUP_SECRETS, type ClusterRestore } from '../../../../src/interfaces/backups.ts';
import { activeBackupSchedules } from '../../../../src/ledger/backups/backup-duties.ts';
import type { BackupTarget } from '../../../../src/ledger/backups/backup-types.ts';
import { digest } from '../../../../src/ledger/codec.ts';
import { essentialSlugs } from '../../../../src/ledger/reach.ts';
import {
  ORIGINAL_UNKNOWN,
  isRehearsal,
  standingAfterRestore,
  standingNotes,
} from '../../../../src/ledger/safeguards/standing.ts';
import { createSigner } from '../../../../src/ledger/signing.ts';
import type { View } from '../../../../src/ledger/view.ts';
import { failsOver } from '../../../../src/ledger/volumes/holders.ts';
import { lostWith } from '../../../../src/ledger/volumes/lost-volume.ts';
import { readPacks } from '../../../lib/archives/op-packs.ts';
import { WrongPassphrase, unsealStream } from '../age.ts';
import type { BackupParts, Chunks, StagedLedger } from '../parts.ts';
import { mustHaveRestic } from '../restic/restic.ts';
import { fetchPieces } from './ledger-pieces.ts';
import { signOfOriginal } from './original-cluster.ts';
import { type OnStep, restoreData, withSize } from './restore-data.ts';
import { writeRestoreRecord } from './restore-record.ts';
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
import { issuedProblems } from '../../../../src/monitoring/problems/checks/issued.ts';
import { listSome } from '../../../../src/lib/text/list-some.ts';

const RENEW_MS = 3_600_000;

/** Performs steps 1 to 3. */
export async function restoreCluster(
  agent: BackupParts,
  asked: ClusterRestore,
  onStep: OnStep,
): Promise<readonly string[]> {
  mustBeEmpty(agent);
  onStep('opening the backup');
  await renewBlobs(agent);
  using _ = setInterval(() => void renewBlobs(agent), RENEW_MS);
  await using undo = new AsyncDisposableStack();
  const staged = undo.adopt(await agent.stageLedger(), (ledger) => ledger.discard());
  const { file, name, listing: given } = await openArchive(agent, asked);
  const unpacked = await unpackCluster(
    agent,
    unsealStream(counted(file, onStep), asked.passphrase),
    staged,
    undo,
  );
  // They open the passphrases of other backups, and the history.
  agent.keys.add(unpacked.keys);
  await fetchLedger(agent, { ...unpacked, passphrase: asked.passphrase }, given, staged);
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
  const found =
    listing &&
    (await contentsOf(
      parts,
      before,
      listing,
      { ...unpacked, name: own, passphrase: asked.passphrase, needsAll: wantsNewest && !asked.isPartial },
      notes,
    ));
  const succession = {
    former: createSigner(unpacked.seed),
    heir: createSigner(parts.seed()),
    name: parts.name,
    epoch: digest(randomBytes(16)).slice(0, 16) as Epoch,
    dataKey: parts.keys.create(),
    wall: Date.now(),
    found,
    interim: parts.localPeer.view(),
    networks: listing?.target.type === 's3' ? parts.localPeer.view().allowedNetworks : [],
  };
  const { view } = restoredLedger(saved, { ...succession, copies: new Map() });
  const data =
    listing === null
      ? { copies: unpacked.copies }
      : await restoreData(
          parts,
          {
            view,
            listing,
            own,
            inline: unpacked.copies,
            isUploaded: name === null,
            wantsNewest,
            isPartial: asked.isPartial,
            onStep,
          },
          undo,
          notes,
        );
  onStep('switching to the restored cluster');
  const sign = asked.isRehearsal === null ? await signOfOriginal(parts, before, unpacked.hosts) : null;
  const standing = standingAfterRestore(asked.isRehearsal, sign !== null, unpacked.hosts.length);
  const restored = restoredLedger(saved, {
    ...succession,
    ...data,
    standing,
    ...(name === null && { uploaded: own }),
  });
  const all = [...notesOn(parts, restored).toSpliced(1, 0, ...notes), ...standingNotes(standing, sign)];
  if (asked.isRehearsal === null && standing === 'real') all.push(ORIGINAL_UNKNOWN);
  await staged.close();
  asked.signal?.throwIfAborted();
  // An app may have been created meanwhile.
  mustBeEmpty(parts);
  const cluster = restored.view.cluster ?? '';
  await writeRestoreRecord(parts, {
    cluster,
    source: asked.source,
    at: Date.now(),
    hosts: unpacked.hosts,
    ...(listing?.target.type === 'site' && { site: listing.target.name }),
    notes: all,
    isPartial: asked.isPartial,
    isFinished: false,
  });
  await parts.adopt(
    { cluster, members: [], keys: unpacked.keys, ops: restored.ops.map((op) => op.bytes) },
    staged.name,
  );
  undo.move();
  return all;
}

/** No ledger names the restored slugs yet. Garbage collection would take them while large volumes arrive for days. */
async function renewBlobs({ blobs, log }: BackupParts): Promise<void> {
  for (const id of blobs.list()) {
    try {
      await utimes(blobs.path(id), new Date(), new Date());
    } catch (err) {
      log.warn({ blob: id, err }, 'failed to renew a restored blob');
    }
  }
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

function mustBeEmpty({ localPeer }: BackupParts): void {
  if (localPeer.peers().length <= 1 && localPeer.view().names.size === 0) return;
  throw new PlatformError('conflict', 'Cannot restore: this host already has apps or other hosts', {
    hint: 'Start an agent with an empty data directory: kith agent --data DIR',
  });
}

function notesOn({ blobs, localPeer }: BackupParts, { before, view }: RestoredLedger): readonly string[] {
  const apps = liveApps(view);
  const unusable = apps.filter((app) => essentialSlugs(app).some(({ id }) => !blobs.has(id)));
  const lost = allVolumes(view).filter(({ volume }) => lostWith(view, volume) !== null);
  return [
    `Restored apps: ${listSome(apps.map(({ name }) => name)) || 'none'}`,
    ...unusable.map(({ name }) => `The backup lacks the slug of "${name}". Deploy the app again`),
    ...lost.map(({ app, volume }) => `The backup lacks the volume "${volume.name}" of "${app.name}"`),
    ...folderRestoreNotes(view),
    ...apps.flatMap(({ name, pins }) =>
      [...pins]
        .filter(([, { peer }]) => view.members.get(peer)?.state !== 'member')
        .map(
          ([type]) =>
            `"${name}" has ${type} pinned to a former host. To start it here, run \`kith ps:unpin ${type} -a ${name}\``,
        ),
    ),
    ...allVolumes(before)
      .filter(({ volume }) => failsOver(volume))
      .map(
        ({ app, volume }) =>
          `Automatic failover is off for "${volume.name}" of "${app.name}". Once you have three hosts, ${volume.mirror?.inherits === undefined ? `run \`kith volumes:replicate ${volume.name} --failover auto -a ${app.name}\`` : 'the policy turns it on again'}`,
      ),
    ...(activeBackupSchedules(before).length > 0
      ? [
          `Scheduled backups are off. ${isRehearsal(view) ? 'If you make this the real cluster, set' : 'Set'} them up again as \`kith help backups:schedule\` shows`,
        ]
      : []),
    ...(before.tokens
      .values()
      .some(({ token, revoked }) => !revoked && view.tokens.get(token)?.revoked === true)
      ? [
          "The tokens in the former hosts' data directories have ended. If you or a script used one, run `kith tokens:create USER --role admin`",
        ]
      : []),
    ...(localPeer.view().credentials.length > 0
      ? ["The backup's users and passwords have replaced those that you created on this host"]
      : []),
    ...issuedProblems(view, Date.now()).map(({ message, hint }) => `${message}. ${hint}`),
    'This is the only host. Check it with `kith doctor`. If you had more hosts, add them with `kith invite`',
  ];
}
