import type { BackupSubject } from '../../ledger/backups/backup-types.ts';
import { backupSubjectText } from '../../ledger/backups/describe-backup.ts';
import type { StoredBackup } from '../../ledger/backups/stored-backups.ts';
import type { View } from '../../ledger/view.ts';
import { addonsOfService } from './named-files.ts';
import { allVolumes } from './obstacles.ts';
import { ALL_ENGINES } from '../../lib/databases/engines.ts';

/** Precedes the time of a snapshot's files in its tag, in wall ms. restic's own time is later. */
export const INSTANT_TAG = 'instant=';

const ARCHIVE =
  /^kith-([\w-]{1,120})-(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\dZ)-[0-9a-f]{6}\.(?:tar|tar\.zst|dump)\.age$/;

/** Names a subject in files and repositories, without characters that SMB shares or FAT reject. */
export function backupLabel(view: View, subject: BackupSubject): string {
  const what = subject.type === 'cluster' ? `cluster ${view.clusterName}` : backupSubjectText(view, subject);
  return what.replaceAll(/\W+/g, '-').slice(0, 120);
}

export function parseArchiveName(name: string): { readonly label: string; readonly at: number } | null {
  const label = ARCHIVE.exec(name)?.[1];
  const at = Date.parse(name.replace(ARCHIVE, '$2-$3-$4:$5:$6'));
  return label !== undefined && at >= 0 ? { label, at } : null;
}

/** No row of a dump is newer than this. It gets its name once its rows are fixed, and names omit the milliseconds. */
export function dumpedBy({ run, file }: StoredBackup): number {
  return Math.max(run.at, parseArchiveName(file.name ?? '')?.at ?? 0) + 1_000;
}

export function repositoryLabel(name: string): string | null {
  return /^kith-([\w-]{1,120})-[0-9a-f]{6}\.restic$/.exec(name)?.[1] ?? null;
}

/** The stores of rollback history that have a catalogue among these files. */
export function historyStoreIds(names: Iterable<string>): readonly string[] {
  return [...names].flatMap(
    (name) => /^kith-history-([0-9a-f]{16})-catalogue\.json\.zst\.age$/.exec(name)?.[1] ?? [],
  );
}

/** Newest first. */
export function newestOfEachCluster(names: readonly string[]): readonly string[] {
  const all = names.flatMap((name) => {
    const parsed = parseArchiveName(name);
    return parsed?.label.startsWith('cluster-') === true ? [{ name, ...parsed }] : [];
  });
  const series = Map.groupBy(
    all.sort((a, b) => b.at - a.at),
    ({ label }) => label,
  );
  return [...series.values()].flatMap(([newest]) => newest?.name ?? []);
}

export function subjectsByLabel(view: View): ReadonlyMap<string, readonly BackupSubject[]> {
  const subjects: readonly BackupSubject[] = [
    ...allVolumes(view).map(
      ({ app, volume }) => ({ type: 'volume', app: app.id, name: volume.name }) as const,
    ),
    ...ALL_ENGINES.flatMap((kind) => (kind.hasDumpBackups ? addonsOfService(view, kind.provider) : [])).map(
      ({ app, id }) => ({ type: 'database', app, addon: id }) as const,
    ),
  ];
  return Map.groupBy(subjects, (subject) => backupLabel(view, subject));
}
