import { hash } from 'node:crypto';
import { dequal } from 'dequal';
import type { AppId, PeerId } from '../../ids.ts';
import type {
  BackupFile,
  BackupSchedule,
  BackupSubject,
  BackupTarget,
  RewritableTarget,
} from '../../ledger/backups/backup-types.ts';
import { isSamePlace } from '../../ledger/backups/describe-backup.ts';
import { type StoredBackup, keeperOfBackup, storedBackups } from '../../ledger/backups/stored-backups.ts';
import type { Command } from '../../ledger/command.ts';
import type { HistoryStore } from '../../ledger/wal-history/history-types.ts';
import type { View } from '../../ledger/view.ts';
import { RESUME_AFTER_MS, type Resumption } from './resumed-schedules.ts';

export type FoundBackup = {
  readonly subject: BackupSubject;
  readonly at: number;
  readonly file: BackupFile;
  /** What a partial backup lacks. */
  readonly error?: string | null;
};

/** A store of rollback history that the ledger of the backup lacks. */
export type LaterStore = { readonly server: AppId; readonly store: HistoryStore };

/** What a restore found in a target. */
export type TargetContents = {
  /** As the new host reaches it. */
  readonly target: BackupTarget;
  readonly names: ReadonlySet<string>;
  readonly backups: readonly FoundBackup[];
  readonly laterStores?: readonly LaterStore[];
};

/**
 * Lists a target's backups in a restored cluster, and forgets those that were on the former hosts or have expired.
 * A schedule goes on if its target answers. All others end.
 */
export function* inheritBackups(
  view: View,
  heir: PeerId,
  found: TargetContents | null,
  {
    resumptions,
    wall = 0,
  }: { readonly resumptions?: ReadonlyMap<string, Resumption>; readonly wall?: number } = {},
): Generator<Command> {
  const stored = storedBackups(view);
  const isHere = ({ file }: StoredBackup): boolean => {
    const listed = found?.backups.filter((each) => each.file.name === file.name) ?? [];
    return (
      found?.names.has(file.name ?? '') === true &&
      (listed.length === 0 || listed.some((each) => isSameFile(each.file, file)))
    );
  };
  const here = stored.filter(isHere);
  // No user has ended these schedules, so the policy takes their data over.
  const mark = view.protection && ({ isInherited: true } as const);
  const moved: BackupSchedule[] = [];
  for (const schedule of view.backups.schedules.values()) {
    const isMoved =
      found !== null &&
      (isSamePlace(schedule.target, found.target) ||
        found.names.has(schedule.repository ?? '') ||
        here.some((each) => each.schedule === schedule));
    if (isMoved) moved.push(schedule);
    const place = resumptions?.get(schedule.id);
    if (place?.tag === 'answers') {
      // The backups that were found in a copy of the target stay with the ended schedule.
      const isCopy = isMoved && !isSamePlace(place.target, found.target);
      const id = isCopy ? hash('sha256', `${schedule.id} ${heir}`).slice(0, 8) : schedule.id;
      const firstAt = wall + RESUME_AFTER_MS;
      yield { type: 'backup.schedule', schedule: { ...schedule, id, target: place.target, firstAt } };
      if (!isCopy) continue;
    }
    if (isMoved || !schedule.isEnded)
      yield {
        type: 'backup.schedule',
        schedule: {
          ...schedule,
          ...(isMoved && { target: found.target }),
          ...(!schedule.isEnded && mark),
          isEnded: true,
        },
      };
  }
  const isElsewhere = (backup: StoredBackup): boolean => {
    const { name, restic, sha256 } = backup.file;
    const place = resumptions?.get(backup.schedule.id);
    if (place?.tag !== 'answers') return keeperOfBackup(backup) === null;
    return place.stored.has(restic === undefined ? (name ?? '') : sha256);
  };
  for (const each of stored)
    if (!here.includes(each) && (moved.includes(each.schedule) || !isElsewhere(each)))
      yield { type: 'backup.forget', run: each.run.id };
  if (found === null) return;
  for (const { subject, at, file, error = null } of found.backups.toSorted((a, b) => a.at - b.at)) {
    if (here.some((each) => isSameFile(each.file, file))) continue;
    // Within a schedule, a later run counts as newer whatever its time.
    let schedule = moved.find(
      (each) =>
        dequal(each.subject, subject) && !here.some(({ run }) => run.schedule === each.id && run.at > at),
    );
    if (schedule === undefined) {
      schedule = {
        id: file.sha256.slice(0, 8),
        subject,
        target: found.target,
        cron: '@daily',
        zone: 'UTC',
        keep: 1,
        passphrase: file.passphrase,
        isEnded: true,
        ...mark,
      };
      moved.push(schedule);
      yield { type: 'backup.schedule', schedule };
    }
    yield {
      type: 'backup.run',
      outcome: { schedule: schedule.id, attempts: 1, peer: heir, at, file, error },
    };
  }
}

/** A store that was found keeps its former keeper, so that the restored cluster only reads it. */
export function* inheritHistories(view: View, found: TargetContents | null): Generator<Command> {
  const placeOf = ({ id }: HistoryStore): RewritableTarget | null =>
    found !== null &&
    found.target.type !== 'site' &&
    found.names.values().some((name) => name.startsWith(`kith-history-${id}-`))
      ? found.target
      : null;
  for (const [app, { stores, isOn, target, days, budgetMiB }] of view.histories) {
    const kept = stores.flatMap((store) => {
      const place = placeOf(store) ?? (store.target.type === 's3' ? store.target : null);
      return place === null ? [] : [{ ...store, target: place }];
    });
    const later = found?.laterStores?.flatMap(({ server, store }) => (server === app ? store : [])) ?? [];
    yield { type: 'history.report', app, report: { stores: [...later, ...kept], problem: null } };
    if (target === null || target.type === 's3') continue;
    yield {
      type: 'history.set',
      app,
      wish: { isOn, days, budgetMiB, target: stores[0] === undefined ? null : placeOf(stores[0]) },
    };
  }
}

function isSameFile(a: BackupFile, b: BackupFile): boolean {
  return a.name === b.name && (a.restic === undefined || a.sha256 === b.sha256);
}
