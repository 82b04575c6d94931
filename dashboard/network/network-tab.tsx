import type { VNode } from 'preact';
import type { AppProps } from '../app/props.ts';
import { useResource } from '../lib/resource.ts';
import { Certificates } from './certificates.tsx';
import { Domains } from './domains.tsx';
import { Ports } from './ports.tsx';
import { Rules } from './rules.tsx';

export function NetworkTab({ app }: AppProps): VNode {
  const certificates = useResource(`/apps/${app.id}/sni-endpoints`);
  return (
    <>
      <Domains app={app} certificates={certificates.data} />
      <Certificates app={app} certificates={certificates} />
      <Rules app={app} />
      <Ports app={app} />
    </>
  );
}
