import type { ComponentChildren, VNode } from 'preact';
import type { AppOverview } from '../../src/api/monitoring/overview.ts';
import { appsToOpen, stateOfAll } from '../home/group-apps.ts';
import { UNKNOWN } from '../lib/format.ts';
import { countDynos, isScaledUp, servingDynos } from '../lib/health.ts';
import { useLists } from '../lib/resource.ts';
import { appLink, computerLink } from '../lib/route.ts';
import { Section } from '../parts/basics.tsx';
import { lazy } from '../parts/lazy.tsx';
import { Restart } from '../running/dyno-actions.tsx';
import { UpdateBadge, UpdateButton } from '../updates/updates.tsx';
import { appUrl } from './app-url.ts';
import { OpenLink } from './open-link.tsx';
import type { GroupProps, TabProps } from './props.ts';
import { Protection } from './protection.tsx';
import { StopOrStart } from './stop-start.tsx';
import { UndoErrors } from './undo-errors.tsx';
import { Fact } from './fact.tsx';
import { LastChanges } from './last-changes.tsx';
import { Pages } from './pages.tsx';
import { Incidents, Traffic } from './recent-facts.tsx';
import { formatMiB } from '../../src/lib/text/format-size.ts';

type Parent = { readonly children?: ComponentChildren };

const BriefPlots = lazy(async () => (await import('./metrics.tsx')).BriefPlots);
const PAGES_MAX = 3;

const MEANINGS: Readonly<Record<string, string>> = {
  up: 'Running',
  idle: 'Asleep until the next visit',
  starting: 'Starting',
  stopped: 'Stopped',
  'partly stopped': 'Some services are stopped',
  completed: 'Ran once and completed',
  maintenance: 'Visitors get a maintenance page',
  'not deployed': 'Not deployed yet',
  degraded: 'Some dynos are missing or failing',
  down: 'Not running',
  'database down': 'Its database is down',
  errors: 'Visitors get errors',
  slow: 'Much slower than usual',
  'release failed': 'The newest release failed',
};

export function SummaryTab({ app, overview }: TabProps): VNode {
  return (
    <Summary apps={[app]} overview={overview}>
      {app.may.restart && isScaledUp(app) && <Restart app={app} />}
      <StopOrStart app={app} />
    </Summary>
  );
}

/** The children are the buttons beside Open and Update. */
export function Summary({ apps, overview, children }: GroupProps & Parent): VNode {
  const pulled = apps.find(({ image }) => image !== undefined);
  const served = appsToOpen(apps);
  // A project's plots are those of the service that visitors see.
  const [main] = (served.length > 0 ? served : apps).filter(({ formation }) => formation.length > 0);
  return (
    <section class="app-summary" aria-label="Summary">
      <div class="row">
        <OpenLink apps={apps} isPrimary />
        <UndoErrors apps={apps} />
        {pulled && <UpdateButton app={pulled} />}
        {children}
      </div>
      {main && <BriefPlots app={main} isNamed={apps.length > 1} />}
      <div class="columns">
        <div class="stack">
          <LastChanges apps={apps} />
          <Incidents apps={apps} />
        </div>
        <Section title="Details">
          <dl class="card">
            <Fact name="Address">
              {served.length === 0 && 'No web page'}
              {served.map((app) => (
                <a key={app.id} href={appUrl(app)} target="_blank">
                  {appUrl(app)}
                </a>
              ))}
            </Fact>
            <Fact name="State">
              <State apps={apps} overview={overview} />
            </Fact>
            {served.length > 0 && <Traffic apps={served} />}
            <Fact name="Version">
              {apps.map((app) => (
                <p key={app.id}>{versionOf(app)}</p>
              ))}
              {pulled && <UpdateBadge app={pulled} />}
            </Fact>
            <Fact name="Protection">
              <Protection apps={apps} overview={overview} />
            </Fact>
            <Usage apps={apps} />
          </dl>
        </Section>
      </div>
      {main && served.includes(main) && <Pages app={main} eachMax={PAGES_MAX} />}
    </section>
  );
}

function State({ apps, overview }: GroupProps): VNode {
  const state = stateOfAll(apps);
  const running = apps.flatMap((app) => servingDynos(app, overview.peers));
  const hosts = [...new Set(running.map(({ peer }) => peer.name))].sort();
  const failing = apps.filter(
    (app) => app.release_failed === true || app.dynos.some((dyno) => dyno.state === 'crashed'),
  );
  const isWhole = apps.map((app) => countDynos(app, overview.peers)).every(({ up, wanted }) => up >= wanted);
  return (
    <>
      <p>
        {state === 'degraded' && isWhole ? 'Running, but with a problem' : (MEANINGS[state] ?? state)}
        {state === 'up' && ` on ${hosts.join(', ')}`}
      </p>
      {state === 'not deployed' && apps.every(({ project, may }) => !project && may.deploy) && (
        <small class="muted">
          Deploy with <code>git push kith main</code> from{' '}
          <a href={computerLink(apps[0]?.name)}>your computer</a>.
        </small>
      )}
      {apps.map(
        ({ id, release_errors: why }) =>
          why && (
            <small key={id} class="muted">
              {why}
            </small>
          ),
      )}
      {failing.map(({ id, name }) => (
        <a key={id} href={appLink(name, 'logs')}>
          Show the log of {name}
        </a>
      ))}
    </>
  );
}

function versionOf({ image, image_version, release }: AppOverview): ComponentChildren {
  if (release === null) return 'No release';
  if (image === undefined) return `Release ${release}`;
  return (
    <span title={`${image}, release ${release}`}>
      {image.replace(/.*\//, '').replace(/[:@].*/, '')} <b>{image_version}</b>
    </span>
  );
}

function Usage({ apps }: Pick<GroupProps, 'apps'>): VNode {
  const { data, error } = useLists(
    apps.map(({ id }) => `/kith/apps/${id}/usage` as const),
    { everyMs: 10_000, version: apps.flatMap(({ dynos }) => dynos.map(({ state }) => state)).join() },
  );
  const dynos = error === null ? (data ?? []) : [];
  const total = (key: 'load_avg_1m' | 'memory_mib'): number =>
    dynos.reduce((sum, dyno) => sum + dyno[key], 0);
  const absent = error?.message ?? UNKNOWN;
  return (
    <>
      <Fact name="CPU">
        {dynos.length === 0 ? absent : `${Math.round(total('load_avg_1m') * 100)}% of a core`}
      </Fact>
      <Fact name="Memory">{dynos.length === 0 ? absent : formatMiB(total('memory_mib'))}</Fact>
    </>
  );
}
