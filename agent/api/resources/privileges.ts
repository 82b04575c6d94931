import { listedDynos } from '../../../src/api/dynos/autosleep.ts';
import { flawOf, hasPrivilege, mergePrivileges } from '../../../src/ledger/containers/privilege-rules.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { mustBeUsableFolders } from '../../../src/dynos/folders/mount-rules.ts';
import type { ContainerCommand } from '../../../src/ledger/containers/container-types.ts';
import type { Privilege } from '../../../src/ledger/containers/privileges.ts';
import type { ApiRequest } from '../api.ts';
import { lockedApps, lockOf } from '../../../src/ledger/ways/root-apps.ts';
import { newWayWarnings } from '../../../src/api/ways/way-resources.ts';
import type { View } from '../../../src/ledger/view.ts';
import { changersOf } from '../../../src/api/ways/changers-of.ts';
import type { ProcessType } from '../../../src/ids.ts';

/** Every route that adds privileges checks them here. */
export function mustBeGrantable(request: ApiRequest, added: readonly Privilege[]): void {
  if (added.length === 0) return;
  request.mustBeAdmin();
  for (const privilege of added) {
    const flaw = flawOf(privilege);
    if (flaw !== null) throw new PlatformError('invalid_params', flaw);
  }
  mustBeUsableFolders(request.view(), request.peers(), added);
}

/** Anyone who deploys may give up privileges. A repeated list is not written, so it cannot undo a concurrent revocation. */
export function changedPrivileges(
  request: ApiRequest,
  before: readonly Privilege[] = [],
  wanted: readonly Privilege[] = before,
): Pick<ContainerCommand, 'privileges'> {
  const privileges = mergePrivileges([], wanted);
  const added = privileges.filter((each) => !hasPrivilege(before, each));
  mustBeGrantable(request, added);
  return added.length === 0 && privileges.length === before.length ? {} : { privileges };
}

/**
 * Follows a change to a process type's privileges, devices or shares.
 * @returns warnings of the ways in that it has opened
 */
export async function afterWaysChanged(
  request: ApiRequest,
  before: View,
  app: App,
  type: string,
): Promise<{ readonly warnings?: readonly string[] }> {
  const after = request.view();
  const current = (each: App): App => after.apps.get(each.id) ?? each;
  if (lockOf(before, app)?.tag === 'privilege' && lockOf(after, current(app))?.tag !== 'privilege')
    await stopRevokedDynos(request, app, () => true);
  else if (lockedApps(before).some((each) => changersOf(after, current(each)).length > 0))
    // One-off dynos may have inherited the type's mounts.
    await stopRevokedDynos(
      request,
      app,
      (other) => other === type || !app.formation.has(other as ProcessType),
    );
  return newWayWarnings(before, after, request.caller);
}

/** Other users get their permissions back with a revocation, and could reach a dyno that still has its old access. */
async function stopRevokedDynos(
  request: ApiRequest,
  before: App,
  hadAccess: (type: string) => boolean,
): Promise<void> {
  const { localPeer, log } = request.api;
  const dynos = listedDynos(before, localPeer.peers()).filter(({ type }) => hadAccess(type));
  for (const name of new Set(dynos.map((dyno) => dyno.name))) {
    await localPeer
      .stopDyno(before.id, name)
      .catch((err: unknown) =>
        log.warn({ app: before.id, dyno: name, err }, 'could not stop a dyno with revoked privileges'),
      );
  }
}
