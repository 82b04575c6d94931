import { z } from 'zod';
import { logReach } from '../../src/api/monitoring/log-reach.ts';
import type { LogLineResource, LogSearchResource } from '../../src/api/monitoring/log-search.ts';
import { parseParams } from '../../src/api/parse-params.ts';
import { peerRef } from '../../src/api/peer-names.ts';
import { PlatformError } from '../../src/errors.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import { planOf, targetsOf } from '../../src/ledger/rollouts/rollouts.ts';
import { mustFindSite } from '../../src/ledger/sites/links.ts';
import type { View } from '../../src/ledger/view.ts';
import { parseTimeRange } from '../../src/lib/text/time-range.ts';
import { CONTEXT_MAX, PAGE_MAX } from '../../src/monitoring/logs/findings.ts';
import { formatLogTime } from '../../src/lib/text/log-time.ts';
import type { LogFilter } from '../../src/monitoring/logs/line.ts';
import type { FoundLine } from '../../src/monitoring/logs/query-types.ts';
import { sitePrefix } from '../../src/sites/logs/log-service.ts';
import type { ApiRequest } from './api.ts';
import { outputPermission, withoutOutput } from './server-output.ts';

const OUTPUT_HIDDEN = "Searching a database server's output needs the permission deploy or operate";

const short = z.string().trim().max(200).optional();
const paramsShape = z.object({
  since: short,
  until: short,
  time_zone: short,
  dyno: short,
  site: short,
  cursor: short,
  grep: z.string().max(500).optional(),
  context: z.coerce.number().int().min(0).max(CONTEXT_MAX).optional(),
  limit: z.coerce.number().int().min(1).max(PAGE_MAX.lines).default(100),
  from: z.enum(['oldest', 'newest']).optional(),
});

/** One page of a search, with the rights of a log session. */
export async function searchLog(request: ApiRequest, filter: LogFilter): Promise<LogSearchResource> {
  const params = parseParams(paramsShape, request.query());
  const { grep, context, limit, cursor, site, time_zone: zone = 'UTC' } = params;
  if (context && !grep) throw new PlatformError('invalid_params', 'The parameter "context" needs "grep"');
  const [view, app, now] = [request.view(), request.app(), Date.now()];
  const range = parseTimeRange(params, zone, now);
  const prefix = site === undefined ? '' : sitePrefix(mustFindSite(view, site).name);
  const text = grep || prefix || undefined;
  const hidesOutput = outputPermission(view, request.caller, app) === null;
  // Even a hidden hit would tell the caller what the line holds.
  const skipsOutput = hidesOutput && text !== undefined;
  if (skipsOutput && filter.source === 'app') throw new PlatformError('forbidden', OUTPUT_HIDDEN);
  const from = params.from ?? (range.sinceUs === undefined ? 'newest' : 'oldest');
  const source = skipsOutput ? 'heroku' : filter.source;
  const query = { ...filter, ...range, source, grep: text, context, limit, cursor, from } as const;
  const found = await request.api.logs.search(app.id, query, request.signal());
  const reach = logReach({ ...range, view, app, found, zone, now });
  return {
    lines: found.lines
      .filter((line) => line.text.startsWith(prefix))
      .map((line) => lineResource(view, hidesOutput ? withoutOutput(line) : line)),
    next: found.next,
    since: range.sinceUs === undefined ? null : formatLogTime(range.sinceUs),
    until: range.untilUs === undefined ? null : formatLogTime(range.untilUs),
    searched_at: formatLogTime(now * 1_000),
    ...reach,
    notes: [...reach.notes, ...describeSites(view, app)],
    warnings: [...reach.warnings, ...(skipsOutput && filter.source === undefined ? [OUTPUT_HIDDEN] : [])],
  };
}

function lineResource(
  view: View,
  { timeUs, source, process, text, peer, isContext }: FoundLine,
): LogLineResource {
  const host = peerRef(view, peer).name;
  return {
    time: formatLogTime(timeUs),
    source,
    dyno: process,
    text,
    host,
    ...(isContext && { is_context: true }),
  };
}

function describeSites(view: View, app: App): readonly string[] {
  if (targetsOf(view, planOf(view, app.id)).length === 0) return [];
  const here =
    app.drains.size > 0
      ? 'The office has the lines that its sites have sent so far'
      : 'Sites send no lines to the office, because the app has no log drain';
  return [`${here}. To search a connected site, run \`kith logs -a ${app.name} --since 1h --site NAME\``];
}
