import type { PeerId } from '../../ids.ts';
import { copiesOf, isSaved, type Present } from '../../ledger/backups/copies.ts';
import type { SavedCopy } from '../../ledger/backups/copy-types.ts';
import { backupSubjectText } from '../../ledger/backups/describe-backup.ts';
import type { View } from '../../ledger/view.ts';
import { isReachable, mayLack } from './plan-recovery.ts';

/** Names the backups that leave with a host. A drain loses none, so it names only those that no other place has. */
export function backupWarnings(
  view: View,
  present: Present,
  host: PeerId,
  step: 'removal' | 'drain',
): readonly string[] {
  const name = view.members.get(host)?.name ?? host;
  const there = copiesOf(view, null, present).filter(({ peer }) => peer === host);
  const subjects = new Map(there.filter(isSaved).map(({ subject }) => [JSON.stringify(subject), subject]));
  const remains = (copy: SavedCopy): boolean =>
    copy.peer !== host &&
    !mayLack(copy) &&
    (copy.peer === null || view.members.get(copy.peer)?.state === 'member');
  const { only, some } = Object.groupBy(subjects.values(), (subject) =>
    copiesOf(view, subject, present).filter(isSaved).some(remains) ? 'some' : 'only',
  );
  const named = (all: readonly SavedCopy['subject'][]): string =>
    all
      .map((subject) => backupSubjectText(view, subject))
      .sort()
      .join('; ');
  const first =
    step === 'drain'
      ? 'Before you remove it,'
      : `To stay protected, first run \`kith peers:drain ${name}\`, and`;
  const advice = isReachable(present, host)
    ? `${first} wait until \`kith backups\` lists new ones elsewhere. The protection policy makes them, but your own schedules need another target`
    : 'Afterwards, check that `kith backups` lists new ones';
  const warnings =
    only === undefined
      ? []
      : [`"${name}" has the only backups of ${named(only)}. Removing the host loses them. ${advice}`];
  if (step === 'drain') return warnings;
  if (some !== undefined)
    warnings.push(
      `Removing "${name}" loses the backups that it stores. This data also has backups elsewhere: ${named(some)}. See \`kith backups\``,
    );
  if (there.some(({ kind }) => kind === 'history'))
    warnings.push(`The rollback history that "${name}" stores is lost with it. See \`kith pg:history\``);
  return warnings;
}
