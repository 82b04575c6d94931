import type { PeerId } from '../../../ids.ts';
import type { PeerStatus } from '../../../interfaces/local-peer.ts';
import { actorOf } from '../../../ledger/access/permissions.ts';
import type { App } from '../../../ledger/apps/app-types.ts';
import { newestReleases } from '../../../ledger/releases/release-history.ts';
import type { Sealed, UserEmail } from '../../../ledger/values.ts';
import type { View } from '../../../ledger/view.ts';
import { lostWith } from '../../../ledger/volumes/lost-volume.ts';
import { sameUser } from '../../../rights.ts';
import {
  isOpen,
  PASSWORD_VAR,
  primaryDyno,
  PROVIDER_VAR,
  SERVER_TYPE,
  serverVolume,
  markedKind,
} from '../../../lib/databases/servers.ts';
import type { ServerAppState } from './setup-types.ts';
import { writerOf } from '../../../ledger/volumes/holders.ts';
import { currentSlug } from '../../../ledger/releases/current-release.ts';

export type Outlook = {
  readonly view: View;
  readonly peers: readonly PeerStatus[];
  /** The admin who asks. */
  readonly user: UserEmail;
  /** The version of this agent's scripts. */
  readonly version: string;
  readonly nameOf: (peer: PeerId) => string;
  readonly open: (key: string, value: Sealed) => string;
};

const RELEASES_SEARCHED = 1_000;

export function serverAppState(
  app: App,
  { view, peers, user, version, nameOf, open }: Outlook,
): ServerAppState {
  const [volume, slug] = [serverVolume(app), currentSlug(app)];
  const formation = app.formation.get(SERVER_TYPE) ?? null;
  const configVar = (key: string): string | null => {
    const value = app.config.get(key)?.value ?? null;
    return value === null ? null : open(key, value);
  };
  const marked = markedKind(app);
  const awaitsStack = marked?.upgradesItself === true && (app.stack ?? slug?.stack) !== slug?.stack;
  const isUndecided = marked === null && formation === null && volume?.replication === undefined;
  return {
    plainOwner: (actorOf(view, app.owner).role ?? 'admin') === 'admin' ? null : app.owner,
    whyForeign: whyForeign(view, app, user),
    isEmpty: slug === null && app.config.values().every(({ value }) => value === null),
    provider: configVar(PROVIDER_VAR),
    password: configVar(PASSWORD_VAR),
    volume: volume && {
      peer: { id: writerOf(volume), name: nameOf(writerOf(volume)) },
      isLost: lostWith(view, volume) !== null,
      mount: volume.mount,
    },
    follower: volume?.replication?.isOn === true ? 'on' : isUndecided ? 'undecided' : 'off',
    stack: app.stack ?? slug?.stack ?? null,
    hasCurrentScripts: slug?.commit === version && !awaitsStack,
    port: app.ports.get(SERVER_TYPE)?.number ?? null,
    formation,
    primary: primaryState(app, peers),
  };
}

/** Only the newest release counts as `up`, because an older one may have another password. */
export function primaryState(app: App, peers: readonly PeerStatus[]): string {
  const dyno = primaryDyno(app, peers);
  if (dyno === null) return 'not running';
  if (dyno.phase === 'crashed') return 'crashed';
  const newest = newestReleases(app).find(({ status }) => status !== 'failed');
  if (dyno.release !== newest?.id || dyno.size !== app.formation.get(dyno.type)?.size) return 'restarting';
  return isOpen(dyno) ? 'up' : 'starting';
}

/** The rule of `cli/lib/foreign-apps.ts`: an owner can give an app to an admin unasked, and keep access to it. */
function whyForeign(view: View, app: App, user: UserEmail): string | null {
  const isAdmin = (each: UserEmail): boolean => actorOf(view, each).role === 'admin';
  const listed = [app.owner, ...app.collaborators.keys()];
  const other = listed.find((each) => !isAdmin(each));
  if (other === undefined) return null;
  const isListed = listed.some((each) => sameUser(each, user));
  for (const release of newestReleases(app).take(RELEASES_SEARCHED)) {
    if (isListed && sameUser(release.user, user)) return null;
    if (release.number === 1 && other !== app.owner && isAdmin(release.user)) return null;
  }
  return other === app.owner ? `belongs to ${other}` : `was transferred, and ${other} still has access to it`;
}
