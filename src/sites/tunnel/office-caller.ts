import type { Caller } from '../../api/access.ts';
import type { Endpoint } from '../../api/endpoint.ts';
import { PlatformError } from '../../errors.ts';
import type { AppId } from '../../ids.ts';
import { OFFICE_PREFIX } from '../../ledger/access/permissions.ts';
import { PERMISSIONS, SCOPES } from '../../rights.ts';
import type { OfficeUser } from './tunnel-service.ts';

/** Handlers under these paths check the caller's permissions on an app, or a secret that such a check gave out. */
const OF_AN_APP =
  /^(?:\/kith)?\/(?:apps\/:app|addons|addon-attachments|actions|log-sessions|copies|backups)(?:\/|$)/;
/** What commands read in order to explain an app's state. */
const SURROUNDINGS = /^\/(?:kith\/(?:peers|cluster|backup-schedules|running-backups)|dyno-sizes)(?:\/|$)/;

/** An admin's limited token stays within its app, because handlers trust an admin who has no token. */
export function officeCaller(from: OfficeUser, app: AppId | null): Caller {
  const scopes = SCOPES.filter((scope) => from.scopes.includes(scope));
  const caller = { user: OFFICE_PREFIX + from.user, token: null, scopes };
  if (from.isAdmin && scopes.includes('global')) {
    const names = [from.app, from.appName].flatMap((name) => (name && app ? [[name, app] as const] : []));
    return { ...caller, role: 'admin', officeApps: new Map(names) };
  }
  const permissions = PERMISSIONS.filter((permission) => from.permissions.includes(permission));
  return { ...caller, role: null, onlyOn: { app, permissions } };
}

/** Rights on an app are no login at the site. A pinned key is the site's check on the office's packages. */
export function mustBeOpenToOffice({ role }: Caller, { method, path, scope }: Endpoint): void {
  if (path === '/kith/upgrade/key')
    throw new PlatformError('forbidden', "The office cannot change a site's pinned key", {
      hint: 'Log in at the site',
    });
  const isOfApp = OF_AN_APP.test(path) || (method === 'GET' && SURROUNDINGS.test(path));
  if (role === 'admin' || (isOfApp && scope !== 'global')) return;
  throw new PlatformError('forbidden', 'At a site, only an admin of the office can do this', {
    hint: 'Their token needs the scope global',
  });
}
