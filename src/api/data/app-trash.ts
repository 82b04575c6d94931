import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { VolumeId } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { isAwaitedVolume } from '../../ledger/apps/trash/awaited-data.ts';
import type { EntryRef } from '../../ledger/apps/trash/trash-types.ts';
import { trashedApps, type TrashEntry } from '../../ledger/apps/trash/trashed-apps.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';
import type { View } from '../../ledger/view.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import { hostWays } from '../../ledger/ways/host-ways.ts';
import { isAtLeast, sameUser } from '../../rights.ts';
import { isAllowed, mayView, type Caller } from '../access.ts';
import { appRef, liveApps, type AppRef } from '../app.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { awaitedDatabases } from './awaited-databases.ts';
import { lostWith } from '../../ledger/volumes/lost-volume.ts';
import { hasDumpBackups } from '../../lib/databases/engines.ts';

/** A destroyed app, or the services of a project that were destroyed together. */
export type TrashedAppResource = {
  readonly id: string;
  readonly name: string;
  readonly kind: 'app' | 'project';
  readonly apps: readonly AppRef[];
  readonly destroyed_at: string;
  readonly destroyed_by: string | null;
  readonly kept_until: string;
  readonly may_restore: boolean;
  /** If so, it can return only under another name. */
  readonly is_name_taken: boolean;
};

export type AppRestoreResource = {
  readonly id: string;
  readonly apps: readonly AppRef[];
  /** The data that is not back yet. An app starts once it has all of its own. */
  readonly waits_for: readonly string[];
  /** What did not return as it was. */
  readonly warnings: readonly string[];
  /** No running host has the code of one of the apps. */
  readonly lacks_code: boolean;
  /** A volume or database cannot return by itself. `warnings` says what to do. */
  readonly lacks_data: boolean;
};

/** Apps that came back together. `name` is the one that they had in the trash, and `at` is in wall ms. */
export type Restored = EntryRef & { readonly apps: readonly App[]; readonly at: number };

export function visibleTrash(view: View, caller: Caller, now: number): readonly TrashEntry[] {
  return trashedApps(view, now).filter(({ apps }) => apps.every((app) => mayView(caller, app)));
}

/** Newest first. */
export function visibleRestores(view: View, caller: Caller): readonly Restored[] {
  const found = new Map<string, Restored>();
  for (const app of liveApps(view)) {
    if (app.fate?.tag !== 'restored' || !mayView(caller, app)) continue;
    const { entry, at } = app.fate;
    found.set(entry.id, { ...entry, at, apps: [...(found.get(entry.id)?.apps ?? []), app] });
  }
  return [...found.values()].sort((a, b) => b.at - a.at);
}

/** The first entry with this name, id or short id, or with such an app. */
export function findEntry<Entry extends Restored | TrashEntry>(
  entries: readonly Entry[],
  asked: string,
): Entry | undefined {
  const matches = ({ id, name }: EntryRef): boolean => [id, id.slice(0, 8), name].includes(asked);
  return entries.find((entry) => matches(entry) || entry.apps.some(matches));
}

/**
 * A restore takes the right to destroy the apps, and the right to create apps unless it undoes the caller's own step.
 * Nobody can revoke an admin's grants to a destroyed app, so only an admin brings those back.
 */
export function whyNotRestorable(view: View, caller: Caller, { apps, user }: TrashEntry): string | null {
  const foreign = apps.find((app) => !isAllowed(view, caller, 'manage', app));
  if (foreign !== undefined) return `you may not manage "${foreign.name}"`;
  if (!isAtLeast(caller.role, 'member') && !sameUser(user ?? '', caller.user))
    return 'another user destroyed it, and your role cannot create apps';
  if (caller.role === 'admin') return null;
  const shipped = apps.find(({ id }) => view.rollouts?.get(id)?.plan?.isOn === true);
  if (shipped !== undefined) return `"${shipped.name}" would start again at other sites`;
  const granted = apps.find((app) => hostWays(app).length > 0 || app.published.size > 0);
  return granted === undefined ? null : `"${granted.name}" has published ports or access to its host`;
}

