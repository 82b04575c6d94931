import { backupSubjectText } from '../../ledger/backups/describe-backup.ts';
import type { Proof } from '../../ledger/backups/proof-types.ts';
import { proofText } from '../../ledger/backups/proofs.ts';
import type { View } from '../../ledger/view.ts';
import { isoTime } from '../../lib/text/iso-time.ts';

/** The result of a test restore. */
export type ProofResource = {
  /** `volume data of blog`. */
  readonly subject: string;
  readonly schedule: string;
  readonly backup: string;
  /** `untried` is neither a pass nor damage: something other than the backup kept the test from finishing. */
  readonly outcome: 'passed' | 'failed' | 'untried';
  /** The backup exceeds the disk budget, so only its databases and a sample of its files were restored. */
  readonly sampled: boolean;
  /** What was restored and opened, or what went wrong. */
  readonly summary: string;
  readonly tested_at: string;
};

export function proofResource(view: View, proof: Proof): ProofResource {
  const { schedule, backup, outcome } = proof;
  return {
    subject: backupSubjectText(view, proof.subject),
    schedule,
    backup,
    outcome,
    sampled: proof.sampledFrom !== null,
    summary: proofText(proof),
    tested_at: isoTime(proof.at),
  };
}
