import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { CollaboratorResource } from '../../src/api/people/collaborator.ts';
import { describeOtherApps, describeWideRole, type FirstLinkResource } from '../../src/api/people/sharing.ts';
import {
  PERMISSIONS,
  PERMISSIONS_DEFAULT,
  PERMISSION_DESCRIPTIONS,
  sameUser,
  type Permission,
} from '../../src/rights.ts';
import type { AppProps } from '../app/props.ts';
import { ApiError, api, toApiError } from '../lib/api.ts';
import { namesOf } from '../lib/format.ts';
import { useResource } from '../lib/resource.ts';
import { mayAdminister } from '../lib/rights.ts';
import { Dialog, Opener, type Opened } from '../parts/dialog.tsx';
import { Checkbox, Field, isChecked, textOf } from '../parts/fields.tsx';
import { InputError } from '../parts/form.tsx';
import { Notice } from '../parts/notice.tsx';
import { LinkToSend } from './link-to-send.tsx';

/** `made` is null unless an admin shares. */
type Shared = { readonly row: CollaboratorResource; readonly made: FirstLinkResource | ApiError | null };
type PermissionsProps = {
  readonly given: readonly Permission[];
  readonly onChange?: (name: Permission) => void;
};

export function Share({ app }: AppProps): VNode {
  return (
    <Opener label="Share" title={`Share ${app.name}`}>
      {(opened) => <ShareDialog app={app} {...opened} />}
    </Opener>
  );
}

function ShareDialog({ app, ...opened }: AppProps & Opened): VNode {
  const path = `/apps/${app.id}/collaborators` as const;
  const list = useResource(path, { everyMs: null }).data ?? [];
  const [typed, setTyped] = useState('');
  const [clicked] = useState(() => new Set<Permission>());
  async function run(form: FormData): Promise<Shared> {
    const user = textOf(form, 'user');
    // Sharing again replaces a link, and finishes an attempt that was interrupted or was not an admin's.
    const rows = await api.get(path);
    const known = rowOf(rows, user);
    // The API lists the owner first.
    if (known !== undefined && known === rows[0])
      throw new InputError(`"${user}" owns ${app.name}`, 'The owner already has every permission');
    const given = givenTo(known);
    // The other boxes may be out of date, and must not change anybody's rights.
    const permissions = PERMISSIONS.filter((name) =>
      clicked.has(name) ? isChecked(form, name) : given.includes(name),
    );
    let row = known ?? (await api.post(path, { user, permissions, kith_link: mayAdminister() }));
    if (known !== undefined && clicked.size > 0)
      row = await api.patch(`${path}/${known.id}`, { permissions });
    if (!mayAdminister()) return { row, made: null };
    const body = { renew: known !== undefined };
    const made = await api.post(`/kith/apps/${app.id}/collaborators/${row.id}/link`, body).catch(toApiError);
    return { row, made };
  }
  const shown = rowOf(list, typed.trim());
  const hint = mayAdminister()
    ? 'A name or an email address. A new user sees only this app, and you get a sign-in link to pass on.'
    : 'A name or an email address. A new user also needs a sign-in link from an admin.';
  return (
    <Dialog {...opened} action={{ name: 'Share', run, result: showShared }}>
      <Field label="User" name="user" hint={hint} onInput={setTyped} />
      {shown && <p>They already have this app: {namesOf(shown.permissions)}.</p>}
      <Permissions given={givenTo(shown)} onChange={(name) => clicked.add(name)} />
    </Dialog>
  );
}

function rowOf(rows: readonly CollaboratorResource[], user: string): CollaboratorResource | undefined {
  return rows.find((each) => sameUser(each.user.email, user));
}

function givenTo(row: CollaboratorResource | undefined): readonly Permission[] {
  return row?.permissions.map(({ name }) => name) ?? PERMISSIONS_DEFAULT;
}

function showShared(shared: Shared): VNode {
  const { app, user, permissions, role } = shared.row;
  const wide = describeWideRole(user.email, role);
  return (
    <>
      <p>
        Shared {app.name} with {user.email}: {namesOf(permissions)}.
      </p>
      {wide === null ? (
        <WayIn {...shared} />
      ) : (
        <Notice
          tone="warning"
          message={wide}
          hint="They keep that role. To limit them to their own and shared apps, an admin makes them a collaborator under People."
        />
      )}
    </>
  );
}

function WayIn({ row: { user }, made }: Shared): VNode {
  if (made === null)
    return (
      <p>
        If they are new, ask an admin to share this app with them too. Only an admin gets their sign-in link.
      </p>
    );
  if (made instanceof ApiError)
    return (
      <Notice
        tone="warning"
        message={`They have no new sign-in link: ${made.message}`}
        hint="To get one, share this app with them again."
      />
    );
  const others = describeOtherApps(user.email, made);
  const kept = made.has_earlier_link
    ? 'They have not used their sign-in link yet. To replace it, share this app with them again.'
    : 'They are already a user, and sign in as before.';
  return (
    <>
      {others !== null && <p>{others}.</p>}
      {made.link === null ? <p>{kept}</p> : <LinkToSend link={made.link} />}
    </>
  );
}

export function Permissions({ given, onChange }: PermissionsProps): VNode {
  return (
    <>
      {PERMISSIONS.filter((name) => name !== 'view').map((name) => (
        <Checkbox
          key={name}
          label={`May ${name}`}
          name={name}
          hint={PERMISSION_DESCRIPTIONS[name]}
          isChecked={given.includes(name)}
          onChange={() => onChange?.(name)}
        />
      ))}
    </>
  );
}

export function permissionsOf(form: FormData): Permission[] {
  return PERMISSIONS.filter((name) => name === 'view' || isChecked(form, name));
}
