import { ENGINES } from '../../../../src/lib/databases/engines.ts';
import type { AddonResource } from '../../../../src/api/addons/addon.ts';
import type { HistoryResource } from '../../../../src/api/data/history.ts';
import { skewOf } from '../../../../src/clock-skew.ts';
import { formatPeriods } from '../../../../src/lib/text/zoned-time.ts';
import type { Client } from '../../api/client.ts';
import type { Context } from '../../line/context.ts';
import { localZone } from '../../../../src/dynos/schedule/local-zone.ts';
import { formatSize } from '../../../../src/lib/text/format-size.ts';

export const HISTORY_PATH = `/kith/providers/${ENGINES.postgresql.provider}/history` as const;

function historyOf(api: Client, { id }: AddonResource): Promise<HistoryResource> {
  return api.get(`/kith/addons/${id}/history`);
}

/** The line for `pg:info`. A server that Kith does not run has none. */
export async function rollbackFact(api: Client, addon: AddonResource): Promise<Record<string, string>> {
  if (addon.addon_service.name !== ENGINES.postgresql.provider) return {};
  const history = await historyOf(api, addon).catch(() => null);
  return history === null ? {} : { Rollback: reachText(history) };
}

export function showHistory(screen: Context['screen'], history: HistoryResource): void {
  if (screen.isJson) return screen.json(history);
  const place = history.target ?? history.locations[0];
  screen.heading(history.server.name);
  if (!history.enabled) return screen.facts({ Rollback: reachText(history) });
  screen.facts({
    Rollback: reachText(history),
    Target: history.target ?? `auto${place === undefined ? '' : ` (${place})`}`,
    'Older parts': history.locations.filter((each) => each !== place).join(', ') || 'none',
    Days: String(history.days),
    Size: `${formatSize(history.bytes)} of ${formatSize(history.budget_bytes)}`,
    Problems: history.problems.join('. ') || 'none',
  });
}

function reachText({ enabled, periods, problems, now }: HistoryResource): string {
  if (!enabled) return 'off. An admin can turn it on with `kith pg:history:set days=7`';
  if (periods.length === 0) return problems.length === 0 ? 'starting' : 'not available';
  // `--to` goes by this computer's clock.
  const skewMs = skewOf({ serverAt: Date.parse(now), askedAt: Date.now(), answeredAt: Date.now() });
  return formatPeriods(
    periods.map(({ from, to }) => ({ from: Date.parse(from) - skewMs, to: Date.parse(to) - skewMs })),
    localZone(),
  );
}
