import { isAllowed } from '../../api/access.ts';
import { liveApps } from '../../api/app.ts';
import { shareId } from '../../api/data/volume-share.ts';
import { couplingUuid } from '../../api/pipelines/pipeline.ts';
import { unbackedLinks, type Link } from '../../ledger/access/links.ts';
import { actorOf } from '../../ledger/access/permissions.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { isRootEquivalent } from '../../ledger/containers/privilege-rules.ts';
import { privilegesOf, type PrivilegeOf } from '../../ledger/containers/privileges.ts';
import type { View } from '../../ledger/view.ts';
import { shareKey, sharesFrom } from '../../ledger/volumes/shares.ts';
import { isWithin } from '../../limits/mount-paths.ts';
import type { Given, Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';
import type { Remedy } from '../remedy.ts';
import { sameUser } from '../../rights.ts';
import { assertNever } from '../../step.ts';

/** Apps that use another app, although their owner has no right to it. An admin may have intended that. */
export function linkProblems(view: View): readonly Problem[] {
  const byCommand = new Map<string, Problem>();
  for (const link of unbackedLinks(view)) {
    const { guest, host, needs } = link;
    if (link.tag === 'group' && sameUser(guest.owner, link.group.first.owner)) continue;
    const found = { ...describe(link), app: guest.name, owner: guest.owner, needs, other: host.name };
    byCommand.set(found.command, problem('link_without_right', found));
  }
  if (byCommand.size === 0 || view.safeguards.has('end-links')) return [...byCommand.values()];
  return [...byCommand.values(), problem('links_not_ended', {})];
}

function describe(link: Link): Given<'use' | 'command', { remedy: Remedy }> {
  const app = link.guest.name;
  switch (link.tag) {
    case 'group':
      return {
        use: `is in the group "${link.group.name}"`,
        command: `kith names:leave -a ${app}`,
        remedy: { type: 'leave_group', app },
      };
    case 'share':
      return {
        use: `mounts a volume of "${link.host.name}"`,
        command: `kith volumes:unshare ${shareKey(link.share)} --with ${link.guest.name} -a ${link.host.name}`,
        remedy: { type: 'end_share', app: link.host.name, id: shareId({ ...link.share, app: link.guest }) },
      };
    case 'attachment':
      return {
        use: `uses an add-on of "${link.host.name}"`,
        command: `kith addons:detach ${link.attachment.name} -a ${app}`,
        remedy: { type: 'detach_addon', app, id: link.attachment.id },
      };
    case 'routing':
      return {
        use: `sends requests to "${link.host.name}"`,
        command: `kith routing:unset from:${link.guest.name} -a ${link.host.name}`,
        remedy: { type: 'remove_rule', app: link.host.name, key: `from:${app}` },
      };
    case 'pipeline':
      return {
        use: `is in the pipeline "${link.pipeline.name}"`,
        command: `kith pipelines:remove -a ${app}`,
        remedy: { type: 'leave_pipeline', app, id: couplingUuid(link.guest) },
      };
    default:
      return assertNever(link);
  }
}

/** Users who are locked out of an app, but can write to its files through another app. */
export function privilegeProblems(view: View): readonly Problem[] {
  return liveApps(view)
    .filter(isRootEquivalent)
    .flatMap((app) => [
      ...writerProblems(view, app, 'volume', [...writersOf(view, app)]),
      ...writerProblems(view, app, 'folder', folderWritersOf(view, app)),
    ]);
}

function writerProblems(
  view: View,
  app: App,
  kind: 'volume' | 'folder',
  writers: readonly App[],
): readonly Problem[] {
  return writers.flatMap((other) =>
    changersOf(view, other).map((user) =>
      problem(`privileged_${kind}_shared`, { app: app.name, user, kind, other: other.name }),
    ),
  );
}

/** Folders with different names share files if one lies within the other. */
function folderWritersOf(view: View, app: App): readonly App[] {
  const mounted = foldersOf(app).flatMap(({ name }) => [...(view.folders.get(name) ?? [])]);
  const overlaps = (name: string): boolean =>
    mounted.some(([host, { realPath }]) => {
      const other = view.folders.get(name)?.get(host)?.realPath;
      return other !== undefined && (isWithin(realPath, other) || isWithin(other, realPath));
    });
  return liveApps(view).filter((other) =>
    foldersOf(other).some(({ name, readonly }) => !readonly && overlaps(name)),
  );
}

function foldersOf({ containers }: App): readonly PrivilegeOf<'folder'>[] {
  return [...containers.values()].flatMap((container) => privilegesOf(container, 'folder'));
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
