import { z } from 'zod';
import { peerRef } from '../../../src/api/peer-names.ts';
import { volumesOfSchedule } from '../../../src/backups/obstacles.ts';
import { isServerVolume } from '../../../src/backups/restic-rules.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { BackupSchedule } from '../../../src/ledger/backups/backup-types.ts';
import { FORMAT_WITH_MIRRORS } from '../../../src/ledger/format.ts';
import { writerOf } from '../../../src/ledger/volumes/holders.ts';
import { resticVersion } from '../../lib/processes/restic-version.ts';
import { askBackupPeer } from '../backup-service.ts';
import { type BackupParts, failureText, isPeerAlive } from '../parts.ts';
import { openFiles } from './open-files.ts';
import type { Repository } from './repository-files.ts';

const ANSWER_MS = 40_000;

/** Null for a schedule that writes archives. */
export function repositoryOf({ target, repository, passphrase }: BackupSchedule): Repository | null {
  return repository === undefined ? null : { target, name: repository, passphrase };
}

/** Null if the peer cannot run restic. Rejects if it does not answer. */
export async function resticVersionOn(parts: BackupParts, peer: PeerId): Promise<number | null> {
  if (peer === parts.localPeer.self) return await resticVersion();
  if (olderPeers(parts).includes(peer)) return null;
  return await askBackupPeer(parts, peer, { do: 'restic' }, z.number().nullable(), ANSWER_MS);
}

/** The peer that makes a schedule's next snapshot. Null if it must be an archive. */
export async function resticPeer(parts: BackupParts, schedule: BackupSchedule): Promise<PeerId | null> {
  const [owned] = volumesOfSchedule(parts.localPeer.view(), schedule);
  if (schedule.repository === undefined || owned === undefined) return null;
  const writer = writerOf(owned.volume);
  const reader = parts.stillTrees.readerOf({ app: owned.app.id, volume: owned.volume.id });
  if (reader !== writer && (await resticVersionOn(parts, reader).catch(() => null)) !== null) return reader;
  // Only a clear answer leads to an archive, because that stops the app.
  return (await resticVersionOn(parts, writer).catch(() => 'unknown')) === null ? null : writer;
}

/** Why a schedule cannot start to use restic, as a sentence. */
export async function whyNoRestic(parts: BackupParts, schedule: BackupSchedule): Promise<string | null> {
  const view = parts.localPeer.view();
  const [owned] = volumesOfSchedule(view, schedule);
  const repository = repositoryOf(schedule);
  if (schedule.subject.type !== 'volume' || owned === undefined || repository === null)
    return 'restic backs up only volumes';
  if (isServerVolume(owned)) return 'A database server writes its own archives while it runs';
  const [older] = olderPeers(parts);
  if (older !== undefined)
    return `The agent on "${peerRef(view, older).name}" is too old. See \`kith help upgrade\``;
  const host = peerRef(view, writerOf(owned.volume)).name;
  if (!isPeerAlive(parts, writerOf(owned.volume))) return `The host "${host}" is not reachable`;
  if ((await resticPeer(parts, schedule)) === null)
    return `The host "${host}" lacks restic 0.12 or newer. Install it there: \`sudo apt install restic\``;
  return openFiles(parts, repository, AbortSignal.timeout(ANSWER_MS))
    .list('keys')
    .then(() => null, failureText);
}

function olderPeers({ localPeer }: BackupParts): readonly PeerId[] {
  return localPeer
    .peers()
    .filter(({ facts }) => facts != null && (facts.format ?? 1) < FORMAT_WITH_MIRRORS)
    .map(({ peer }) => peer);
}
