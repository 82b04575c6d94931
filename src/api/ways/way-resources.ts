import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { Actor } from '../../ledger/access/permissions.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { View } from '../../ledger/view.ts';
import { describeBypass, describeWay, type NameOf } from './describe-way.ts';
import { isSurprising, networkWays } from './network-ways.ts';
import { ROOT_CAUSES, rootApps } from '../../ledger/ways/root-apps.ts';
import { waysIn } from './ways-in.ts';
import { mayView, visibleApps, type Caller } from '../access.ts';

/** A way into an app beside the router's checks, or from the app to its host. */
export type WayInResource = {
  /** Such as `published_port`, `volume` or `host`. Later versions may add kinds. */
  readonly kind: string;
  readonly text: string;
  /** The strongest of the app's rules that does not apply on this way. */
  readonly skips: 'login' | 'allow' | null;
  readonly equals_root: boolean;
};

export function wayResources(
  view: View,
  app: App,
  reader: Actor,
  peers: readonly PeerStatus[],
): readonly WayInResource[] {
  return waysIn(view, app, peers).map((way) => ({
    kind: way.tag,
    text: describeWay(app, way, namesFor(reader)),
    skips: 'skips' in way ? way.skips : null,
    equals_root: way.tag === 'host' ? way.equalsRoot : 'writer' in way && rootApps(view).has(app.id),
  }));
}

/** What is easy to miss about an app's ways in. */
export function wayNotes(
  view: View,
  app: App,
  reader: Actor,
  peers: readonly PeerStatus[],
): readonly string[] {
  const nameOf = namesFor(reader);
  const bypasses = networkWays(view, app, peers).filter(isSurprising);
  return [...bypasses.map((way) => describeBypass(app, way, nameOf)), ...rootNotes(view, app, nameOf)];
}

/** The notes that a change has added, also those of other apps. */
export function newWayWarnings(
  before: View,
  after: View,
  caller: Caller,
): { readonly warnings?: readonly string[] } {
  const notesIn = (view: View): readonly string[] =>
    visibleApps(view, caller)
      .filter(({ id, routing }) => routing.size > 0 || rootApps(view).has(id))
      .flatMap((app) => wayNotes(view, app, caller, []));
  const known = new Set(notesIn(before));
  const warnings = notesIn(after).filter((note) => !known.has(note));
  return warnings.length === 0 ? {} : { warnings };
}

/** Clients warn of privileges by themselves. */
function rootNotes(view: View, app: App, nameOf: NameOf): readonly string[] {
  const cause = rootApps(view).get(app.id);
  if (cause === undefined || cause.tag === 'privilege') return [];
  const found =
    cause.tag === 'files'
      ? `writes to the files of ${nameOf(cause.reader)}, which equals root on its host`
      : ROOT_CAUSES.device;
  return [`"${app.name}" ${found}. Only admins can change "${app.name}"`];
}

export function namesFor(reader: Actor): NameOf {
  return (app) => (mayView(reader, app) ? `"${app.name}"` : 'another app');
}
