import type { AppOverview } from '../../src/api/monitoring/overview.ts';

/**
 * The apps that a picker offers. Kith's database servers are among them only for data that may be a server's.
 * @param source the app that the data comes from
 */
export function offeredApps(
  apps: readonly AppOverview[],
  source?: { readonly name: string } | null,
): readonly AppOverview[] {
  const ordinary = apps.filter((app) => !app.database_server);
  return source === undefined || ordinary.some(({ name }) => name === source?.name) ? ordinary : apps;
}
