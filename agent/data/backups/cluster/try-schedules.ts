import {
  ownersSchedules,
  placesToTry,
  type Resumption,
} from '../../../../src/data/backups/resumed-schedules.ts';
import { messageOf } from '../../../../src/errors.ts';
import { backupRunsOf } from '../../../../src/ledger/backups/backup-duties.ts';
import type { BackupSchedule, BackupTarget } from '../../../../src/ledger/backups/backup-types.ts';
import { isSamePlace } from '../../../../src/ledger/backups/describe-backup.ts';
import { snapshotsIn } from '../../../../src/data/backups/restic-rules.ts';
import type { View } from '../../../../src/ledger/view.ts';
import { within } from '../../../lib/waiting/within.ts';
import type { BackupParts } from '../parts.ts';
import { openFiles } from '../restic/open-files.ts';
import { type Listing, listMounted } from './search-target.ts';

/** The apps wait for this. All schedules are tried at once. */
const ANSWER_MS = 45_000;

/** Finds out where each of the owner's schedules can go on. It only reads. */
export async function trySchedules(
  agent: BackupParts,
  view: View,
  source: Listing | null,
): Promise<ReadonlyMap<string, Resumption>> {
  const late = (): Error => new Error('The target is not responding');
  const resume = async (schedule: BackupSchedule): Promise<Resumption> => {
    const { id, target, repository } = schedule;
    const files = [repository, ...backupRunsOf(view, id).map(({ file }) => file?.name)];
    const hasFiles = ({ sizes }: Listing): boolean => files.some((name) => sizes.has(name ?? ''));
    const isSource = source !== null && (isSamePlace(target, source.target) || hasFiles(source));
    let why = 'That host is gone';
    for (const place of placesToTry(target, agent.localPeer.self, isSource ? source.target : null)) {
      const parts = { ...agent, closing: AbortSignal.any([agent.closing, AbortSignal.timeout(ANSWER_MS)]) };
      try {
        const stored = await within(storedIn(parts, view, schedule, place), ANSWER_MS, late);
        return { tag: 'answers', target: place, stored };
      } catch (error) {
        why = messageOf(error);
      }
    }
    return { tag: 'off', why };
  };
  const all = ownersSchedules(view).map(async (schedule) => [schedule.id, await resume(schedule)] as const);
  return new Map(await Promise.all(all));
}

async function storedIn(
  parts: BackupParts,
  view: View,
  { id }: BackupSchedule,
  target: BackupTarget,
): Promise<ReadonlySet<string>> {
  const stored = new Set((await listMounted(parts, target)).sizes.keys());
  for (const name of [...stored].filter((each) => each.endsWith('.restic'))) {
    if (!snapshotsIn(view, name).some(({ schedule }) => schedule === id)) continue;
    const files = openFiles(parts, { target, name, passphrase: null }, parts.closing);
    for (const snapshot of await files.list('snapshots')) stored.add(snapshot.name);
  }
  return stored;
}
