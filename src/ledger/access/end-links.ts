import { sameUser, type Permission } from '../../rights.ts';
import { evictDraft } from '../addons/decide-attachment.ts';
import type { App } from '../apps/app-types.ts';
import { mustApp } from '../apps/decide-app.ts';
import { digest } from '../codec.ts';
import type { CommandContext } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import { groupsOf, type Group } from '../groups/groups-of.ts';
import { freeName } from '../names.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import type { UserEmail } from '../values.ts';
import type { View } from '../view.ts';
import { shareKey } from '../volumes/shares.ts';
import { unbackedLinks, type Link } from './links.ts';
import { actorOf, mayOperate, permissionsOn } from './permissions.ts';
import { routingDrafts } from '../traffic/decide-routing.ts';
import { withoutApps } from '../traffic/routing-rules.ts';
import { keepReviewsClosed } from '../pipelines/keep-reviews-closed.ts';

const GROUP_NAME_LENGTH_MAX = 63;

/** A user's new permissions on some apps. */
export type Loss = {
  readonly user: UserEmail;
  readonly apps: readonly App[];
  readonly left: readonly Permission[];
};

/**
 * Ends the links that the user could have made and can no longer make, unless the guest's owner still can. Only rights
 * on single apps count: an admin could have made any link, so a change of role would end them all.
 */
export function endLinkDrafts(fold: Fold, loss: Loss, by: CommandContext): readonly OpDraft[] {
  const had = (app: App): readonly Permission[] =>
    permissionsOn({ user: loss.user, role: null }, fold.view.apps.get(app.id) ?? app);
  const changed = new Map(loss.apps.map((app) => [app.id, withPermissions(app, loss)]));
  const after = { ...fold.view, apps: new Map([...fold.view.apps, ...changed]) };
  const ended = unbackedLinks(after).filter(
    ({ guest, host, needs }) =>
      changed.has(host.id) &&
      had(host).includes(needs) &&
      !permissionsOn({ user: loss.user, role: null }, host).includes(needs) &&
      had(guest).includes('operate'),
  );
  const byGuest = [...Map.groupBy(ended, ({ guest }) => guest.id)];
  return [
    ...groupDrafts(
      fold,
      ended.filter((link) => !isGranted(link, loss, after)),
    ),
    ...byGuest.flatMap(([id, links]) => guestDrafts(fold, id, links, by)),
  ];
}

/** A group's owner reaches a guest's app without any right on it, as long as the guest may stay. */
function isGranted(link: Link, { user }: Loss, view: View): boolean {
  if (link.tag !== 'group' || !sameUser(link.guest.owner, link.group.first.owner)) return false;
  return !sameUser(link.guest.owner, user) && mayOperate(actorOf(view, link.host.owner), link.guest);
}

function withPermissions(app: App, { user, left }: Loss): App {
  const key = user.toLowerCase();
  return {
    ...app,
    collaborators: new Map(app.collaborators).set(key, { user: key, permissions: left, updatedAt: 0 }),
  };
}

export function guestDrafts(
  fold: Fold,
  app: App['id'],
  links: readonly Link[],
  by: CommandContext,
): readonly OpDraft[] {
  const on = mustApp(fold, app);
  const drafts = links.flatMap((link): OpDraft[] => {
    if (link.tag !== 'share') return [];
    const { type, path } = link.share;
    const parents = headsOf(on.state.shares.get(shareKey(link.share)));
    return [{ parents, body: { kind: 'volume.share', app, type, path, from: null } }];
  });
  const attachments = links.flatMap((link) => (link.tag === 'attachment' ? [link.attachment] : []));
  if (attachments.length > 0) drafts.push(evictDraft(fold, on, attachments, by));
  const hosts = links.filter(({ tag }) => tag === 'routing').map(({ host }) => host.id);
  drafts.push(...routingDrafts(on.state, withoutApps(on.app.routing, hosts)));
  if (links.some(({ tag }) => tag === 'pipeline'))
    drafts.push(...keepReviewsClosed(fold, ({ id }) => id === app), {
      parents: headsOf(on.state.coupling),
      body: { kind: 'coupling.set', app, coupling: null },
    });
  return drafts;
}

/**
 * The group's owner always stays. The other side's apps leave together, and if they are several, they form a new group
 * and still reach each other.
 */
function groupDrafts(fold: Fold, ended: readonly Link[]): readonly OpDraft[] {
  const parties = new Map<string, { readonly group: Group; readonly first: App }>();
  for (const link of ended) {
    if (link.tag !== 'group') continue;
    const { group, guest, host } = link;
    const first = sameUser(guest.owner, group.first.owner) ? host : guest;
    parties.set(`${group.id} ${first.owner.toLowerCase()}`, { group, first });
  }
  const taken = new Set(
    groupsOf(fold.view)
      .values()
      .map(({ name }) => name),
  );
  return [...parties.values()].flatMap(({ group, first }) => {
    const leaving = group.apps.filter(({ owner }) => sameUser(owner, first.owner));
    const name = freeName(group.name, first.id, (each) => taken.has(each), GROUP_NAME_LENGTH_MAX);
    const id = digest(`${name} ${first.owner.toLowerCase()}`);
    taken.add(name);
    return leaving.map((app): OpDraft => {
      const { services = [], isOpen = false } = app.group ?? {};
      // The group's owner may have added the app's networks, so it leaves those too.
      const next = leaving.length === 1 ? null : { id, name, services, ...(isOpen ? { isOpen } : {}) };
      return {
        parents: headsOf(mustApp(fold, app.id).state.group.writes),
        body: { kind: 'group.set', app: app.id, group: next },
      };
    });
  });
}
