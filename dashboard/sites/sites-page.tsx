import type { VNode } from 'preact';
import type { SiteResource } from '../../src/api/sites/site.ts';
import { counted, UNKNOWN } from '../lib/format.ts';
import { offeredApps } from '../lib/offered-apps.ts';
import { useResource } from '../lib/resource.ts';
import { ProblemLink } from '../manual/problem-link.tsx';
import { Badge, Prose, RelativeTime, Section, Title } from '../parts/basics.tsx';
import { List } from '../parts/table.tsx';
import type { PageProps } from '../props.ts';
import { Rollouts } from './rollouts.tsx';
import { gravityOf } from '../problems/rank-problems.ts';
import { formatSize } from '../../src/lib/text/format-size.ts';

type Props = { readonly site: SiteResource };

export function SitesPage({ overview }: PageProps): VNode {
  const sites = useResource('/kith/sites', { everyMs: 3_000 });
  const hasAppSites = sites.data?.some(({ side, purpose }) => side === 'office' && purpose === 'apps');
  return (
    <>
      <Title text="Sites" />
      {hasAppSites === true && <Rollouts apps={offeredApps(overview.apps)} />}
      <Section title="Linked sites">
        <List
          from={sites}
          empty="None. A site is another cluster that runs your apps, such as a shop. Add one with `kith sites:add NAME`."
          columns={{
            Site: (site) => <Name site={site} />,
            Contact: ({ state, last_contact_at: at, failure }) => (
              <>
                <Badge state={state} /> {state !== 'connected' && at !== null && <RelativeTime at={at} />}
                {failure !== null && <p class="muted">{failure}</p>}
              </>
            ),
            Releases: (site) => <Releases site={site} />,
            Problems: (site) => <Problems site={site} />,
            ...(sites.data?.some((site) => site.office_backup !== undefined) === true && {
              Backup: (site: SiteResource) => <Backup site={site} />,
            }),
            'This month': ({ bytes_this_month: bytes }) => formatSize(bytes),
          }}
        />
      </Section>
    </>
  );
}

function Name({ site: { name, side, purpose, hosts } }: Props): VNode {
  const notes = [
    side === 'site' && 'this cluster',
    purpose !== 'apps' && purpose,
    hosts.length > 0 && counted(hosts.length, 'host'),
  ];
  return (
    <>
      <b>{name}</b> <span class="muted">{notes.filter(Boolean).join(', ')}</span>
    </>
  );
}

function Releases({ site: { releases } }: Props): VNode {
  return (
    <>
      {releases.length === 0 && UNKNOWN}
      {releases.map(({ id, name, running, ordered, outcome, reason }) => (
        <div key={id}>
          {name} {running}
          {ordered !== null && ordered !== running && outcome !== 'live' && ` → ${ordered}`}{' '}
          <Badge state={outcome} />
          {reason !== null && (
            <p class="muted">
              <Prose text={reason} />
            </p>
          )}
        </div>
      ))}
    </>
  );
}

function Backup({ site: { office_backup: backup } }: Props): VNode {
  if (backup === undefined) return <>{UNKNOWN}</>;
  return (
    <>
      {backup.last_at === null ? 'never' : <RelativeTime at={backup.last_at} />}
      {backup.restoring ? ' (restoring)' : backup.overdue && ' (overdue)'}
      {backup.failure !== null && <p class="muted">{backup.failure}</p>}
    </>
  );
}

function Problems({ site: { problems } }: Props): VNode {
  if (problems.length === 0) return <>{UNKNOWN}</>;
  return (
    <details open={problems.some(({ id }) => id === 'site_copied') || undefined}>
      <summary>{counted(problems.length, 'problem')}</summary>
      {problems
        .toSorted((a, b) => gravityOf(a) - gravityOf(b))
        .map(({ id, message }) => (
          <>
            <p>
              <Prose text={message} />
            </p>
            <ProblemLink id={id} />
          </>
        ))}
    </details>
  );
}
