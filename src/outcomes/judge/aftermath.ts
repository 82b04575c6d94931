/* Keeps the ledger's record of what is still open about a live release. */
import { AFTERMATH_MS, WARNING_TURNS_MAX, WARNING_MS } from '../limits.ts';
import { wantedFormation } from '../../ledger/outcomes/outcome-of.ts';
import type { Aftermath, Warning } from '../../ledger/outcomes/outcome-types.ts';
import { aftermathOf } from '../../ledger/outcomes/standing.ts';
import type { AnswerSight } from './step-answers.ts';

export type Findings = {
  /** By cause, the most serious first. Null if all is well, and undefined while that is not known. */
  readonly warnings: Readonly<Record<string, Warning | null | undefined>>;
  readonly workers: readonly string[];
  /** How long this peer has watched the live release. */
  readonly liveMs: number;
};

/** Only a release that can be rolled back gets one. */
export function hasAftermath({ app, release }: AnswerSight): boolean {
  return release.id === app.current && release.fallback !== undefined;
}

/** The next record, or undefined if the ledger is up to date. */
export function nextAftermath(
  sight: AnswerSight,
  { warnings, workers, liveMs }: Findings,
): Aftermath | undefined {
  if (!hasAftermath(sight)) return undefined;
  const { turn, warning: told, workers: watched = [] } = aftermathOf(sight.release) ?? { turn: 0 };
  const found = Object.entries(warnings).flatMap(
    ([cause, warning]) => (warning === undefined && told?.cause === cause ? told : warning) ?? [],
  );
  const isSpent = turn >= WARNING_TURNS_MAX && found[0]?.cause !== told?.cause;
  const warning = liveMs < WARNING_MS && !isSpent ? found[0] : undefined;
  const running = wantedFormation(sight.app, sight.release).map(({ type }) => type);
  const open = liveMs < AFTERMATH_MS ? workers.filter((type) => running.includes(type)) : [];
  const isSame =
    warning?.cause === told?.cause && (warning?.status === told?.status || turn >= WARNING_TURNS_MAX);
  if (isSame && open.length === watched.length) return undefined;
  return { turn: turn + 1, ...(warning && { warning }), ...(open.length > 0 && { workers: open }) };
}
