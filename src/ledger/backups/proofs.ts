import type { View } from '../view.ts';
import { proofKey } from './fold-proofs.ts';
import type { FileAmount, OpenedDatabase, Proof, ProofStanding } from './proof-types.ts';
import type { BackupSchedule, BackupSubject } from './backup-types.ts';
import { formatSize } from '../../lib/text/format-size.ts';

const ENGINE_NAMES = { postgresql: 'PostgreSQL', mysql: 'MariaDB/MySQL', redis: 'Redis', sqlite: 'SQLite' };

/** A new volume does not inherit the results of a destroyed one with the same name. */
export function standingOf(view: View, schedule: string, subject: BackupSubject): ProofStanding | undefined {
  const standing = view.backups.proofs?.get(proofKey({ schedule, subject }));
  if (standing === undefined || subject.type !== 'volume') return standing;
  const app = view.apps.get(subject.app);
  const volume =
    app?.destroyed === false ? app.volumes.values().find(({ name }) => name === subject.name) : undefined;
  const own = (proof: Proof | null): Proof | null =>
    proof !== null && proof.volume === volume?.id ? proof : null;
  const { latest, passed, failed } = standing;
  const isLeftOut = view.backups.schedules
    .get(schedule)
    ?.without?.some((each) => each.app === subject.app && each.name === subject.name);
  return own(latest) === null || isLeftOut === true
    ? undefined
    : { latest, passed: own(passed), failed: own(failed) };
}

/** The results for the data that a schedule still backs up. */
export function standingsOf(view: View, { id }: BackupSchedule): readonly ProofStanding[] {
  return [...(view.backups.proofs?.values() ?? [])].flatMap(({ latest }) =>
    latest.schedule === id ? (standingOf(view, id, latest.subject) ?? []) : [],
  );
}

/** Says exactly what a test has proven, and what it has not. */
export function proofText({ subject, error, restored, sampledFrom, databases, unopened }: Proof): string {
  if (subject.type === 'cluster' && error === null)
    return `Found the backup as a new host would, and read its keys and settings${restored === null ? '. Its code exceeds the disk budget' : ', and its code'}`;
  if (restored === null) return error ?? '';
  const files =
    sampledFrom === null
      ? `Restored everything: ${amountText(restored)}`
      : `Restored ${amountText(restored)} out of ${amountText(sampledFrom)}, to stay within the disk budget`;
  return [
    subject.type === 'database' ? `Read the whole dump (${formatSize(restored.bytes)})` : files,
    ...(databases.length === 0 ? ['Found no database that Kith can open'] : databases.map(databaseText)),
    ...(unopened > 0 ? [`Further databases that were not opened: ${unopened}`] : []),
  ].join('. ');
}

export function databaseText({ engine, path, outcome, detail }: OpenedDatabase): string {
  const name = `the ${ENGINE_NAMES[engine]} data${path === '' ? '' : ` in "${path}"`}`;
  const lead = { passed: 'Opened', failed: 'Found a fault in', untried: 'Could not try' }[outcome];
  return `${lead} ${name}: ${detail}`;
}

function amountText({ files, bytes }: FileAmount): string {
  return `${files} ${files === 1 ? 'file' : 'files'} (${formatSize(bytes)})`;
}
