/*
 * A network links apps of different groups, as an external network links Compose projects. The admins share one set of
 * network names, and each other user has a separate set. So a user cannot join another's network by guessing its name,
 * or create it first and wait for the other's apps.
 */
import { actorOf, mayOperate } from '../access/permissions.ts';
import type { App } from '../apps/app-types.ts';
import type { View } from '../view.ts';
import type { SharedNetwork } from './group-types.ts';
import { groupsOf } from './groups-of.ts';
import { isIsolated } from '../apps/isolation.ts';

type Members = ReadonlyMap<string, readonly App[]>;

const known = new WeakMap<View['apps'], { readonly users: View['users']; readonly members: Members }>();

/** An app counts only while the network's user may operate it. */
export function appsIn(view: View, network: SharedNetwork): readonly App[] {
  const last = known.get(view.apps);
  const members = last?.users === view.users ? last.members : collect(view);
  known.set(view.apps, { users: view.users, members });
  return members.get(keyOf(network)) ?? [];
}

export function networksOf(view: View, app: App): readonly SharedNetwork[] {
  if (isIsolated(app)) return [];
  return (app.group?.networks ?? []).filter(
    ({ user }) => user === null || mayOperate(actorOf(view, user), app),
  );
}

/** The apps of other groups that share a network with this app, oldest first. */
export function neighboursOf(view: View, app: App): readonly App[] {
  const all = new Set(networksOf(view, app).flatMap((network) => appsIn(view, network)));
  return [...all]
    .filter(({ group }) => group?.id !== app.group?.id)
    .sort((a, b) => a.createdAt - b.createdAt || (a.id < b.id ? -1 : 1));
}

function collect(view: View): Members {
  const seats = [...groupsOf(view).values()]
    .flatMap(({ apps }) => apps)
    .flatMap((app) => networksOf(view, app).map((network) => ({ app, key: keyOf(network) })));
  const byKey = Map.groupBy(seats, ({ key }) => key);
  return new Map([...byKey].map(([key, same]) => [key, same.map(({ app }) => app)]));
}

function keyOf({ name, user }: SharedNetwork): string {
  return `${name} ${user ?? ''}`;
}
