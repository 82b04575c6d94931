import type { AppId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { processHealth } from './process-health.ts';
import { DOWN_MS } from '../problems/alarm-rules.ts';

/** Since when each app should have answered, and when a web dyno was last seen. Both are in monotonic ms. */
export type Serving = ReadonlyMap<AppId, { readonly since: number; readonly seenAt: number }>;

/**
 * Routers answer 503 for an app that is down or in maintenance. That must not count, even afterwards. A short gap does
 * count, because `app.down` is silent about it.
 */
export function nextServing(
  before: Serving,
  apps: readonly App[],
  statuses: readonly PeerStatus[],
  now: number,
): Serving {
  return new Map(
    apps.flatMap((app) => {
      if (app.maintenance || !wantsWeb(app)) return [];
      const known = before.get(app.id);
      if (processHealth(app, statuses).some(({ type, up, idle }) => type === 'web' && up + idle > 0))
        return [[app.id, { since: known?.since ?? now, seenAt: now }] as const];
      return known !== undefined && now - known.seenAt < DOWN_MS ? [[app.id, known] as const] : [];
    }),
  );
}

export function wantsWeb({ formation }: App): boolean {
  return formation.values().some(({ type, quantity }) => type === 'web' && quantity > 0);
}