export function trashedAppResource(view: View, caller: Caller, entry: TrashEntry): TrashedAppResource {
  return {
    id: entry.id,
    name: entry.name,
    kind: entry.isProject ? 'project' : 'app',
    apps: entry.apps.map(appRef),
    destroyed_at: isoTime(entry.destroyedAt),
    destroyed_by: entry.user,
    kept_until: isoTime(entry.keptUntil),
    may_restore: whyNotRestorable(view, caller, entry) === null,
    is_name_taken: entry.apps.some(({ name }) => view.names.has(name)),
  };
}

/** @param missing volumes whose hosts lack their files */
export function appRestoreResource(
  view: View,
  peers: readonly PeerStatus[],
  { id, apps }: Restored,
  missing: readonly VolumeId[] = [],
): AppRestoreResource {
  const lacks = new Set(apps.flatMap((app) => [...lostData(view, peers, app, missing)]));
  return {
    id,
    apps: apps.map(appRef),
    waits_for: [...new Set(apps.flatMap((app) => [...awaitedBy(view, peers, app)]))],
    warnings: [...apps.flatMap((app) => [...warningsOf(peers, app)]), ...lacks],
    lacks_data: lacks.size > 0,
    lacks_code: apps.some((app) => lacksCode(peers, app)),
  };
}

function* awaitedBy(view: View, peers: readonly PeerStatus[], app: App): Generator<string> {
  for (const volume of app.volumes.values()) {
    if (!isAwaitedVolume(app, volume) || lostWith(view, volume) !== null) continue;
    const isUp = peers.some(({ peer, verdict }) => peer === writerOf(volume) && verdict === 'alive');
    yield `the volume "${volume.name}" on ${isUp ? '' : 'the unreachable host '}"${view.members.get(writerOf(volume))?.name}"`;
  }
  for (const { name, obstacle, isLost } of awaitedDatabases(view, peers, app))
    if (!isLost) yield `the database "${name}"${obstacle === null ? '' : ` (${obstacle.why})`}`;
}

function* lostData(
  view: View,
  peers: readonly PeerStatus[],
  app: App,
  missing: readonly VolumeId[],
): Generator<string> {
  for (const volume of app.volumes.values()) {
    const host = lostWith(view, volume);
    if (host !== null)
      yield `The volume "${volume.name}" was on the removed host "${host}". Run \`kith volumes:recover ${volume.name} -a ${app.name}\``;
    else if (missing.includes(volume.id))
      yield `The files of the volume "${volume.name}" are no longer on its host. Restore one of its backups: see \`kith backups -a ${app.name}\``;
  }
  for (const { name, obstacle, isLost } of awaitedDatabases(view, peers, app))
    if (isLost && obstacle !== null)
      yield `The database "${name}" is empty, because ${obstacle.why}. ${obstacle.hint}`;
}

function* warningsOf(peers: readonly PeerStatus[], app: App): Generator<string> {
  if (app.fate?.tag === 'restored') yield* app.fate.losses;
  if (lacksCode(peers, app))
    yield `No running host has the code of "${app.name}". A host may be off, or an older version of Kith has deleted it. Start that host, or deploy the app again`;
  for (const { isHeir, state, name, from, service } of app.addons.values()) {
    if (isHeir !== true || state !== 'provisioned') continue;
    const dump = from && app.addons.get(from)?.dump;
    if (dump?.stored === null && dump.isLost === undefined && !hasDumpBackups(service))
      yield `The database "${name}" is empty, because the trash had no data of it`;
    yield `The database "${name}" has a new URL. The app's config vars have it, but any copy elsewhere is out of date`;
  }
}

function lacksCode(peers: readonly PeerStatus[], app: App): boolean {
  const slug = currentSlug(app);
  return (
    slug !== null &&
    !peers.some(({ verdict, facts }) => verdict === 'alive' && facts?.blobs.includes(slug.id))
  );
}
