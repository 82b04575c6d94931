import type { VNode } from 'preact';
import {
  describeIssuer,
  describeRemaining,
  issuedPath,
  namePasses,
  type Origin,
} from '../../src/api/people/describe-passes.ts';
import type { PassResource } from '../../src/api/people/pass.ts';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { RelativeTime, Section } from '../parts/basics.tsx';
import { DialogButton } from '../parts/dialog.tsx';
import { Warnings } from '../parts/notice.tsx';
import { Table } from '../parts/table.tsx';

export function OpenInvitations(): VNode | null {
  const open = useResource('/kith/issued').data?.filter(({ type }) => type === 'invite' || type === 'link');
  if (open === undefined || open.length === 0) return null;
  return (
    <Section title="Open invites and links">
      <Passes rows={open} />
    </Section>
  );
}

/** What a host or user that was just removed has left behind. */
export function RemainingAccess({ origin }: { readonly origin: Origin }): VNode | null {
  const remaining = useResource(issuedPath(origin)).data;
  if (remaining === null || remaining.length === 0) return null;
  return (
    <div class="stack">
      <Warnings messages={describeRemaining({ remaining }, origin).map(({ message }) => message)} />
      <Passes rows={remaining} />
      <div class="row">
        <DialogButton
          label="Revoke all"
          title={`Revoke all that came from ${origin.name}`}
          action={{ name: 'Revoke', confirm: origin.name, run: () => api.delete(issuedPath(origin)) }}
        >
          <p>This revokes {namePasses(remaining)}. Only what you are signed in with stays.</p>
        </DialogButton>
      </div>
    </div>
  );
}

function Passes({ rows }: { readonly rows: readonly PassResource[] }): VNode {
  return (
    <Table
      // Only the ids of invites are unique without their user.
      rows={rows.map((row) => (row.type === 'invite' ? row : { ...row, id: `${row.user} ${row.id}` }))}
      empty="None"
      isCompact
      columns={{
        For: ({ user }) => user ?? 'a new host',
        Type: ({ type, description }) => (description === '' ? type : `${type}: ${description}`),
        'Issued by': ({ issued_by }) => describeIssuer(issued_by),
        Expires: ({ expires_at }) => (expires_at === null ? 'never' : <RelativeTime at={expires_at} />),
        Actions: (row) => row.type === 'invite' && <RevokeInvite id={row.id} />,
      }}
    />
  );
}

function RevokeInvite({ id }: Pick<PassResource, 'id'>): VNode {
  return (
    <DialogButton
      title={`Revoke the invite ${id.slice(0, 8)}`}
      action={{ name: 'Revoke', run: () => api.delete(`/kith/invites/${id}`) }}
    >
      <p>No host can join with this invite afterwards.</p>
    </DialogButton>
  );
}
