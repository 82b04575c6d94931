import { changedKeys, withEntries } from '../../lib/collections/bucket-map.ts';
import type { AppId } from '../../ids.ts';
import type { AppState } from '../apps/app-state.ts';
import { compareStamps } from '../hlc.ts';
import type { DomainsState } from './fold-domain.ts';

type Apps = ReadonlyMap<AppId, AppState>;

const NONE: DomainsState['live'] = new Map();

/**
 * Assigns each hostname to the live app that added it first. Reads only the hostnames that changed.
 * @param holders the assignment for `before`
 */
export function nextDomainHolders(
  holders: ReadonlyMap<string, AppId>,
  before: Apps,
  after: Apps,
  edited: readonly AppId[],
): ReadonlyMap<string, AppId> {
  const changes = edited.flatMap((id) =>
    changedKeys(claimsOf(before.get(id)), claimsOf(after.get(id))).map((hostname) => ({ id, hostname })),
  );
  if (changes.length === 0) return holders;
  let withDomains: readonly AppId[] | undefined;
  const next = [...Map.groupBy(changes, ({ hostname }) => hostname)].map(([hostname, changed]) => {
    const holder = holders.get(hostname);
    const ids = changed.map(({ id }) => id);
    if (holder === undefined) return [hostname, oldest(after, ids, hostname)] as const;
    if (!ids.includes(holder)) return [hostname, oldest(after, [holder, ...ids], hostname)] as const;
    // After a split, any other app may have a claim that lost to the holder's.
    withDomains ??= [...after.values()].filter((app) => claimsOf(app).size > 0).map(({ id }) => id);
    return [hostname, oldest(after, withDomains, hostname)] as const;
  });
  return withEntries(holders, next);
}

function claimsOf(app: AppState | undefined): DomainsState['live'] {
  return app?.created == null || app.destroyed ? NONE : app.domains.live;
}

function oldest(apps: Apps, ids: readonly AppId[], hostname: string): AppId | undefined {
  const claims = ids.flatMap((id) => {
    const write = claimsOf(apps.get(id)).get(hostname)?.[0];
    return write === undefined ? [] : [{ id, hlc: write.hlc }];
  });
  return claims.sort(compareStamps)[0]?.id;
}
