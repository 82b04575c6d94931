import { PlatformError } from '../../errors.ts';
import type { BackupSchedule } from '../../ledger/backups/backup-types.ts';
import { isDistrusted } from '../../ledger/thefts/exposed.ts';
import type { Sealed } from '../../ledger/values.ts';
import type { View } from '../../ledger/view.ts';
import { isOfficeTarget } from '../../ledger/backups/backup-sites.ts';

/** A backup of the cluster holds the data keys. A thief who can fetch and open it has the new CA and passwords. */
export function mustKeepKeysSafe(view: View, passphrase: Sealed | null): void {
  if (!isStolen(view, passphrase)) return;
  throw new PlatformError(
    'conflict',
    'A stolen host has the passphrase, and this backup would give it the new keys. Choose a new passphrase',
  );
}

/** Whether the schedule takes the data keys out of the cluster. An office gives its files only to the site's present boxes. */
export function exportsKeys({ subject, target }: BackupSchedule): boolean {
  return subject.type === 'cluster' && target.type !== 'peer' && !isOfficeTarget(target);
}

export function passphraseNotes(
  view: View,
  before: BackupSchedule | undefined,
  schedule: BackupSchedule,
): readonly string[] {
  if (isStolen(view, schedule.passphrase))
    return [
      `A stolen host has this passphrase, so ${exportsKeys(schedule) ? 'these backups will fail' : 'the thief could read these backups'}. Repeat this with a new one`,
    ];
  if (!isStolen(view, before?.passphrase ?? null)) return [];
  return [
    `Earlier backups still need the old passphrase. Make one with the new passphrase now: \`kith backups:run ${schedule.id}\``,
  ];
}

function isStolen(view: View, passphrase: Sealed | null): boolean {
  return passphrase !== null && isDistrusted(view, passphrase);
}
