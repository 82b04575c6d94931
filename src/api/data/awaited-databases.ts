import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { Addon } from '../../ledger/addons/addon-types.ts';
import { findAddonById } from '../../ledger/addons/attachments.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { awaitedAttachments, lostSource } from '../../ledger/apps/trash/awaited-data.ts';
import { shortBackupId } from '../../ledger/backups/describe-backup.ts';
import { databaseBackups } from '../../ledger/backups/stored-backups.ts';
import type { View } from '../../ledger/view.ts';
import { isoTime } from '../../lib/text/iso-time.ts';

export type AwaitedDatabase = {
  readonly name: string;
  /** Null while its data is on its way. */
  readonly obstacle: { readonly why: string; readonly hint: string } | null;
  /** Waiting does not help. */
  readonly isLost: boolean;
};

/** The databases that keep a restored app stopped. */
export function awaitedDatabases(
  view: View,
  peers: readonly PeerStatus[],
  app: App,
): readonly AwaitedDatabase[] {
  return awaitedAttachments(app).map(({ addon, name }) => {
    const heir = findAddonById(view, addon);
    if (heir === null) return { name, obstacle: null, isLost: false };
    // A backup can be loaded only once the empty database exists.
    const lost = heir.state === 'provisioned' ? lostSource(view, heir) : null;
    const obstacle =
      lost === null
        ? delayOf(view, peers, heir)
        : { why: 'the trash no longer has its data', hint: waysOut(view, heir, lost) };
    return { name: heir.name, obstacle, isLost: lost !== null };
  });
}

function delayOf(
  view: View,
  peers: readonly PeerStatus[],
  { from, accepted }: Addon,
): AwaitedDatabase['obstacle'] {
  if (from === null || accepted) return null;
  const { fault = null, stored = null } = findAddonById(view, from)?.dump ?? {};
  if (fault !== null) return { why: fault, hint: 'See `kith backups`' };
  if (
    stored === null ||
    peers.some(({ verdict, facts }) => verdict === 'alive' && facts?.blobs.includes(stored.archive))
  )
    return null;
  return {
    why: 'no running host has its dump',
    hint: `Start the host that has it. If it is lost, give it up with \`kith backups:destroy ${from.slice(0, 8)}\``,
  };
}

function waysOut(view: View, heir: Addon, lost: Addon): string {
  const without = `To start without the database, run \`kith addons:destroy ${heir.name}\``;
  const run = databaseBackups(view, lost.id)[0]?.run;
  if (run === undefined) return `It has no backup. ${without}`;
  return `To start with its backup of ${isoTime(run.at)}, run \`kith backups:restore ${shortBackupId(run)}\`. ${without}`;
}
