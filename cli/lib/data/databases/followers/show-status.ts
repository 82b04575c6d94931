import { ENGINES } from '../../../../../src/lib/databases/engines.ts';
import { serverCommand } from '../../../../../src/api/servers/engines.ts';
import type { ServerStatus } from '../../../../../src/api/servers/status-types.ts';
import type { Screen } from '../../../print/screen.ts';
import { describeServer, promotionWarnings } from '../../../../../src/api/servers/describe-server.ts';

export function warnOfOutages(screen: Screen, app: string, servers: readonly ServerStatus[]): void {
  for (const { engine, why_down: why, app: server } of servers) {
    const affected = server.name === app ? '' : `, which affects ${app}`;
    if (why !== null) screen.warn(`The ${ENGINES[engine].title} server is down${affected}. ${why}`);
  }
}

export function showStatus(screen: Screen, status: ServerStatus): void {
  if (screen.isJson) return screen.json(status);
  screen.heading(status.app.name);
  screen.facts(statusFacts(status));
}

export function statusFacts(status: ServerStatus): Readonly<Record<string, string | undefined>> {
  const promotion = `by \`${serverCommand(status, 'switch')}\``;
  return describeServer(status, promotion);
}

export function warnOfPromotion(screen: Screen, app: string, servers: readonly ServerStatus[]): void {
  for (const warning of promotionWarnings(app, servers)) screen.warn(warning);
}
