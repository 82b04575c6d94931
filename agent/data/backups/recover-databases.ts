import { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { addonsOfService } from '../../../src/data/backups/named-files.ts';
import { hasDumpBackups } from '../../../src/lib/databases/engines.ts';
import { shortBackupId } from '../../../src/ledger/backups/describe-backup.ts';
import { isoTime } from '../../../src/lib/text/iso-time.ts';
import {
  type StoredBackup,
  databaseBackups,
  keeperOfBackup,
} from '../../../src/ledger/backups/stored-backups.ts';
import type { Load } from '../../../src/interfaces/addon-provider.ts';
import { explain, PlatformError } from '../../../src/errors.ts';
import type { AppId } from '../../../src/ids.ts';
import type { Addon } from '../../../src/ledger/addons/addon-types.ts';
import type { View } from '../../../src/ledger/view.ts';
import type { UsedBackup } from '../../../src/ledger/volumes/recovery-types.ts';
import { type BackupParts, type Chunks, isPeerAlive, backupDeadline, serversIn } from './parts.ts';
import { spool } from './temporary-blob.ts';
import { readCopy } from './copies/read-copy.ts';
import type { DumpCopy, SavedCopy } from '../../../src/ledger/backups/copy-types.ts';

/** A database and its newest reachable backup. */
export type HostedDatabase = { readonly addon: Addon; readonly dump: StoredBackup | undefined };

/** Empty unless the app is a server whose add-ons have dumps as their backups. */
export function hostedDatabases(parts: BackupParts, app: AppId): readonly HostedDatabase[] {
  const { localPeer } = parts;
  const service = serversIn(parts, localPeer.view()).get(app);
  if (!hasDumpBackups(service)) return [];
  const isReachable = (backup: StoredBackup): boolean =>
    isPeerAlive(parts, keeperOfBackup(backup) ?? localPeer.self);
  return addonsOfService(localPeer.view(), service).map((addon) => ({
    addon,
    dump: databaseBackups(localPeer.view(), addon.id).find(isReachable),
  }));
}

/** A note for each database whose newest backup is not reachable, and is newer than the server's files. */
export function skippedDumps(
  view: View,
  databases: readonly HostedDatabase[],
  filesAt: number,
): readonly string[] {
  return databases.flatMap(({ addon, dump }) => {
    const run = databaseBackups(view, addon.id)[0]?.run;
    if (run === undefined || run.id === dump?.run.id || run.at <= filesAt) return [];
    const id = shortBackupId(run);
    return `Skipped the newer backup ${id} of the database "${addon.name}" (${isoTime(run.at)}), because its host is not reachable. If that host returns as a member, you can run \`kith backups:restore ${id}\``;
  });
}

/** Guards against giving up a volume for nothing. One good dump is enough, because a bad one closes only its own database. */
export async function mustReadAnyDump(
  dumps: readonly StoredBackup[],
  read: (dump: StoredBackup) => Chunks,
): Promise<void> {
  const failures: string[] = [];
  for (const dump of dumps) {
    try {
      return await finished(Readable.from(read(dump)).resume());
    } catch (error) {
      failures.push(`Backup ${shortBackupId(dump.run)}: ${explain(error)}`);
    }
  }
  throw new PlatformError('unavailable', `Cannot read any backup of the databases. ${failures[0]}`, {
    hint: 'See `kith backups`',
  });
}

export async function restoreDatabaseBackup(
  parts: BackupParts,
  copy: SavedCopy | DumpCopy,
  addon: Addon,
  load: Load,
): Promise<readonly string[]> {
  await using dump = await spool(parts, readCopy(parts, copy, null));
  await parts.addons.revive(addon, backupDeadline(parts));
  return await parts.addons.restore(addon, dump.read(), backupDeadline(parts), load);
}

export function usedDump(dump: StoredBackup | undefined): UsedBackup | null {
  return dump === undefined ? null : { id: shortBackupId(dump.run), at: dump.run.at };
}
