import { dynosByApp } from '../../lib/reports/dynos-by-app.ts';
import type { DynoFact } from '../../facts.ts';
import type { ProcessType } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { isCanaryIndex } from '../../ledger/traffic/canary-dynos.ts';
import { reportedSleep } from '../../lib/reports/reported-sleep.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';

export type ProcessHealth = {
  readonly type: ProcessType;
  /** Zero while the app sleeps. Its dynos then count as `idle`. */
  readonly wanted: number;
  readonly idle: number;
  /** Slots with a dyno that is up. A deploy does not count a slot twice, and canaries and followers do not count. */
  readonly up: number;
  readonly dynos: readonly DynoFact[];
};

/** Compares an app's formation with what runs. Dynos keep serving while their agent restarts. */
export function processHealth(app: App, statuses: readonly PeerStatus[]): readonly ProcessHealth[] {
  const slug = currentSlug(app);
  const isAsleep = reportedSleep(app, statuses) !== null;
  const running = statuses
    .filter(
      ({ verdict, facts }) => (verdict === 'alive' || verdict === 'restarting') && facts?.dynosLost !== true,
    )
    .flatMap(({ facts }) => (facts && dynosByApp(facts).get(app.id)) ?? []);
  return [...app.formation.values()]
    .filter(({ type }) => slug?.processTypes[type] !== undefined)
    .map(({ type, quantity }) => {
      const dynos = running.filter((dyno) => dyno.type === type && dyno.replica?.role !== 'follower');
      const up = new Set(
        dynos.filter(({ phase, index }) => phase === 'up' && !isCanaryIndex(index)).map(({ slot }) => slot),
      ).size;
      const idle = isAsleep ? quantity : 0;
      return { type, wanted: quantity - idle, idle, up, dynos };
    });
}
