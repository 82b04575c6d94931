import { liveApps } from '../../src/api/app.ts';
import { shortBackupId } from '../../src/ledger/backups/describe-backup.ts';
import { runningDynos } from '../../src/api/dyno.ts';
import { isoTime } from '../../src/api/time.ts';
import { type StoredBackup, databaseBackups, keeperOfBackup } from '../../src/backups/recovery-sources.ts';
import { PlatformError } from '../../src/errors.ts';
import type { AppId } from '../../src/ids.ts';
import type { Addon } from '../../src/ledger/addons/addon-types.ts';
import type { View } from '../../src/ledger/view.ts';
import { pause } from '../lib/waiting/pause.ts';
import { readUnsealed } from './backup-files.ts';
import { type BackupParts, POSTGRESQL_SERVICE, isPeerAlive, backupDeadline, failureText } from './parts.ts';
import { spool } from './temporary-blob.ts';

const SERVER_UP_MS = 5 * 60_000;
/** The internal port may lead to the server a moment after its dyno is up. */
const CONNECT_ATTEMPTS = 10;
const CONNECT_AGAIN_MS = 1_000;

/** A database and its newest reachable backup. */
export type HostedDatabase = { readonly addon: Addon; readonly dump: StoredBackup | undefined };

/** Empty unless the app is the PostgreSQL server. */
export function hostedDatabases(parts: BackupParts, app: AppId): readonly HostedDatabase[] {
  const { localPeer, addons } = parts;
  if (addons.serverApp(POSTGRESQL_SERVICE) !== app) return [];
  const isReachable = (backup: StoredBackup): boolean =>
    isPeerAlive(parts, keeperOfBackup(backup) ?? localPeer.self);
  return liveApps(localPeer.view())
    .flatMap((owner) => [...owner.addons.values()])
    .filter(({ service, state }) => service === POSTGRESQL_SERVICE && state === 'provisioned')
    .map((addon) => ({ addon, dump: databaseBackups(localPeer.view(), addon.id).find(isReachable) }));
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

export async function restoreDatabaseBackup(
  parts: BackupParts,
  backup: StoredBackup,
  addon: Addon,
  resets: boolean,
): Promise<void> {
  await using dump = await spool(parts, readUnsealed(parts, backup));
  await parts.addons.revive(addon, backupDeadline(parts));
  await parts.addons.restore(addon, dump.read(), backupDeadline(parts), resets).catch((cause: unknown) => {
    if (resets || !(cause instanceof PlatformError) || !cause.message.includes('cannot drop')) throw cause;
    throw new PlatformError('conflict', cause.message, {
      hint: 'Nothing was changed. Add --reset to drop everything in the database first, including newer tables',
      cause,
    });
  });
}

/**
 * Brings a recovered server up to date: every add-on gets its database and current password, and the given dump.
 * @param filesAt the time of the server's files in wall ms, or 0 if it starts empty
 */
export async function recoverDatabases(
  parts: BackupParts,
  server: AppId,
  databases: readonly HostedDatabase[],
  filesAt: number,
): Promise<readonly string[]> {
  if (databases.length === 0) return [];
  const isUp = await serverUp(parts, server);
  const notes: string[] = [];
  const failures: string[] = [];
  for (const { addon, dump } of databases) {
    try {
      if (!isUp) throw new Error('The server did not start');
      await revive(parts, addon);
      if (dump !== undefined) {
        // The older files may have tables that were dropped before the dump.
        await restoreDatabaseBackup(parts, dump, addon, true).catch((err: unknown) => {
          // A reset needs a `pg_restore` that knows `\restrict`.
          parts.log.warn({ addon: addon.id, err }, 'failed to restore with a reset');
          return restoreDatabaseBackup(parts, dump, addon, false);
        });
        notes.push(
          `Restored the database "${addon.name}" from backup ${shortBackupId(dump.run)} of ${isoTime(dump.run.at)}`,
        );
      } else if (addon.createdAt > filesAt)
        notes.push(`The database "${addon.name}" is empty, because no reachable backup has it`);
    } catch (error) {
      failures.push(`"${addon.name}": ${failureText(error)}`);
    }
  }
  if (failures.length === 0) return notes;
  throw new PlatformError(
    'unavailable',
    `The volume is recovered, but not all of its databases. ${failures.join('. ')}`,
    {
      hint: 'See `kith doctor`, then restore them with `kith backups:restore BACKUP`',
    },
  );
}

function serverUp({ localPeer, closing }: BackupParts, server: AppId): Promise<boolean> {
  const isUp = (): boolean => {
    const app = localPeer.view().apps.get(server);
    const dynos = app === undefined ? [] : runningDynos(app, localPeer.peers());
    return dynos.some(({ peer, state }) => peer === localPeer.self && state === 'up');
  };
  return localPeer.when(isUp, { withinMs: SERVER_UP_MS, signal: closing });
}

async function revive(parts: BackupParts, addon: Addon): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await parts.addons.revive(addon, backupDeadline(parts));
    } catch (error) {
      if (attempt === CONNECT_ATTEMPTS) throw error;
      await pause(CONNECT_AGAIN_MS, parts.closing);
    }
  }
}
