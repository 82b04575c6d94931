import type { VNode } from 'preact';
import type { BackupResource } from '../../src/api/backup.ts';
import { formatMiB, UNKNOWN } from '../lib/format.ts';
import { useResource } from '../lib/resource.ts';
import { hostLink } from '../lib/route.ts';
import { Badge, Section, Time } from '../parts/basics.tsx';
import { List } from '../parts/table.tsx';
import type { AppProps } from './props.ts';
import { describeFailover, describeLiveCopy } from '../../src/api/survival/describe-live-copy.ts';

const BACKUPS_MAX = 10;

export function Resources({ app }: AppProps): VNode {
  return (
    <>
      <Addons app={app} />
      <Domains app={app} />
      <Volumes app={app} />
      <Backups app={app} />
    </>
  );
}

function Addons({ app }: AppProps): VNode {
  const addons = useResource(`/apps/${app.id}/addons`);
  return (
    <Section title="Add-ons">
      <List
        from={addons}
        empty={`No add-ons. Create one with \`kith addons:create PLAN -a ${app.name}\`.`}
        columns={{
          Name: ({ name }) => <b>{name}</b>,
          Plan: ({ plan }) => plan.name,
          State: ({ state }) => <Badge state={state} />,
          'Config vars': ({ config_vars }) => <code>{config_vars.join(', ')}</code>,
        }}
      />
    </Section>
  );
}

function Domains({ app }: AppProps): VNode {
  const domains = useResource(`/apps/${app.id}/domains`);
  return (
    <Section title="Domains">
      <List
        from={domains}
        empty={`No domains. Add one with \`kith domains:add HOSTNAME -a ${app.name}\`.`}
        columns={{
          Hostname: ({ hostname }) => <b>{hostname}</b>,
          Kind: ({ kind }) => (kind === 'custom' ? kind : 'default'),
          Certificate: ({ acm_status, acm_status_reason, sni_endpoint }) =>
            acm_status === null ? (
              (sni_endpoint?.name ?? UNKNOWN)
            ) : (
              <>
                <Badge state={acm_status} /> {acm_status_reason}
              </>
            ),
        }}
      />
    </Section>
  );
}

function Volumes({ app }: AppProps): VNode {
  const volumes = useResource(`/kith/apps/${app.id}/volumes`);
  return (
    <Section title="Volumes">
      <List
        from={volumes}
        empty={`No volumes. Create one with \`kith volumes:create NAME -a ${app.name}\`.`}
        columns={{
          Name: ({ name }) => <b>{name}</b>,
          State: ({ state }) => <Badge state={state} />,
          Host: ({ peer }) => <a href={hostLink(peer)}>{peer.name}</a>,
          'Live copy': ({ live_copy: copy }) => (copy ? describeLiveCopy(copy) : UNKNOWN),
          Failover: ({ live_copy: copy }) => (copy ? describeFailover(copy) : UNKNOWN),
          Mount: ({ mount }) =>
            mount === null ? (
              UNKNOWN
            ) : (
              <code>
                {mount.type}:{mount.path}
              </code>
            ),
        }}
      />
    </Section>
  );
}

function Backups({ app }: AppProps): VNode {
  const all = useResource('/kith/backups', { everyMs: 15_000 });
  const coversApp = (backup: BackupResource): boolean =>
    backup.type === 'cluster' || backup.app?.id === app.id;
  const data = all.data && all.data.filter(coversApp).slice(0, BACKUPS_MAX);
  return (
    <Section title="Latest backups">
      <List
        from={{ ...all, data }}
        empty="No scheduled backup has run. Set one up with `kith backups:schedule cluster --to TARGET`."
        columns={{
          Subject: ({ subject }) => <b>{subject}</b>,
          State: ({ status, error }) => (
            <>
              <Badge state={status} /> {error}
            </>
          ),
          Location: ({ location }) => location,
          Size: ({ bytes }) => (bytes === null ? UNKNOWN : formatMiB(bytes / 2 ** 20)),
          When: ({ created_at }) => <Time at={created_at} />,
        }}
      />
    </Section>
  );
}
