/* The parts of a summary that say what happened lately. */
import type { ComponentChildren, VNode } from 'preact';
import { spanText } from '../../src/api/events/event-span.ts';
import type { AppMetricsResource } from '../../src/api/monitoring/metrics.ts';
import { EvidenceLinks } from '../events/evidence-links.tsx';
import { formatMs, formatNumber, UNKNOWN } from '../lib/format.ts';
import { spanAround, spanOf, timesOf } from '../lib/plot-times.ts';
import { useResources } from '../lib/resource.ts';
import { appLink, logLink } from '../lib/route.ts';
import { Prose, RelativeTime, Section } from '../parts/basics.tsx';
import { Fact } from './fact.tsx';
import type { GroupProps } from './props.ts';
import { WEEK_MS } from '../../src/durations.ts';

type Props = Pick<GroupProps, 'apps'>;
type Totals = NonNullable<AppMetricsResource['totals']>;

const EVERY_MS = 15_000;
const INCIDENTS_MAX = 3;

export function Traffic({ apps }: Props): VNode {
  const { data, error } = useResources(
    apps.map(({ id }) => `/kith/apps/${id}/metrics?range=24h` as const),
    { everyMs: EVERY_MS },
  );
  const each = (
    show: (totals: Totals, metrics: AppMetricsResource) => ComponentChildren,
  ): ComponentChildren =>
    (error === null ? data : null)?.map((metrics) => (
      <p key={metrics.app.id}>
        {apps.length > 1 && `${metrics.app.name}: `}
        {show(metrics.totals, metrics)}
      </p>
    )) ?? UNKNOWN;
  const missing = data?.[0]?.missing ?? [];
  return (
    <>
      <Fact name="Requests">
        {each(({ requests }, { app }) => (
          <a href={appLink(app.name, 'metrics')}>{requests.toLocaleString('en')} in 24 hours</a>
        ))}
        {missing.length > 0 && (
          <small class="muted">Without those at {missing.join(', ')}, which did not answer.</small>
        )}
      </Fact>
      <Fact name="Errors">{each(errorsText)}</Fact>
      <Fact name="Response time">{each(timesText)}</Fact>
    </>
  );
}

/** A few errors make no incident, so this leads to their log. */
function errorsText({ errors, requests }: Totals, metrics: AppMetricsResource): ComponentChildren {
  if (errors === 0) return 'None';
  const text = `${errors.toLocaleString('en')} with status 5xx (${formatNumber((100 * errors) / requests)}%)`;
  const latest = timesOf(metrics).findLast((_, at) => (metrics.peaks.errors_per_second[at] ?? 0) > 0);
  if (latest === undefined) return text;
  const { from, to } = spanAround(latest, metrics);
  const [since, until] = [from, to].map((time) => new Date(time).toJSON());
  return (
    <>
      {text} · <a href={logLink({ app: metrics.app.name, since, until }) ?? ''}>Log of the latest</a>
    </>
  );
}

function timesText({ p50_ms: half, p95_ms: most }: Totals): string {
  return half === null || most === null
    ? UNKNOWN
    : `Half within ${formatMs(half)}, 95% within ${formatMs(most)}`;
}

export function Incidents({ apps }: Props): VNode {
  const { data } = useResources(
    apps.map(({ id }) => `/kith/events?app=${id}&type=incident&limit=${INCIDENTS_MAX + 1}` as const),
    { everyMs: EVERY_MS },
  );
  const byId = new Map(data?.flatMap(({ events }) => events).map((event) => [event.id, event]));
  const recent = [...byId.values()]
    .filter((event) => spanOf(event).to > Date.now() - WEEK_MS)
    .sort((a, b) => spanOf(b).to - spanOf(a).to || b.at.localeCompare(a.at));
  const all = apps[0] && apps.length === 1 ? appLink(apps[0].name, 'events') : '#/events';
  return (
    <Section title="Incidents" tools={recent.length > INCIDENTS_MAX && <a href={all}>Show all incidents</a>}>
      {recent.length === 0 ? (
        <p class="card muted">{data === null ? UNKNOWN : 'None recorded in 7 days'}</p>
      ) : (
        <ul class="card happenings">
          {recent.slice(0, INCIDENTS_MAX).map((event) => (
            <li key={event.id}>
              <span class="event-sign incident" />
              <p>
                <Prose text={event.message} />
              </p>
              <small class="muted">
                <RelativeTime at={event.at} />
                {spanText(event) !== null && ` · ${spanText(event)}`}
                <EvidenceLinks event={event} />
              </small>
            </li>
          ))}
        </ul>
      )}
    </Section>
  );
}
