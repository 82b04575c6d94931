import type { PeerId } from '../../ids.ts';
import type { RouteTable, RouteTarget } from './table.ts';

/**
 * Keeps the routes to peers that a restarted agent has not heard from yet. The agent does not know their dynos, but the
 * router kept running and still does.
 * @param last the previous table, if any
 */
export function keepUnheard(last: RouteTable | null, next: RouteTable): RouteTable {
  const unheard = new Set(next.unheard);
  if (last === null || unheard.size === 0) return next;
  return {
    ...next,
    apps: keepUp(last.apps, next.apps, unheard),
    ports: keepUp(last.ports, next.ports, unheard),
    ...(next.services === undefined ? {} : { services: keepUp(last.services, next.services, unheard) }),
    ...(next.published === undefined ? {} : { published: keepUp(last.published, next.published, unheard) }),
  };
}

function keepUp<Served extends { readonly up: readonly RouteTarget[] }>(
  last: Readonly<Record<string, Served>> | undefined,
  next: Readonly<Record<string, Served>>,
  unheard: ReadonlySet<PeerId>,
): Readonly<Record<string, Served>> {
  if (last === undefined) return next;
  return Object.fromEntries(
    Object.entries(next).map(([key, served]) => {
      const known = Object.hasOwn(last, key) ? (last[key]?.up ?? []) : [];
      const kept = known.filter(({ peer, local }) => !local && unheard.has(peer));
      return [key, kept.length === 0 ? served : { ...served, up: [...served.up, ...kept] }];
    }),
  );
}
