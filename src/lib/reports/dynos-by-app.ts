import type { DynoFact, PeerFacts } from '../../facts.ts';
import type { AppId } from '../../ids.ts';

type ByApp = ReadonlyMap<AppId, readonly DynoFact[]>;

const known = new WeakMap<readonly DynoFact[], ByApp>();

/** A peer's dynos by app. Each list is grouped once, so that a report on all apps reads every dyno once. */
export function dynosByApp({ dynos }: Pick<PeerFacts, 'dynos'>): ByApp {
  const byApp = known.get(dynos) ?? Map.groupBy(dynos, ({ app }) => app);
  known.set(dynos, byApp);
  return byApp;
}
