/* The rows of a summary that say what happened lately. */
import type { ComponentChildren, VNode } from 'preact';
import type { AppMetricsResource } from '../../src/api/monitoring/metrics.ts';
import { formatMoment, formatMs, formatNumber, UNKNOWN } from '../lib/format.ts';
import { spanOf } from '../lib/plot-times.ts';
import { useLists, useResources } from '../lib/resource.ts';
import { appLink, logLink, plotsLink } from '../lib/route.ts';
import { Badge, Prose } from '../parts/basics.tsx';
import { Fact } from './fact.tsx';
import type { GroupProps } from './props.ts';

type Props = Pick<GroupProps, 'apps'>;
type Totals = NonNullable<AppMetricsResource['totals']>;

const EVERY_MS = 15_000;
const WEEK_MS = 7 * 24 * 3_600_000;
const INCIDENTS_MAX = 3;
/** Enough to find a deploy among later changes of config vars. */
const RELEASES_MAX = 50;

export function Traffic({ apps }: Props): VNode {
  const { data, error } = useResources(
    apps.map(({ id }) => `/kith/apps/${id}/metrics?range=24h` as const),
    { everyMs: EVERY_MS },
  );
  const each = (show: (totals: Totals, app: string) => ComponentChildren): ComponentChildren =>
    (error === null ? data : null)?.map(({ app, totals }) => (
      <p key={app.id}>
        {apps.length > 1 && `${app.name}: `}
        {totals === undefined ? UNKNOWN : show(totals, app.name)}
      </p>
    )) ?? UNKNOWN;
  const missing = data?.[0]?.missing ?? [];
  return (
    <>
      <Fact name="Requests">
        {each(({ requests }, app) => (
          <a href={appLink(app, 'metrics')}>{requests.toLocaleString('en')} in 24 hours</a>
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

function errorsText({ errors, requests }: Totals): string {
  if (errors === 0) return 'None';
  return `${errors.toLocaleString('en')} with status 5xx (${formatNumber((100 * errors) / requests)}%)`;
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
  return (
    <Fact name="Incidents">
      {recent.length === 0 && (data === null ? UNKNOWN : 'None recorded in 7 days')}
      {recent.slice(0, INCIDENTS_MAX).map(({ id, at, message, clue = {} }) => (
        <div key={id}>
          <p>
            <Prose text={message} />
          </p>
          <small class="row">
            <time class="muted" dateTime={at}>
              {formatMoment(at)}
            </time>
            {Object.entries({ Log: logLink(clue), Plots: plotsLink(clue) }).map(
              ([name, link]) => link && <a href={link}>{name}</a>,
            )}
          </small>
        </div>
      ))}
      {recent.length > INCIDENTS_MAX && (
        <a href={apps[0] && apps.length === 1 ? appLink(apps[0].name, 'events') : '#/events'}>
          Show all incidents
        </a>
      )}
    </Fact>
  );
}

export function LastDeploy({ apps }: Props): VNode | null {
  const { data } = useLists(
    apps.map(({ id }) => `/apps/${id}/releases` as const),
    {
      range: `version ..; max=${RELEASES_MAX}, order=desc`,
      pages: 1,
      everyMs: EVERY_MS,
      version: apps.map((app) => `${app.release} ${app.release_failed}`).join(),
    },
  );
  const [last] = apps
    .flatMap(
      ({ id }) =>
        data?.find(({ app, slug, inherits_code }) => app.id === id && slug !== null && !inherits_code) ?? [],
    )
    .sort((a, b) => b.created_at.localeCompare(a.created_at));
  if (last === undefined) return null;
  const {
    app,
    label,
    description,
    commit_description: subject,
    created_at: at,
    user,
    status,
    outcome,
  } = last;
  const state = status === 'succeeded' ? outcome?.state : status;
  return (
    <Fact name="Last deploy">
      <p>
        <a href={appLink(app.name, 'releases')}>{subject ?? description}</a>{' '}
        {(state === 'failed' || state === 'pending') && <Badge state={state} />}
      </p>
      <small class="muted">
        {[formatMoment(at), apps.length > 1 && app.name, label, subject && description, user.email]
          .filter(Boolean)
          .join(' · ')}
      </small>
    </Fact>
  );
}
