import { peerRef } from '../../../src/api/peer-names.ts';
import { isoTime } from '../../../src/lib/text/iso-time.ts';
import type { AppVolume } from '../../../src/data/backups/obstacles.ts';
import { databaseBackups } from '../../../src/ledger/backups/stored-backups.ts';
import { explain, notFound, PlatformError } from '../../../src/errors.ts';
import type { VolumeRecovery } from '../../../src/interfaces/backups.ts';
import { type RecoveryPlan, FROM_HISTORY } from '../../../src/ledger/volumes/recovery-types.ts';
import { restoredNote } from '../../../src/data/backups/recovery-notes.ts';
import { remainingWork } from '../../../src/data/backups/remaining-work.ts';
import { readUnsealed } from './backup-files.ts';
import { type BackupParts, isPeerAlive, presentOf, ownedVolume } from './parts.ts';
import { hostedDatabases, mustReadAnyDump, skippedDumps, usedDump } from './recover-databases.ts';
import { finishRecovery } from './finish-recovery.ts';
import type { SavedCopy } from '../../../src/ledger/backups/copy-types.ts';
import { isSaved } from '../../../src/ledger/backups/copies.ts';
import { volumeCopies } from '../../../src/data/backups/plan-recovery.ts';
import { recoverCommand } from '../../../src/ledger/volumes/recovery.ts';
import { VolumeAbsent } from './copies/read-copy.ts';
import { filesOf, originOf } from './copies/unpack-copy.ts';
import type { PeerId } from '../../../src/ids.ts';
import { arrivalWarnings } from '../../../src/data/volumes/plan-arrival.ts';
import { BY_KITH } from '../../lib/by-kith.ts';

const READY_MS = 60_000;

/** A backup, and the copy that was unpacked from it. */
type Found = { readonly source: SavedCopy; readonly copy: string };

type Asked = Omit<VolumeRecovery, 'peer'>;

/** Recreates a dead host's volume on this peer, or finishes an interrupted attempt. */
export async function recoverFromBackup(parts: BackupParts, asked: Asked): Promise<readonly string[]> {
  const { localPeer } = parts;
  const look = (): AppVolume => ownedVolume(parts, asked);
  const notes: string[] = [];
  const { place, recovery: begun } = look().volume;
  const { files } =
    place.peer === localPeer.self && begun ? begun : await recoverFiles(parts, look(), asked, notes);
  await untilReady(parts, look());
  const { app, volume } = look();
  if (files !== null) notes.push(restoredNote({ app, volume }, files));
  if (volume.recovery === undefined)
    return [...new Set([...notes, ...(await parts.servers.finishRestore({ app, volume }, parts.closing))])];
  const server = { app, volume, recovery: volume.recovery };
  return [...notes, ...(await finishRecovery(parts, server, remainingWork(localPeer.view(), server, asked)))];
}

/** Returns warnings, and never rejects a host: the data has no other. */
export async function recoveryWarnings(
  { servers }: BackupParts,
  lost: AppVolume,
  to: PeerId,
): Promise<readonly string[]> {
  return arrivalWarnings(await servers.checkArrival(lost, to));
}

/** The volume changes only after the files are unpacked. */
async function recoverFiles(
  parts: BackupParts,
  lost: AppVolume,
  asked: Asked,
  notes: string[],
): Promise<RecoveryPlan> {
  const { localPeer } = parts;
  mustBeDead(parts, lost);
  const sources = volumeCopies(localPeer.view(), presentOf(parts), lost)
    .filter(isSaved)
    .filter(({ id }) => id === (asked.backup ?? id));
  const found = await newestCopy(parts, sources, lost, notes);
  const filesAt = found?.source.at ?? 0;
  const databases = hostedDatabases(parts, lost.app.id).map(({ addon, dump }) => ({
    addon,
    dump: asked.backup === null && dump !== undefined && dump.run.at > filesAt ? dump : undefined,
  }));
  if (asked.backup === null) notes.push(...skippedDumps(localPeer.view(), databases, filesAt));
  const { spans } =
    asked.backup === null && databases.length > 0
      ? await parts.histories().survey(lost.app.id, 0)
      : { spans: [] };
  const history = { id: FROM_HISTORY, at: Math.floor(Math.max(0, ...spans.map(({ to }) => to))) };
  const plan: RecoveryPlan = {
    files: found && { id: found.source.id, at: filesAt },
    databases: databases.map(({ addon, dump }) => ({
      addon: addon.id,
      dump: history.at > Math.max(filesAt, dump?.run.at ?? 0, addon.createdAt) ? history : usedDump(dump),
      stage: 'waiting',
    })),
  };
  notes.push(...(await recoveryWarnings(parts, lost, localPeer.self)));
  if (found !== null) await takeOver(parts, lost, found.copy, plan);
  else if (plan.databases.some(({ dump }) => dump !== null)) {
    const dumps = databases.flatMap(({ addon }) => databaseBackups(localPeer.view(), addon.id));
    if (!plan.databases.some(({ dump }) => dump === history))
      await mustReadAnyDump(dumps, (dump) => readUnsealed(parts, dump));
    const empty = await parts.volumes.restores.stage(asked.volume, () => Promise.resolve());
    await takeOver(parts, lost, empty, plan);
  } else throw noBackup(lost, asked.backup, notes);
  return plan;
}

