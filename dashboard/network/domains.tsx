import type { VNode } from 'preact';
import type { DomainResource } from '../../src/api/routing/domain.ts';
import type { HttpsResource } from '../../src/api/certificates/https.ts';
import type { SniEndpointResource } from '../../src/api/certificates/sni-endpoint.ts';
import { coversName } from '../../src/lib/names/covers-name.ts';
import type { AppProps } from '../app/props.ts';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { Badge, Prose, RelativeTime, Section } from '../parts/basics.tsx';
import { DialogButton } from '../parts/dialog.tsx';
import { Field, textOf } from '../parts/fields.tsx';
import { Remove } from '../parts/remove.tsx';
import { List } from '../parts/table.tsx';
import { homeState } from './home-https.tsx';

type Known = { readonly certificates: readonly SniEndpointResource[] | null };

export function Domains({ app, certificates }: AppProps & Known): VNode {
  const path = `/apps/${app.id}/domains` as const;
  const domains = useResource(path);
  const https = useResource('/kith/https', { everyMs: 30_000 }).data;
  const run = (form: FormData): Promise<unknown> => api.post(path, { hostname: textOf(form, 'hostname') });
  const add = (
    <DialogButton title="Add a domain" action={{ name: 'Add', run }}>
      <Field
        label="Hostname"
        name="hostname"
        placeholder="www.example.com"
        hint="Point its DNS record at a host, or at your floating address if you have one."
      />
      <p>The domain answers everyone who can reach a host, unless a routing rule limits that.</p>
    </DialogButton>
  );
  return (
    <Section title="Domains" tools={app.may.operate && add}>
      {app.direct_url === undefined ? (
        app.local_url !== undefined && <p>On the local network, the app answers at {app.local_url}</p>
      ) : (
        <p>
          The app has no web dynos, so the router cannot serve it under a domain. It answers at{' '}
          {app.direct_url}
        </p>
      )}
      <List
        from={domains}
        empty="No domains."
        columns={{
          Hostname: ({ hostname }) => <b>{hostname}</b>,
          Certificate: (domain) =>
            https &&
            certificates && <Certificate domain={domain} https={https} certificates={certificates} />,
          Actions: ({ id, kind, hostname }) =>
            kind === 'custom' &&
            app.may.operate && (
              <Remove
                name={hostname}
                effect={`${app.name} stops answering under this name.`}
                run={() => api.delete(`${path}/${id}`)}
              />
            ),
        }}
      />
    </Section>
  );
}

function Certificate({
  domain,
  https,
  certificates,
}: Known & { readonly domain: DomainResource; readonly https: HttpsResource }): VNode {
  const { hostname, acm_status: status } = domain;
  if (status === 'cert issued' && domain.acm_status_reason !== null)
    return <Prose text={domain.acm_status_reason} />;
  if (status !== null)
    return (
      <>
        <Badge state={status} /> <Prose text={domain.acm_status_reason ?? ''} />
      </>
    );
  const own = certificates?.find(({ id, ssl_cert: facts }) =>
    domain.sni_endpoint
      ? id === domain.sni_endpoint.id
      : facts.cert_domains.some((name) => coversName(name, hostname)),
  )?.ssl_cert;
  if (own !== undefined)
    return (
      <>
        {own.acm ? 'Automatic' : 'Your own'},{' '}
        {Date.parse(own.expires_at) > Date.now() ? 'expires' : 'expired'} <RelativeTime at={own.expires_at} />
      </>
    );
  // The private authority also signs deeper names.
  const isCovered = https.public
    ? coversName(`*.${https.domain}`, hostname)
    : `.${hostname}`.endsWith(`.${https.domain}`);
  if (!https.enabled || !isCovered) return <>none</>;
  return (
    <>
      <Badge state={homeState(https)} /> HTTPS at home
    </>
  );
}
