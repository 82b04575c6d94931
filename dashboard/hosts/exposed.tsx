import type { VNode } from 'preact';
import { unfinishedNote } from '../../src/api/hosts/describe-theft.ts';
import type { ExposedSecretResource, StolenHostResource } from '../../src/api/hosts/thefts.ts';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { Prose, Section } from '../parts/basics.tsx';
import { DialogButton } from '../parts/dialog.tsx';
import { Notice } from '../parts/notice.tsx';
import { Table } from '../parts/table.tsx';
import { reportTheft } from './stolen.tsx';

/** What is left to do after a theft. */
export function Exposed(): VNode | null {
  const { data } = useResource('/kith/thefts');
  if (
    data === null ||
    (data.secrets.length === 0 && data.hosts.every((host) => unfinishedNote(host) === null))
  )
    return null;
  return (
    <Section title="Exposed secrets">
      {data.hosts.map((host) => (
        <Unfinished key={host.id} host={host} />
      ))}
      <Table
        rows={data.secrets.map((secret) => ({ id: `${secret.id} ${secret.name}`, secret }))}
        empty="No secret is left to change."
        columns={{
          Secret: ({ secret }) => secret.name,
          'Changed by': ({ secret }) => (secret.by === 'kith' ? 'Kith' : 'You'),
          'Next step': ({ secret }) => <Prose text={secret.hint} />,
          Actions: ({ secret }) => secret.by === 'owner' && <Dismiss secret={secret} />,
        }}
      />
    </Section>
  );
}

function Unfinished({ host }: { readonly host: StolenHostResource }): VNode | null {
  const note = unfinishedNote(host);
  if (note === null) return null;
  return (
    <Notice tone="error" message={note}>
      <DialogButton
        title={`Finish removing ${host.name}`}
        action={{ name: 'Finish', run: () => reportTheft(host.id, false) }}
      >
        <p>This ends the host's remaining tokens, and recovers its volumes from their copies or backups.</p>
      </DialogButton>
    </Notice>
  );
}

function Dismiss({ secret: { id, name } }: { readonly secret: ExposedSecretResource }): VNode {
  return (
    <DialogButton
      title={`Dismiss ${name}`}
      action={{ name: 'Dismiss', run: () => api.post('/kith/thefts/dismissals', { secrets: [id] }) }}
    >
      <p>
        This removes the entry from the list. The thief can still read its value. Continue only if the value
        is not secret, or if you have handled it outside Kith.
      </p>
    </DialogButton>
  );
}
