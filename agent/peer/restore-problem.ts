import { liveApps } from '../../src/api/app.ts';
import type { PeerId } from '../../src/ids.ts';
import type { View } from '../../src/ledger/view.ts';
import { writerOf } from '../../src/ledger/volumes/holders.ts';
import type { Problem } from '../../src/monitoring/problems/problem-types.ts';
import { problem } from '../../src/monitoring/problems/problem.ts';

const REPORTED_MS = 24 * 3_600_000;

type Host = { readonly self: PeerId; readonly name: string; readonly restoredAt: number | null };

/**
 * Reports a start from an old backup, for one day. This is never an error, because the ledger catches up by itself.
 * Volumes do not. Times are in wall-clock ms.
 */
export function restoreProblem({ self, name, restoredAt }: Host, view: View, now: number): Problem | null {
  if (restoredAt === null || now - restoredAt >= REPORTED_MS) return null;
  const apps = liveApps(view).filter((app) =>
    [...app.volumes.values()].some((volume) => writerOf(volume) === self),
  );
  return problem('peer_restored', { host: name, app: apps[0]?.name, more: apps.length - 1 });
}
