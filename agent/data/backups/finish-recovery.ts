/*
 * Brings a recovered PostgreSQL or MySQL server up to date. The op that moved its volume lists the work, and each step is recorded,
 * so a repeat continues there. Only the volume's peer runs this, one recovery at a time.
 *
 * 1. No router leads to the server (`hasOutdatedLogins`). Close all logins from inside its dyno, and record `locked`.
 * 2. For each database, load its dump with a password that no app has, and record `loaded`.
 * 3. Set the app's password, and record `open`.
 */
import { runningDynos } from '../../../src/api/dynos/dyno.ts';
import { isoTime } from '../../../src/lib/text/iso-time.ts';
import { isReachable } from '../../../src/data/backups/plan-recovery.ts';
import { SKEW_MS_MIN } from '../../../src/clock-skew.ts';
import {
  storedBackups,
  databaseBackups,
  keeperOfBackup,
} from '../../../src/ledger/backups/stored-backups.ts';
import { OWN_DUMP } from '../../../src/interfaces/addon-provider.ts';
import { explain, PlatformError } from '../../../src/errors.ts';
import type { AppId } from '../../../src/ids.ts';
import type { FoundSpan } from '../../../src/interfaces/history.ts';
import type { Addon } from '../../../src/ledger/addons/addon-types.ts';
import { findAddonById } from '../../../src/ledger/addons/attachments.ts';
import { shortBackupId } from '../../../src/ledger/backups/describe-backup.ts';
import { recoverCommand, type Recovering } from '../../../src/ledger/volumes/recovery.ts';
import {
  type DatabaseRecovery,
  type RecoveryProgress,
  type UsedBackup,
  FROM_HISTORY,
} from '../../../src/ledger/volumes/recovery-types.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { readUnsealed } from './backup-files.ts';
import { type BackupParts, backupDeadline, presentOf, serversIn } from './parts.ts';
import { usedDump } from './recover-databases.ts';
import { spool } from './temporary-blob.ts';

const SERVER_UP_MS = 5 * 60_000;
/** After a power cut, a target that boots slowly must not cost the newest rows. */
const HISTORY_UP_MS = 5 * 60_000;
const HISTORY_AGAIN_MS = 5_000;
/** The internal port may lead to the server a moment after the ledger allows it. */
const CONNECT_ATTEMPTS = 10;
const CONNECT_AGAIN_MS = 1_000;

/**
 * @param databases the databases to open, each with the dump that it gets
 * @returns where the data of each came from
 */
export async function finishRecovery(
  parts: BackupParts,
  server: Recovering,
  databases: readonly DatabaseRecovery[],
): Promise<readonly string[]> {
  await lockOut(parts, server);
  const notes: string[] = [];
  const failures: string[] = [];
  // Databases without a dump need not wait for the others.
  for (const database of databases.toSorted((a, b) => Number(a.dump !== null) - Number(b.dump !== null))) {
    const addon = findAddonById(parts.localPeer.view(), database.addon);
    if (addon?.state !== 'provisioned') {
      await record(parts, server, { ...database, stage: 'open' });
      continue;
    }
    try {
      const dump = await open(parts, server, addon, database, notes);
      notes.push(...originOf(addon, dump, server.recovery.files));
    } catch (error) {
      failures.push(`"${addon.name}" stays closed: ${explain(error)}`);
    }
  }
  if (failures.length === 0) return notes;
  const again = recoverCommand(server.app, server.volume);
  throw new PlatformError(
    'unavailable',
    `The volume is recovered, but not all of its databases. ${[...notes, ...failures].join('. ')}`,
    {
      hint: `Try again with \`${again}\`, or choose another backup with \`kith backups:restore BACKUP\`. To do without the backups that fail, run \`${again} --from none\``,
    },
  );
}

/** Also ends a load that a killed agent left behind. */
async function lockOut(parts: BackupParts, server: Recovering): Promise<void> {
  const { app, volume, recovery } = server;
  if (!(await serverUp(parts, app.id))) {
    const { isServer, obstacle } = await parts.servers.checkArrival(server, parts.localPeer.self);
    throw new PlatformError(
      'unavailable',
      `The volume is recovered, but the server "${app.name}" did not start${isServer && obstacle !== null ? `: ${obstacle}` : ''}`,
      {
        hint: `See \`kith logs -a ${app.name}\`. Its databases stay closed until you run \`${recoverCommand(app, volume)}\``,
      },
    );
  }
  const closed = recovery.databases.filter(({ stage }) => stage !== 'open').map(({ addon }) => addon);
  const service = serversIn(parts, parts.localPeer.view()).get(app.id);
  if (service === undefined)
    throw new PlatformError('conflict', `"${app.name}" is no longer the server of a provider`, {
      hint: `Run \`kith providers:run PROVIDER --app ${app.name}\` first`,
    });
  await parts.addons.lockOut(service, closed, backupDeadline(parts));
  if (!recovery.isLocked) await record(parts, server, 'locked');
}

