import { isRootEquivalent } from '../ledger/containers/privilege-rules.ts';
import type { Problem } from '../examination.ts';
import { actorOf } from '../ledger/access/permissions.ts';
import type { App } from '../ledger/apps/app-types.ts';
import type { View } from '../ledger/view.ts';
import { sharesFrom } from '../ledger/volumes/shares.ts';
import { isAllowed } from './access.ts';
import { liveApps } from './app.ts';

export function hasPrivileges({ containers }: App): boolean {
  return containers.values().some(({ privileges }) => privileges !== undefined);
}

/** Users who are locked out of an app, but can write to its files through another app. */
export function privilegeProblems(view: View): readonly Problem[] {
  return liveApps(view)
    .filter(isRootEquivalent)
    .flatMap((app) =>
      [...writersOf(view, app)].flatMap((other) =>
        changersOf(view, other).map((user): Problem => ({
          id: 'privileged_volume_shared',
          severity: 'warning',
          message: `"${app.name}" equals root on its host, and ${user} can write to one of its volumes through "${other.name}"`,
          hint: `End the share, or that user's access: see \`kith access -a ${other.name}\``,
        })),
      ),
    );
}

function writersOf(view: View, app: App): ReadonlySet<App> {
  const borrowed = [...app.shares.values()];
  const shares = [
    ...sharesFrom(view, app.id),
    ...borrowed.flatMap(({ owner, volume }) => sharesFrom(view, owner, volume)),
  ];
  return new Set([
    ...borrowed.flatMap(({ owner }) => view.apps.get(owner) ?? []).filter(({ destroyed }) => !destroyed),
    ...shares.filter(({ isReadOnly }) => !isReadOnly).map((share) => share.app),
  ]);
}

function changersOf(view: View, app: App): readonly string[] {
  return [...new Set([app.owner, ...app.collaborators.keys()])].filter((user) => {
    const actor = actorOf(view, user);
    return (
      actor.role !== 'admin' &&
      (['deploy', 'operate', 'manage'] as const).some((each) => isAllowed(actor, each, app))
    );
  });
}
