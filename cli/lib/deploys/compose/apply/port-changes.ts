import type { ClusterResource } from '../../../../../src/api/hosts/cluster.ts';
import type { PublishedPortResource } from '../../../../../src/api/routing/published-port.ts';
import { overlaps, rangeKey, rangeText } from '../../../../../src/ledger/published-ports/port-range.ts';
import {
  AS_APP,
  EVERYONE,
  type PortRange,
} from '../../../../../src/ledger/published-ports/published-types.ts';
import { IMAGE_TIMEOUTS } from '../../../../../src/ledger/traffic/image-timeouts.ts';
import { CliError } from '../../../line/cli-error.ts';
import type { PublishedPlan } from '../plan/plan-types.ts';
import { changeIf, readLive, type Change, type Comparison } from './change.ts';
import type { Marker } from './marker.ts';
import { printWarnings } from '../../../print/print-warnings.ts';
import { isPreviousApi } from '../../../../../src/previous-release.ts';
import { FINISH_HINT } from '../../../../../src/upgraded.ts';
import { FORMAT_WITH_SAFE_DEFAULTS } from '../../../../../src/ledger/format.ts';

export type PortChanges = {
  /** Frees ports, which another service may take in the same run. */
  readonly early: readonly Change[];
  readonly late: readonly Change[];
  /** The running dynos may serve a port that the new rules do not guard. */
  readonly mustStop: boolean;
  readonly record: Pick<Marker, 'published' | 'portAllows' | 'rules'>;
};

/** A host reports a missing network helper for every port. Each run shows it once. */
const shownProblems = new WeakMap<Comparison['context']['screen'], Set<string>>();

/** The steps to a service's published ports and routing rules. */
export async function portChanges(comparison: Comparison): Promise<PortChanges> {
  const { service, marker } = comparison;
  const { early, late } = await publishChanges(comparison);
  const rules = await changedRules(comparison);
  const text = Object.entries(rules).map(([key, value]) =>
    value === null ? `remove ${key}` : `${key}=${value}`,
  );
  const { api, screen } = comparison.context;
  const setRules = async (): Promise<void> =>
    printWarnings(screen, await api.patch(`/kith${comparison.path}/routing`, { rules }));
  const hasRules = marker.rules !== undefined || Object.keys(service.rules).length > 0;
  const hasPorts = marker.published !== undefined || service.published.length > 0;
  const allows = service.published.flatMap((port) =>
    port.allow === undefined ? [] : [[rangeKey(port), port.allow] as const],
  );
  return {
    early,
    late: [...changeIf(text.length > 0, `routing: ${text.join(' ')}`, setRules), ...late],
    mustStop: 'allow' in rules && marker.rules?.['allow'] !== undefined,
    record: {
      ...(hasPorts ? { published: service.published.map(rangeKey) } : {}),
      ...(marker.portAllows !== undefined || allows.length > 0
        ? { portAllows: Object.fromEntries(allows) }
        : {}),
      ...(hasRules ? { rules: service.rules } : {}),
    },
  };
}

/** Only what has changed in the file, so that the user's own choice of networks or timeouts stays. */
async function changedRules(comparison: Comparison): Promise<Readonly<Record<string, string | null>>> {
  const [before, wanted] = [comparison.marker.rules ?? {}, comparison.service.rules];
  const keys = Object.keys({ ...before, ...wanted }).filter(
    (key) => before[key] !== wanted[key] || comparison.marker.changingRules?.includes(key) === true,
  );
  if (keys.length === 0) return {};
  const live = (await readLive(comparison, `/kith${comparison.path}/routing`))?.rules ?? {};
  const isDue = (key: string): boolean =>
    key in wanted && !(key in IMAGE_TIMEOUTS) ? live[key] !== wanted[key] : live[key] === before[key];
  return Object.fromEntries(keys.filter(isDue).map((key) => [key, wanted[key] ?? null]));
}

