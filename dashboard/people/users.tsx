import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { OverviewResource, SignInResource } from '../../src/api/monitoring/overview.ts';
import type { CredentialResource } from '../../src/api/sign-in/credential.ts';
import type { MemberResource } from '../../src/api/people/team.ts';
import { ROLES, type Role } from '../../src/rights.ts';
import { api } from '../lib/api.ts';
import { useResource, type Resource } from '../lib/resource.ts';
import { mayAdminister } from '../lib/rights.ts';
import { Section } from '../parts/basics.tsx';
import { DialogButton } from '../parts/dialog.tsx';
import { Field, Select, textOf } from '../parts/fields.tsx';
import { List } from '../parts/table.tsx';
import { hostOfUser } from './host-of-user.ts';
import { RemainingAccess } from './issued.tsx';
import { LinkToSend } from './link-to-send.tsx';

/** `team` is a segment of a path. */
type Props = {
  readonly overview: OverviewResource;
  readonly team: string;
  readonly members: Resource<readonly MemberResource[]>;
};
type ActionsProps = Pick<Props, 'team'> & {
  readonly member: MemberResource;
  readonly host: string | null;
  readonly onRemoved: (user: string) => void;
};

const ROLE_LABELS: Readonly<Record<Role, string>> = {
  admin: 'Admin: can do everything',
  member: 'Member: sees and creates apps',
  viewer: 'Viewer: sees all apps',
  collaborator: 'Collaborator: only chosen apps',
};
const ROLE_OPTIONS = ROLES.map((value) => ({ value, label: ROLE_LABELS[value] }));

export function Users({ overview, team, members }: Props): VNode {
  const isAdmin = mayAdminister();
  const credentials = useResource(isAdmin ? '/kith/credentials' : null).data;
  const [removed, setRemoved] = useState<string | null>(null);
  const [showsAll, setShowsAll] = useState(false);
  const shown = members.data?.filter(({ internal }) => showsAll || !internal) ?? null;
  const forAdmins = {
    'Signs in with': ({ email }: MemberResource) =>
      credentials && (waysOf(credentials, email) || withoutCredentials(overview, email)),
    Actions: (member: MemberResource) => (
      <Actions host={hostOfUser(overview, member.email)} team={team} member={member} onRemoved={setRemoved} />
    ),
  };
  return (
    <Section title="Users" tools={isAdmin && <AddUser />}>
      <List
        from={{ ...members, data: shown }}
        empty="No users"
        isCompact
        columns={{ User: ({ email }) => email, Role: ({ role }) => role, ...(isAdmin && forAdmins) }}
      />
      {members.data?.some(({ internal }) => internal) && (
        <div>
          <button type="button" onClick={() => setShowsAll(!showsAll)}>
            {showsAll ? 'Hide' : 'Show'} the hosts' own users
          </button>
        </div>
      )}
      {removed !== null && <RemainingAccess key={removed} origin={{ kind: 'user', name: removed }} />}
    </Section>
  );
}

function waysOf(credentials: readonly CredentialResource[], email: string): string {
  const types = credentials
    .filter(({ user }) => user === email)
    .map(({ type }) => (type === 'invitation' ? 'unused link' : type));
  return [...new Set(types)].join(', ');
}

function withoutCredentials(overview: OverviewResource, email: string): string {
  const host = hostOfUser(overview, email);
  return host === null ? 'tokens only' : `the command line on ${host}`;
}

function AddUser(): VNode {
  const run = (form: FormData): Promise<SignInResource> =>
    api.post('/kith/invitations', { user: textOf(form, 'user'), role: textOf(form, 'role') as Role });
  return (
    <DialogButton title="Add a user" action={{ name: 'Add', run, result: showLink }}>
      <Field
        label="User"
        name="user"
        hint="A name or an email address. Kith sends no mail: you get a link to pass on."
      />
      <Select label="Role" name="role" options={ROLE_OPTIONS} value="collaborator" />
    </DialogButton>
  );
}

function Actions({ team, member, host, onRemoved }: ActionsProps): VNode {
  const { id, email, role } = member;
  const warning = host !== null && <p>The command line on the host {host} may depend on this user.</p>;
  const change = (form: FormData): Promise<unknown> =>
    api.patch(`/teams/${team}/members`, { email, role: textOf(form, 'role') as Role });
  const invite = (): Promise<SignInResource> => api.post('/kith/invitations', { user: email });
  const remove = (): Promise<unknown> =>
    api.delete(`/teams/${team}/members/${id}`).then(() => onRemoved(email));
  return (
    <div class="row end">
      <DialogButton label="Role" title={`Change the role of ${email}`} action={{ name: 'Save', run: change }}>
        <Select label="Role" name="role" options={ROLE_OPTIONS} value={role} />
        {member.invited && <p>Any other role ends their unused link.</p>}
        {warning}
      </DialogButton>
      <DialogButton
        label="New link"
        title={`New link for ${email}`}
        action={{ name: 'Create', run: invite, result: showLink }}
      >
        <p>
          The link lets them choose a new password. Using it removes their passkeys and ends their sessions.
          An earlier link stops working.
        </p>
      </DialogButton>
      <DialogButton title={`Remove ${email}`} action={{ name: 'Remove', run: remove, confirm: email }}>
        <p>
          They lose their password, passkeys, tokens, open invitations and permissions on apps. Apps that they
          own keep running.
        </p>
        {warning}
      </DialogButton>
    </div>
  );
}

function showLink(link: SignInResource): VNode {
  return (
    <>
      <LinkToSend link={link} />
      <p>
        If this user is you, <a href={link.path}>choose your password now</a>.
      </p>
    </>
  );
}
