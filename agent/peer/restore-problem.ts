import { mayLackWrites } from '../../src/data/volumes/restored-volumes.ts';
import type { PeerStatus } from '../../src/interfaces/local-peer.ts';
import { mirrorStatus } from '../../src/lib/reports/mirror-status.ts';
import type { Problem } from '../../src/monitoring/problems/problem-types.ts';
import { problem } from '../../src/monitoring/problems/problem.ts';
import type { PeerState } from '../../src/peer/state.ts';

const REPORTED_MS = 24 * 3_600_000;

type Host = Pick<PeerState, 'restoredAt' | 'restored'> & { readonly name: string };

/**
 * Reports a start from an old backup, for one day. This is never an error, because the ledger catches up by itself.
 * Volumes do so only from a copy. Times are in wall-clock ms.
 */
export function restoreProblem(
  { name, restoredAt, restored }: Host,
  peers: readonly PeerStatus[],
  now: number,
): Problem | null {
  if (restoredAt === null || now - restoredAt >= REPORTED_MS) return null;
  const doubts = (restored?.volumes ?? []).flatMap((each) => {
    const app = restored?.view.apps.get(each.app);
    if (app?.destroyed !== false || !mayLackWrites(each, peers)) return [];
    return { app: app.name, hasNewerCopy: mirrorStatus(peers, each.volume)?.isAhead === true };
  });
  // Another problem reports a newer live copy, so name an app without one.
  const first = doubts.find(({ hasNewerCopy }) => !hasNewerCopy) ?? doubts[0];
  const more = new Set(doubts.map(({ app }) => app)).size - 1;
  return problem('peer_restored', { host: name, app: undefined, ...first, more });
}