async function publishChanges(comparison: Comparison): Promise<Pick<PortChanges, 'early' | 'late'>> {
  const { context, path, service, marker } = comparison;
  const recorded = marker.published ?? [];
  if (recorded.length + service.published.length === 0) return { early: [], late: [] };
  const all = await context.api.get('/kith/published-ports');
  const own = all.filter(({ app }) => app.name === service.app);
  const isSame = (live: PublishedPortResource, port: PublishedPlan): boolean =>
    rangeText(rangeOf(live)) === rangeText(port);
  const gone = own.filter(
    (live) =>
      recorded.includes(rangeKey(rangeOf(live))) && !service.published.some((port) => isSame(live, port)),
  );
  const missing = service.published.flatMap((port) => {
    const live = own.find((each) => isSame(each, port));
    const allow = live === undefined ? port.allow : changedAllow(live, port, marker);
    const isDone = live?.inside === port.inside && live.type === service.type && allow === undefined;
    return isDone ? [] : { port, allow, isNew: live === undefined };
  });
  const cluster = missing.some(({ allow }) => isLimit(allow)) ? await context.api.get('/kith/cluster') : null;
  return {
    early: gone.map((live) => ({
      text: `unpublish port ${rangeText(rangeOf(live))}`,
      apply: () => context.api.delete(`/kith${path}/published-ports/${live.protocol}/${live.port}`),
    })),
    late: missing
      .filter((each) => cluster === null || mayPublish(comparison, cluster, each))
      .filter(({ port }) => isFree(comparison, port, all))
      .map(({ port, allow }) => ({
        text: `publish port ${rangeText(port)}${allow === undefined ? '' : ` with allow=${allow}`}`,
        apply: () => publish(comparison, port, allow),
      })),
  };
}

function isLimit(allow: string | undefined): boolean {
  return allow !== undefined && allow !== EVERYONE;
}

/** The agent's refusal of one port must not stop the whole project. */
function mayPublish(
  { context, options }: Comparison,
  cluster: ClusterResource,
  { port, allow, isNew }: Readonly<{ port: PublishedPlan; allow: string | undefined; isNew: boolean }>,
): boolean {
  const waits = isPreviousApi(cluster) || (isNew && (cluster.format ?? 0) < FORMAT_WITH_SAFE_DEFAULTS);
  if (!isLimit(allow) || !waits) return true;
  if (options.isRepeated !== true)
    context.screen.warn(
      `Port ${rangeText(port)} ${isNew ? 'stays closed' : 'admits everyone'}, because this cluster cannot limit it yet. ${FINISH_HINT}, and repeat this command`,
    );
  return !isNew;
}

/** An admin's own choice for a port stays until the file changes. But a port that the file limits never follows the app. */
function changedAllow(live: PublishedPortResource, port: PublishedPlan, marker: Marker): string | undefined {
  const wanted = port.allow ?? AS_APP;
  const isLimitLost = wanted !== AS_APP && wanted !== EVERYONE && (live.allow ?? AS_APP) === AS_APP;
  const isDue = isLimitLost || port.allow !== marker.portAllows?.[rangeKey(port)];
  return isDue && live.allow !== wanted ? wanted : undefined;
}

/** @throws CliError if another project has the port, and the service has no URL in its place */
function isFree(
  { context, service, apps, options }: Comparison,
  port: PublishedPlan,
  all: readonly PublishedPortResource[],
): boolean {
  const rival = all.find(
    (live) => overlaps(rangeOf(live), port) && !apps.some(({ app }) => app === live.app.name),
  );
  if (rival === undefined) return true;
  const found = `Cannot publish port ${rangeText(port)} for ${service.service}: "${rival.app.name}" has it`;
  if (!port.hasUrl) {
    throw new CliError(`${found}. Nothing was changed`, {
      hint: `Choose another port, or run \`kith ports:unpublish ${rangeText(rangeOf(rival))} -a ${rival.app.name}\``,
    });
  }
  if (options.isRepeated !== true) context.screen.warn(`${found}. Use the port's URL`);
  return false;
}

async function publish(
  { context: { api, screen }, path, service }: Comparison,
  { protocol, first, count, inside }: PublishedPlan,
  allow: string | undefined,
): Promise<void> {
  const body = { type: service.type, protocol, port: first, count, inside, allow, all_hosts: false };
  const port = await api.post(`/kith${path}/published-ports`, body);
  const shown = shownProblems.get(screen) ?? new Set<string>();
  shownProblems.set(screen, shown);
  for (const { severity, message, hint } of port.problems) {
    if (shown.has(message)) continue;
    shown.add(message);
    if (severity === 'info') screen.note(`${message}. ${hint}`);
    else screen.warn(`${message}. ${hint}`);
  }
}

function rangeOf({ protocol, port, count }: PublishedPortResource): PortRange {
  return { protocol, first: port, count };
}
