import type { Proof, ProofSubject } from '../../ledger/backups/proof-types.ts';
import { standingOf } from '../../ledger/backups/proofs.ts';
import type { View } from '../../ledger/view.ts';
import type { Held, HeldCopy } from './holdings.ts';

/** The latest such test of the schedule that made this copy. A backup from before the data existed proves nothing. */
export function testRestoreOf(
  view: View,
  { addon, store }: Held,
  copy: HeldCopy,
  outcome: 'passed' | 'failed',
): Proof | null {
  if (copy.kind !== 'scheduled') return null;
  // After a fire, the data in a backup of the cluster is only as good as the way to it.
  const broken = standingOf(view, copy.stored.schedule.id, { type: 'cluster' })?.failed;
  if (broken != null) return outcome === 'failed' ? broken : null;
  const subject: ProofSubject | null =
    copy.subject.type === 'cluster'
      ? store && { type: 'volume', app: store.app.id, name: store.volume.name }
      : copy.subject;
  const proof = subject && standingOf(view, copy.stored.schedule.id, subject)?.[outcome];
  return proof && proof.backupAt >= ((addon ?? store?.volume)?.createdAt ?? 0) ? proof : null;
}

export function lastTestRestore(view: View, holding: Held, outcome: 'passed' | 'failed'): Proof | null {
  // An ended schedule is never tested again, so its failure would stand for ever.
  // Its pass counts while its backups exist, unless a later test failed.
  const copies = holding.copies.filter(
    (copy) =>
      copy.kind === 'scheduled' &&
      (!copy.stored.schedule.isEnded || testRestoreOf(view, holding, copy, 'failed') === null),
  );
  const proofs = copies.flatMap((copy) => testRestoreOf(view, holding, copy, outcome) ?? []);
  return proofs.sort((a, b) => b.at - a.at)[0] ?? null;
}
