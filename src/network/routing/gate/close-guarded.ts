import type { RouteTable } from '../table.ts';

/** The table for a router that would ignore access rules. It shows the apps that have any as in maintenance. */
export function closeGuarded(table: RouteTable): RouteTable {
  const guarded = Object.values(table.apps).filter(
    ({ policy }) => (policy?.gate?.allow ?? policy?.gate?.login ?? null) !== null,
  );
  if (guarded.length === 0) return table;
  const closed = Object.fromEntries(guarded.map((route) => [route.app, { ...route, maintenance: true }]));
  return { ...table, apps: { ...table.apps, ...closed } };
}
