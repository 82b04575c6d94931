/*
 * A restore only reads its target, and prepares everything beside the running, empty cluster:
 *
 * 1. Unpack the archive of the cluster, and add the other backups in the target to its ledger (read-cluster.ts).
 * 2. Choose the source of each volume and database (src/data/backups/plan-restore.ts), and unpack the database servers
 *    and the smallest volumes (restore-data.ts).
 * 3. Look for the original cluster (original-cluster.ts), and switch to the new ledger in one atomic step.
 * 4. After the agent's restart, load the databases like those of any recovered server (cluster-restores.ts), and fetch
 *    the other volumes in order of size (late-volumes.ts).
 */
import { randomBytes } from 'node:crypto';
import { utimes } from 'node:fs/promises';
import { liveApps } from '../../../../src/api/app.ts';
import { repositoryLabel } from '../../../../src/data/backups/backup-names.ts';
import { type Resumption, resumptionNotes } from '../../../../src/data/backups/resumed-schedules.ts';
import { folderRestoreNotes } from '../../../../src/data/backups/folder-rules.ts';
import { allVolumes } from '../../../../src/data/backups/obstacles.ts';
import { type RestoredLedger, restoredLedger } from '../../../../src/data/backups/restored-ledger.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { Epoch } from '../../../../src/ids.ts';
import type { ClusterRestore } from '../../../../src/interfaces/backups.ts';
import { digest } from '../../../../src/ledger/codec.ts';
import { essentialSlugs } from '../../../../src/ledger/reach.ts';
import {
  ORIGINAL_UNKNOWN,
  standingAfterRestore,
  standingNotes,
} from '../../../../src/ledger/settings/standing.ts';
import { createSigner } from '../../../../src/ledger/signing.ts';
import { failsOver } from '../../../../src/ledger/volumes/holders.ts';
import { lostWith } from '../../../../src/ledger/volumes/lost-volume.ts';
import type { BackupParts } from '../parts.ts';
import { signOfOriginal } from './original-cluster.ts';
import { readCluster } from './read-cluster.ts';
import { type OnStep, restoreData } from './restore-data.ts';
import { writeRestoreRecord } from './restore-record.ts';
import { trySchedules } from './try-schedules.ts';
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
  const { parts, unpacked, saved, name, own, listing, found, wantsNewest, notes } = await readCluster(
    agent,
    asked,
    { staged, undo, onStep },
  );
  const before = saved.fold.view;
  onStep("trying the schedules' targets");
  const resumptions = await trySchedules(parts, before, listing);
  const succession = {
    former: createSigner(unpacked.seed),
    heir: createSigner(parts.seed()),
    name: parts.name,
    epoch: digest(randomBytes(16)).slice(0, 16) as Epoch,
    dataKey: parts.keys.create(),
    wall: Date.now(),
    found,
    resumptions,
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
  const all = [
    ...notesOn(parts, restored, resumptions).toSpliced(1, 0, ...notes),
    ...standingNotes(standing, sign),
  ];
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
    repositories: [...(listing?.sizes.keys() ?? [])].filter((each) => repositoryLabel(each) !== null),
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

function mustBeEmpty({ localPeer }: BackupParts): void {
  if (localPeer.peers().length <= 1 && localPeer.view().names.size === 0) return;
  throw new PlatformError('conflict', 'Cannot restore: this host already has apps or other hosts', {
    hint: 'Start an agent with an empty data directory: kith agent --data DIR',
  });
}

function notesOn(
  { blobs, localPeer }: BackupParts,
  { before, view }: RestoredLedger,
  resumptions: ReadonlyMap<string, Resumption>,
): readonly string[] {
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
    ...resumptionNotes(before, view, resumptions),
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
