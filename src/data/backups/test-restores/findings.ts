import { BACKUP_ERROR_LENGTH_MAX } from '../../../ledger/backups/backup-bodies.ts';
import {
  PROOF_DATABASES_MAX,
  PROOF_TEXT_MAX,
  type ProofFindings,
} from '../../../ledger/backups/proof-types.ts';
import { databaseText } from '../../../ledger/backups/proofs.ts';
import { plainLine } from '../../../lib/text/plain-text.ts';

export function notRestored(outcome: 'failed' | 'untried', why: string): ProofFindings {
  const error = plainLine(why, BACKUP_ERROR_LENGTH_MAX);
  return { outcome, error, restored: null, sampledFrom: null, databases: [], unopened: 0 };
}

/** A restore passes only if every database that Kith chose to open was read. */
export function judgeRestore(found: Omit<ProofFindings, 'outcome' | 'error'>): ProofFindings {
  const all = ['failed', 'untried', 'passed'].flatMap((outcome) =>
    found.databases.filter((each) => each.outcome === outcome),
  );
  const databases = all.slice(0, PROOF_DATABASES_MAX).map(({ engine, path, outcome, detail }) => ({
    engine,
    path: plainLine(path, PROOF_TEXT_MAX),
    outcome,
    detail: plainLine(detail, PROOF_TEXT_MAX).replace(/\.$/, ''),
  }));
  const worst = databases.find(({ outcome }) => outcome !== 'passed');
  if (worst === undefined && found.sampledFrom !== null && found.restored?.bytes === 0)
    return notRestored('untried', 'None of the sampled files fits into the disk budget');
  return {
    ...found,
    databases,
    unopened: found.unopened + all.length - databases.length,
    outcome: worst?.outcome ?? 'passed',
    error: worst === undefined ? null : databaseText(worst),
  };
}