/** Fails on a damaged backup. Only the user may decide to fall back to older data. */
async function newestCopy(
  parts: BackupParts,
  sources: readonly SavedCopy[],
  { app, volume }: AppVolume,
  notes: string[],
): Promise<Found | null> {
  for (const source of sources) {
    if (source.peer !== null && !isPeerAlive(parts, source.peer)) {
      notes.push(`Skipped backup ${source.id} of ${isoTime(source.at)}, because its host is not reachable`);
      continue;
    }
    try {
      return {
        source,
        copy: await parts.volumes.restores.stage(volume.id, filesOf(parts, source, volume.id), {
          ...originOf(source, volume.id),
          replaces: volume.place.copy,
        }),
      };
    } catch (cause) {
      if (cause instanceof VolumeAbsent) continue;
      throw new PlatformError(
        'unavailable',
        `Cannot recover from backup ${source.id} on "${parts.name}": ${explain(cause)}`,
        {
          hint: `Choose another backup with \`${recoverCommand(app, volume)} --from BACKUP\`, or another host with --peer`,
          cause,
        },
      );
    }
  }
  return null;
}

async function takeOver(
  parts: BackupParts,
  lost: AppVolume,
  copy: string,
  recovery: RecoveryPlan,
): Promise<void> {
  const { localPeer } = parts;
  const { app, volume } = lost;
  const to = { peer: localPeer.self, copy };
  // The host may have returned during the transfer. A staged copy that is not used expires.
  mustBeDead(parts, lost);
  using _ = await parts.mirrors.untilWriterStopped({ app: app.id, volume: volume.id });
  mustBeDead(parts, lost);
  await localPeer.command(
    { type: 'volume.recover', app: app.id, volume: volume.id, from: volume.place, to, recovery },
    BY_KITH,
  );
}

export async function untilReady(
  { localPeer, closing }: BackupParts,
  { app, volume }: AppVolume,
): Promise<void> {
  const isReady = (): boolean => localPeer.view().apps.get(app.id)?.volumes.get(volume.id)?.ready === true;
  if (await localPeer.when(isReady, { withinMs: READY_MS, signal: closing })) return;
  throw new PlatformError('timeout', `The volume "${volume.name}" is not ready yet`, {
    hint: `See \`kith volumes:info ${volume.name} -a ${app.name}\``,
  });
}

function mustBeDead(parts: BackupParts, { app, volume: { name, place, from, ready } }: AppVolume): void {
  const holder = (ready || from === null ? [place] : [place, from]).find(({ peer }) =>
    isPeerAlive(parts, peer),
  );
  if (holder === undefined) return;
  const host = peerRef(parts.localPeer.view(), holder.peer).name;
  throw new PlatformError('conflict', `Cannot recover volume "${name}": its host "${host}" is alive`, {
    hint: `Move the volume with \`kith volumes:move ${name} HOST -a ${app.name}\`, or return to a backup with \`kith backups:restore BACKUP\`. If the volume's disk has failed, stop Kith on "${host}" and try again`,
  });
}

function noBackup({ app, volume }: AppVolume, id: string | null, skipped: readonly string[]): PlatformError {
  const found = id === null ? 'no reachable backup has it' : `no reachable backup "${id}" has it`;
  return notFound(
    'backup',
    `Cannot recover volume "${volume.name}" of "${app.name}": ${[found, ...skipped].join('. ')}`,
    `See \`kith backups\`. To start empty, remove its host with \`kith peers:remove HOST --force\`, then run \`kith volumes:create ${volume.name} -a ${app.name}\``,
  );
}
