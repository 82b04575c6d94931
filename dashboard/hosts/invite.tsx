import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { api } from '../lib/api.ts';
import { namesOf } from '../lib/format.ts';
import { useResource } from '../lib/resource.ts';
import { DialogButton } from '../parts/dialog.tsx';
import { Notice } from '../parts/notice.tsx';
import { Secret } from '../parts/secret.tsx';
import type { HostsProps } from './props.ts';

export function Invite({ peers }: HostsProps): VNode {
  return (
    <DialogButton
      label="Invite a host"
      title="Invite a host"
      action={{
        name: 'Create the invite',
        run: () => api.post('/kith/invites', { ttl_seconds: 3_600 }),
        result: ({ token }) => <Invited token={token} peers={peers} />,
      }}
    >
      <p>
        An invite admits one host and expires after an hour. That host can read all secrets of the cluster.
      </p>
    </DialogButton>
  );
}

function Invited({ token, peers }: HostsProps & { readonly token: string }): VNode {
  const [known] = useState(() => new Set(peers.map(({ id }) => id)));
  const { data } = useResource('/kith/peers', { everyMs: 1_000 });
  const joined = (data ?? []).filter(({ id, state }) => state === 'alive' && !known.has(id));
  return (
    <>
      <p>
        Run this on the new host. If Kith is not there yet, give the same flag to{' '}
        <code>sudo sh install.sh</code> from a release.
      </p>
      <Secret label="Command" text={`sudo kith service:install --join ${token}`} />
      <div role="status">
        {joined.length === 0 ? (
          <Notice
            tone="info"
            message="Waiting for the host…"
            hint="The invite stays valid if you close this. You can revoke it under People."
          />
        ) : (
          <Notice tone="good" message={`${namesOf(joined)} joined`} />
        )}
      </div>
    </>
  );
}
