import { backOffMs, NO_JITTER } from '../../back-off.ts';
import { whyNotOn, whyUnfit } from '../databases/follower-hosts.ts';
import { hasLeader } from '../databases/has-leader.ts';
import type { OneOffFact } from '../../facts.ts';
import type { AppId, PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { newestOutcome } from '../../ledger/outcomes/outcome-of.ts';
import type { View } from '../../ledger/view.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import { homeOf } from '../../ledger/volumes/home-of.ts';
import { tiedVolumes, type OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import { roomFor, tiedUsers, whyNotMirrorOn, whyNotRunOn, whyPinned } from '../live-copies/mirror-hosts.ts';
import { mirrorStatus } from '../../lib/reports/mirror-status.ts';

export const RETURN_WAIT = { firstMs: 60_000, maxMs: 24 * 3_600_000 } as const;

type Peers = readonly PeerStatus[];

export type HomeSight = {
  readonly view: View;
  readonly peers: Peers;
  /** The apps that use a database server. */
  readonly clientsOf: (server: AppId) => readonly App[];
};

/** For how long the home must be fit before the volume and those tied to it return. */
export function returnWaitMs(view: View, owned: OwnedVolume): number {
  const counts = tiedVolumes(view, owned).map(({ volume: { home } }) =>
    home?.cause === 'failed' ? (home.failures?.count ?? 0) : 0,
  );
  return backOffMs(RETURN_WAIT, Math.max(...counts), NO_JITTER);
}

/** Why a volume that is away cannot return now, apart from the wait. Completes "It stays because …". */
export function whyAway(sight: HomeSight, owned: OwnedVolume): string | null {
  return whyHomeUnfit(sight.view, sight.peers, owned) ?? whyNoCopy(sight, owned) ?? whyBusy(sight, owned);
}

/** The reasons that begin the wait anew, and that keep the copy where it is. */
export function whyHomeUnfit(view: View, peers: Peers, owned: OwnedVolume): string | null {
  const home = homeOf(view, owned.volume);
  const unable = isServer(owned.volume)
    ? whyNotOn(view, peers, owned, home)
    : (whyNotMirrorOn(view, peers, owned, home) ?? whyNotRunOn(view, peers, owned, home));
  const why = whyBound(view, owned) ?? unable;
  if (why !== null) return why;
  const { closing, disk } = peers.find(({ peer }) => peer === home)?.facts ?? {};
  if (closing !== undefined) return `the agent on ${named(view, home)} is stopping`;
  if (disk?.isStalled === true) return `${named(view, home)} has a disk that does not answer`;
  const room = roomFor(peers, owned, home);
  if (room === 'unmeasured') return 'it is still being measured';
  return room === 'enough' ? null : `${named(view, home)} lacks disk space`;
}

/** The apps that a return interrupts. */
export function interruptedApps({ view, clientsOf }: HomeSight, owned: OwnedVolume): readonly App[] {
  const apps = [...tiedVolumes(view, owned), ...tiedUsers(view, owned)].map(({ app }) => app);
  return [...new Set([...apps, ...(isServer(owned.volume) ? clientsOf(owned.app.id) : [])])];
}

/** The settings that keep the volume where it is. */
function whyBound(view: View, owned: OwnedVolume): string | null {
  const { app, volume } = owned;
  const home = homeOf(view, volume);
  const [wish, copy] = isServer(volume) ? [volume.replication, 'follower'] : [volume.mirror, 'live copy'];
  if (wish?.isOn !== true) return `it has no ${copy}`;
  const asked = wish.by === volume.roles?.failedWish ? null : wish.peer;
  if (
    asked !== null &&
    ![home, writerOf(volume)].includes(asked) &&
    view.members.get(asked)?.state === 'member'
  )
    return `a user has put its ${copy} on ${named(view, asked)}`;
  if (isServer(volume)) return whyUnfit(view, app, volume);
  for (const { app: owner, volume: other } of tiedVolumes(view, owned)) {
    const tie = `it is mounted together with "${other.name}" of "${owner.name}"`;
    if (homeOf(view, other) !== home) return `${tie}, whose home is ${named(view, homeOf(view, other))}`;
    if (other.mirror?.isOn !== true) return `${tie}, which has no live copy`;
  }
  return whyPinned(view, owned);
}

function whyNoCopy({ view, peers }: HomeSight, owned: OwnedVolume): string | null {
  const { app, volume } = owned;
  const home = homeOf(view, volume);
  if (isServer(volume)) {
    if (!hasLeader(app, volume, peers)) return 'its primary is not open';
    const isInSync = volume.roles?.follower?.peer === home && volume.roles.isInSync;
    return isInSync ? null : `${named(view, home)} has no follower in sync yet`;
  }
  const areCurrent = tiedVolumes(view, owned).every((tied) => {
    const status = mirrorStatus(peers, tied.volume);
    return status?.peer === home && status.isCurrent && !status.isDamaged && !status.isAhead;
  });
  return areCurrent ? null : `${named(view, home)} has no current copy yet`;
}

function whyBusy(sight: HomeSight, owned: OwnedVolume): string | null {
  const held = tiedVolumes(sight.view, owned).find(({ volume }) => volume.hold !== null || !volume.ready);
  if (held !== undefined) return `a ${held.volume.hold ?? 'move'} is in progress`;
  const hosts = sight.peers.flatMap(({ verdict, facts }) => (verdict === 'alive' ? (facts ?? []) : []));
  for (const app of interruptedApps(sight, owned)) {
    if (newestOutcome(app)?.outcome.state === 'pending') return `"${app.name}" is being deployed`;
    // The move of a volume waits for the jobs on it, and keeps new ones waiting. Jobs may never leave a gap otherwise.
    const isInTheWay = (oneOff: OneOffFact): boolean =>
      oneOff.app === app.id && (oneOff.isJob !== true || isServer(owned.volume));
    if (hosts.some(({ oneOffs }) => oneOffs.some(isInTheWay))) return `"${app.name}" has a one-off dyno`;
    // An app that keeps crashing here may well run at home.
    const isStarting = hosts.some(({ dynos }) =>
      dynos.some((dyno) => dyno.app === app.id && dyno.phase === 'starting' && dyno.crashes === 0),
    );
    if (isStarting) return `"${app.name}" is starting`;
  }
  return null;
}

function isServer({ replication, roles, mirror }: Volume): boolean {
  return roles !== undefined || (replication !== undefined && mirror?.isOn !== true);
}

function named({ members }: View, peer: PeerId): string {
  return `"${members.get(peer)?.name ?? peer}"`;
}
