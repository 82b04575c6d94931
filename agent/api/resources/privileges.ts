import { mustBeInScope, mustHaveRole } from '../../../src/api/access.ts';
import { listedDynos } from '../../../src/api/dynos/autosleep.ts';
import {
  flawOf,
  hasPrivilege,
  isRootEquivalent,
  mergePrivileges,
} from '../../../src/ledger/containers/privilege-rules.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { mustBeUsableFolders } from '../../../src/folders/mount-rules.ts';
import type { ContainerCommand } from '../../../src/ledger/containers/container-types.ts';
import type { Privilege } from '../../../src/ledger/containers/privileges.ts';
import { FORMAT_WITH_EXTRA_HOSTS, FORMAT_WITH_PRIVILEGES } from '../../../src/ledger/format.ts';
import { mustHaveUpgraded } from '../../../src/upgraded.ts';
import type { ApiRequest } from '../api.ts';

/** Every route that adds privileges checks them here. */
export function mustBeGrantable(request: ApiRequest, added: readonly Privilege[]): void {
  if (added.length === 0) return;
  mustHaveRole(request.view(), request.caller, 'admin');
  mustBeInScope(request.caller, { method: 'POST', scope: 'global', isProtected: false });
  for (const privilege of added) {
    const flaw = flawOf(privilege);
    if (flaw !== null) throw new PlatformError('invalid_params', flaw);
  }
  mustHaveUpgraded(request.api.localPeer.peers(), FORMAT_WITH_PRIVILEGES, 'privileges');
  if (added.some(({ kind }) => kind === 'host_ports'))
    mustHaveUpgraded(request.api.localPeer.peers(), FORMAT_WITH_EXTRA_HOSTS, 'host_ports');
  mustBeUsableFolders(request.view(), added);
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

/** Other users get their permissions back with a revocation, and could enter a dyno that still has the privileges. */
export async function stopRevokedDynos(request: ApiRequest, before: App): Promise<void> {
  const { localPeer, log } = request.api;
  if (!isRootEquivalent(before) || isRootEquivalent(request.app())) return;
  for (const name of new Set(listedDynos(before, localPeer.peers()).map((dyno) => dyno.name))) {
    await localPeer
      .stopDyno(before.id, name)
      .catch((err: unknown) =>
        log.warn({ app: before.id, dyno: name, err }, 'could not stop a dyno with revoked privileges'),
      );
  }
}
