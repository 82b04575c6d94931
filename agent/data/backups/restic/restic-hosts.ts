import { z } from 'zod';
import { peerRef } from '../../../../src/api/peer-names.ts';
import { volumesOfSchedule, type AppVolume } from '../../../../src/data/backups/obstacles.ts';
import { packsItself } from '../../../../src/data/backups/restic-rules.ts';
import { isLastParent } from '../../../../src/data/backups/snapshot-parents.ts';
import { explain } from '../../../../src/errors.ts';
import type { PeerId } from '../../../../src/ids.ts';
import type { BackupSchedule } from '../../../../src/ledger/backups/backup-types.ts';
import { writerOf } from '../../../../src/ledger/volumes/holders.ts';
import { resticVersion } from '../../lib/restic-version.ts';
import { askBackupPeer } from '../backup-service.ts';
import { type BackupParts, isPeerAlive } from '../parts.ts';
import { openFiles } from './open-files.ts';
import type { Repository } from './repository-files.ts';
import { hostOfTarget } from '../../../../src/ledger/backups/describe-backup.ts';

const ANSWER_MS = 40_000;

/** Null for a schedule that writes archives. */
export function repositoryOf({ target, repository, passphrase }: BackupSchedule): Repository | null {
  return repository === undefined ? null : { target, name: repository, passphrase };
}

/** Null if the peer cannot run restic. Rejects if it does not answer. */
export async function resticVersionOn(parts: BackupParts, peer: PeerId): Promise<number | null> {
  if (peer === parts.localPeer.self) return await resticVersion();
  return await askBackupPeer(parts, peer, { do: 'restic' }, z.number().nullable(), ANSWER_MS);
}

/** The peer that makes a schedule's next snapshot. Null if it must be an archive. */
export async function resticPeer(parts: BackupParts, schedule: BackupSchedule): Promise<PeerId | null> {
  const { repository, subject, target } = schedule;
  if (repository === undefined) return null;
  if (subject.type === 'cluster')
    return await unlessLacking(parts, hostOfTarget(target) ?? parts.localPeer.self);
  const [owned] = volumesOfSchedule(parts.localPeer.view(), schedule);
  return owned === undefined ? null : await resticReader(parts, owned, schedule);
}

/** The peer that runs restic on a volume's files, if any can. */
export async function resticReader(
  parts: BackupParts,
  owned: AppVolume,
  schedule: BackupSchedule,
): Promise<PeerId | null> {
  const writer = writerOf(owned.volume);
  const isOwnTurn =
    isPeerAlive(parts, writer) && isLastParent(parts.localPeer.view(), schedule, owned.volume.id, writer);
  const reader = isOwnTurn
    ? writer
    : parts.stillTrees.readerOf({ app: owned.app.id, volume: owned.volume.id });
  if (reader !== writer && (await resticVersionOn(parts, reader).catch(() => null)) !== null) return reader;
  return await unlessLacking(parts, writer);
}

/** Only a clear answer leads to an archive, because that stops the app. */
async function unlessLacking(parts: BackupParts, peer: PeerId): Promise<PeerId | null> {
  return (await resticVersionOn(parts, peer).catch(() => 'unknown')) === null ? null : peer;
}

/** Why a schedule cannot start to use restic, as a sentence. */
export async function whyNoRestic(parts: BackupParts, schedule: BackupSchedule): Promise<string | null> {
  const view = parts.localPeer.view();
  const [owned] = schedule.subject.type === 'volume' ? volumesOfSchedule(view, schedule) : [];
  const repository = repositoryOf(schedule);
  if (schedule.subject.type === 'database' || repository === null)
    return 'restic backs up only volumes and the cluster';
  if (owned !== undefined && packsItself(owned))
    return 'A database server writes its own archives while it runs';
  if (owned !== undefined && !isPeerAlive(parts, writerOf(owned.volume)))
    return `The host "${peerRef(view, writerOf(owned.volume)).name}" is not reachable`;
  // Any host may be asked to download or restore a backup of the cluster.
  for (const peer of owned === undefined
    ? parts.localPeer.peers().map((each) => each.peer)
    : [writerOf(owned.volume)])
    if (
      (await (owned === undefined ? unlessLacking(parts, peer) : resticReader(parts, owned, schedule))) ===
      null
    )
      return `The host "${peerRef(view, peer).name}" lacks restic 0.12 or newer. Install it there: \`sudo apt install restic\``;
  return openFiles(parts, repository, AbortSignal.timeout(ANSWER_MS))
    .list('keys')
    .then(() => null, explain);
}