/** Returns the dump that the database has got. */
async function open(
  parts: BackupParts,
  server: Recovering,
  addon: Addon,
  database: DatabaseRecovery,
  notes: string[],
): Promise<UsedBackup | null> {
  const { stage, dump } = database;
  if (stage === 'open') return dump;
  if (stage === 'waiting') {
    if (dump !== null) {
      // Keeps the user's choice of a dump, and fails if the volume has other files by now.
      await record(parts, server, database);
      try {
        await (dump.id === FROM_HISTORY
          ? loadHistory(parts, server.app.id, addon, dump.at)
          : load(parts, addon, dump));
      } catch (error) {
        if (dump.id !== FROM_HISTORY || parts.closing.aborted) throw error;
        // A replay needs more memory and disk space than a backup, and can still be tried later.
        const { files } = server.recovery;
        const older = databaseBackups(parts.localPeer.view(), addon.id).find(
          (each) =>
            each.run.at > (files?.at ?? 0) &&
            each.run.at <= dump.at &&
            isReachable(presentOf(parts), keeperOfBackup(each)),
        );
        if (older === undefined && files === null) throw error;
        notes.push(
          `The database "${addon.name}" lacks the newer rows of the rollback history: ${explain(error)}`,
        );
        return open(parts, server, addon, { ...database, dump: usedDump(older) }, notes);
      }
    }
    await record(parts, server, { ...database, stage: 'loaded' });
  }
  await revive(parts, addon);
  await record(parts, server, { ...database, stage: 'open' });
  return dump;
}

async function loadHistory(parts: BackupParts, server: AppId, addon: Addon, at: number): Promise<void> {
  const found = await findSpan(parts, server, at);
  const closed = parts.addons.withOtherPassword(addon);
  await revive(parts, closed);
  const rollback = {
    server,
    from: addon,
    into: closed,
    found,
    at: Math.min(Math.max(at, found.from), found.to),
  };
  await parts.histories().rollBack(rollback, parts.closing);
}

async function findSpan(parts: BackupParts, server: AppId, at: number): Promise<FoundSpan> {
  const deadline = performance.now() + HISTORY_UP_MS;
  for (;;) {
    const { spans, faults } = await parts.histories().survey(server, 0);
    const found = spans
      .filter(({ from, to }) => from - SKEW_MS_MIN <= at && at <= to + SKEW_MS_MIN)
      .sort((a, b) => b.to - a.to)[0];
    if (found !== undefined) return found;
    if (faults.length === 0 || performance.now() > deadline || parts.closing.aborted)
      throw new Error(faults[0] ?? `The rollback history no longer has ${isoTime(at)}`);
    await pause(HISTORY_AGAIN_MS, parts.closing);
  }
}

async function load(parts: BackupParts, addon: Addon, { id }: UsedBackup): Promise<void> {
  const backup = storedBackups(parts.localPeer.view()).find(({ run }) => shortBackupId(run) === id);
  if (backup === undefined) throw new Error(`Backup ${id} no longer exists`);
  await using dump = await spool(parts, readUnsealed(parts, backup));
  const closed = parts.addons.withOtherPassword(addon);
  await revive(parts, closed);
  await parts.addons.restore(closed, dump.read(), backupDeadline(parts), OWN_DUMP);
}

async function record(
  { localPeer }: BackupParts,
  { app, volume }: Recovering,
  progress: RecoveryProgress,
): Promise<void> {
  await localPeer.command(
    {
      type: 'volume.progress',
      app: app.id,
      volume: volume.id,
      by: localPeer.self,
      copy: volume.place.copy,
      progress,
    },
    BY_KITH,
  );
}

function originOf(
  { name, createdAt }: Addon,
  dump: UsedBackup | null,
  files: UsedBackup | null,
): readonly string[] {
  if (dump?.id === FROM_HISTORY)
    return [`Restored the database "${name}" from the rollback history, as of ${isoTime(dump.at)}`];
  if (dump !== null) return [`Restored the database "${name}" from backup ${dump.id} of ${isoTime(dump.at)}`];
  return createdAt > (files?.at ?? 0)
    ? [`The database "${name}" is empty, because no usable backup has it`]
    : [];
}

export function serverUp({ localPeer, closing }: BackupParts, server: AppId): Promise<boolean> {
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
