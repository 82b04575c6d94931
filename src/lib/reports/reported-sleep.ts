import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { revisionOf, sleepsAfterMs } from '../../ledger/apps/autosleep.ts';
import { isAsleep, laterNap, NEVER_SLEPT, type Nap } from './nap.ts';
import type { Verdict } from '../../facts.ts';

/** The app's sleep according to the peers' facts. Null if it is awake, or a change is about to wake it. */
export function reportedSleep(app: App, statuses: readonly PeerStatus[]): Nap | null {
  if (sleepsAfterMs(app) === null) return null;
  const nap = statuses
    .flatMap(({ facts }) => facts?.sleep?.[app.id] ?? [])
    .reduce<Nap>(laterNap, NEVER_SLEPT);
  return isAsleep(nap) && nap.revision >= revisionOf(app) ? nap : null;
}

export function isLost(verdict: Verdict): boolean {
  return verdict === 'down' || verdict === 'gone';
}
