import { ABSENCE_TEXTS } from '../../ledger/backups/absences.ts';
import { isSaved, type Present } from '../../ledger/backups/copies.ts';
import type { RecordedCopy } from '../../ledger/backups/copy-types.ts';
import type { View } from '../../ledger/view.ts';
import { lacksDataDirectory } from '../../lib/limits/disk-need.ts';
import { isOnRemovedHost, type BackupResource } from './backup.ts';

const LOST_DIRECTORY = 'the data directory of its host is missing';

/** Why a copy no longer counts at all, or null. Completes "…, but". */
export function whyVanished(view: View, peers: Present['peers'], copy: RecordedCopy): string | null {
  if (isSaved(copy) && isOnRemovedHost(view, copy.peer)) return 'that host was removed';
  if (isInLostDirectory(peers, copy)) return LOST_DIRECTORY;
  const missing = copy.kind === 'scheduled' ? copy.stored.run.missing : undefined;
  return missing === undefined ? null : ABSENCE_TEXTS[missing];
}

/** Null unless the backup is missing from a host that is still a member, or from a bucket or site. */
export function missingState(
  view: View,
  peers: Present['peers'],
  copy: RecordedCopy,
): Pick<BackupResource, 'status' | 'error'> | null {
  const why = isOnRemovedHost(view, copy.peer) ? null : whyVanished(view, peers, copy);
  return why === null ? null : { status: 'missing', error: `The backup is missing, because ${why}` };
}

/** Only a host's facts show this, because it cannot write to the ledger. Backups survive the loss of a separate disk for volumes. */
function isInLostDirectory(peers: Present['peers'], copy: RecordedCopy): boolean {
  if (copy.kind === 'trash' || copy.location.type !== 'peer') return false;
  const disk = peers.find(({ peer }) => peer === copy.peer)?.facts?.disk;
  return isSaved(copy) ? lacksDataDirectory(disk) : disk?.trouble === 'missing';
}
