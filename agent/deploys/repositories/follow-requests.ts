import type { Logger } from 'pino';
import { explain } from '../../../src/errors.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import { nextLookMs } from '../../../src/ledger/repositories/plan-deploy.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { untilNextCheck } from './next-check.ts';
import { tokenOf } from './open-repository.ts';
import { cutReason } from './repository-reports.ts';
import type { RepositoryReports } from './repository-reports.ts';
import type { ReviewRequests } from './review-requests.ts';

export type FollowRequestsParts = {
  readonly localPeer: Pick<LocalPeer, 'open' | 'when'>;
  readonly reports: Pick<RepositoryReports, 'find' | 'write'>;
  readonly reviews: Pick<ReviewRequests, 'isDue' | 'isWanted' | 'look'>;
  readonly log: Logger;
};

/** Minimum time between checks, unless a webhook or user requests one. */
const DUE_MS = 5_000;
/** Prefix that identifies review app errors in `statusTrouble`. */
export const REVIEWS = 'Review apps: ';

/**
 * Keeps review apps in sync with a repository's open pull requests, if its pipeline enables that. Runs separately from
 * the branch follower, whose builds can take a long time.
 */
export async function followRequests(
  parts: FollowRequestsParts,
  duty: Duty,
  signal: AbortSignal,
): Promise<void> {
  const { localPeer, reports, reviews } = parts;
  let failures = 0;
  while (!signal.aborted) {
    const found = reports.find(duty);
    if (found === null) return;
    const { asked } = found.repository;
    const wasWanted = reviews.isWanted(found.app);
    if (wasWanted) failures = (await look(parts, duty, signal)) ? 0 : failures + 1;
    else if (found.repository.statusTrouble?.startsWith(REVIEWS) === true)
      await reports.write(duty, { statusTrouble: null });
    const hasChanged = (isRested: boolean): boolean => {
      const now = reports.find(duty);
      if (now === null || now.repository.asked?.op !== asked?.op) return true;
      return reviews.isWanted(now.app) !== wasWanted || (isRested && reviews.isDue(now.app));
    };
    if (await untilNextCheck(localPeer, DUE_MS, signal, () => hasChanged(false))) continue;
    const waitMs = nextLookMs(failures, false, Math.random()) - DUE_MS;
    await untilNextCheck(localPeer, waitMs, signal, () => hasChanged(true));
  }
}

/** @returns false if the check failed */
async function look(
  { localPeer, reports, reviews, log }: FollowRequestsParts,
  duty: Duty,
  signal: AbortSignal,
): Promise<boolean> {
  const found = reports.find(duty);
  const token = found === null ? null : tokenOf(localPeer, found.app.id, found.repository);
  if (found === null || token === null) return true;
  let trouble: string | null = null;
  try {
    await reviews.look({ ...found, token }, signal);
  } catch (error) {
    if (signal.aborted) return true;
    log.info({ app: found.app.id, err: error }, 'failed to update review apps');
    trouble = cutReason(`${REVIEWS}${explain(error)}`);
  }
  const before = reports.find(duty)?.repository.statusTrouble ?? null;
  // Clear only review app errors. The branch follower clears its own.
  if (trouble !== null || before?.startsWith(REVIEWS) === true) {
    await reports.write(duty, { statusTrouble: trouble });
  }
  return trouble === null;
}
