import { watchedServers, type ServerApps, type WatchedServer } from '../../api/servers/watched-servers.ts';
import type { PeerFacts } from '../../facts.ts';
import type { AppId, PeerId } from '../../ids.ts';
import type { LocalPeer, PeerStatus, Twins } from '../../interfaces/local-peer.ts';
import type { RunsOf } from '../../dynos/jobs/run-types.ts';
import type { View } from '../../ledger/view.ts';
import type { ErrorRate } from '../metrics/error-rate.ts';
import type { Unplaced } from '../../dynos/placement/types.ts';
import type { AppUrls } from '../../lib/names/app-urls.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { SiteLinks } from '../../interfaces/site-links.ts';
import type { Servers, ServerScripts } from '../../interfaces/servers.ts';
import { cutOffText } from '../../lib/text/silent-host.ts';
import type { SignsOfLife } from '../../interfaces/old-hosts.ts';
import type { TagNews } from '../../api/updates/update.ts';
import type { Language } from '../../lib/support/languages.ts';

/** What every peer knows without asking the others. */
export type OwnSight = {
  readonly self: PeerId;
  readonly view: View;
  readonly statuses: readonly PeerStatus[];
  readonly unplaced: readonly Unplaced[];
  readonly twins: Twins;
  readonly servers: readonly WatchedServer[];
  readonly scripts?: Pick<ServerScripts, 'known'>;
  readonly runsOf: RunsOf;
  readonly hostDomain: string | null;
  /** The latest that this peer has collected. */
  readonly errorRates: ReadonlyMap<AppId, ErrorRate>;
  readonly siteLinks?: Pick<SiteLinks, 'contact' | 'reportOf'> | undefined;
  /** What the routers of silent hosts say. Only `kith doctor` asks them. */
  readonly looks?: ReadonlyMap<PeerId, SignsOfLife>;
  /** Wall-clock ms. */
  readonly now: number;
  /** Notifications leave it out, because it leads only to advice. */
  readonly programs?: ProgramSight;
  /** Only admins may see why a notification failed, which names its recipients. */
  readonly showsRecipients?: boolean;
  /** Without it, nothing is reported as old. */
  readonly ages?: AgeSight | undefined;
};

/** What the ledger does not say about the age of apps. */
export type AgeSight = {
  readonly languagesOf: (app: App) => readonly Language[];
  readonly newsOf: (app: App) => TagNews;
  /** The version of Kith's newest release, if an admin lets the hosts look for it. */
  readonly latestKith?: string | null;
  /** False while answers are on their way. The month's only message waits for them. */
  readonly isComplete: boolean;
};

/** Where apps are, and what their programs were told. */
export type ProgramSight = {
  readonly urlsOf: (app: App) => AppUrls;
  /** Null if it is not set, or cannot be decrypted. */
  readonly configVar: (app: App, key: string) => string | null;
};

/** The parts of an agent that `kith doctor` and notifications both read. */
export type SightSources = {
  readonly localPeer: LocalPeer;
  readonly siteLinks?: OwnSight['siteLinks'];
  readonly addons: ServerApps;
  readonly servers: Pick<Servers, 'scripts'>;
  readonly jobs: { readonly runsOf: RunsOf };
  readonly hostDomain: string | null;
};

export function ownSight(
  { localPeer, addons, servers: { scripts }, jobs: { runsOf }, hostDomain, siteLinks }: SightSources,
  errorRates: OwnSight['errorRates'],
  now: number,
): OwnSight {
  const [view, statuses] = [localPeer.view(), localPeer.peers()];
  const servers = watchedServers(view, statuses, addons);
  const [unplaced, twins] = [localPeer.unplaced(), localPeer.twins()];
  return {
    self: localPeer.self,
    view,
    statuses,
    unplaced,
    twins,
    servers,
    scripts,
    runsOf,
    hostDomain,
    siteLinks,
    errorRates,
    now,
  };
}

export function liveFacts(statuses: readonly PeerStatus[]): readonly PeerFacts[] {
  return statuses.flatMap(({ verdict, facts }) => (verdict === 'alive' ? (facts ?? []) : []));
}

/** Whether the router of a silent host says that the app still has dynos there. */
export function stillRuns(looks: OwnSight['looks'], host: PeerId, app: AppId): boolean {
  return looks?.get(host)?.apps.includes(app) === true;
}

/** Null unless this host is probably the one that is cut off. Announced restarts do not show that. */
export function whyCutOff(statuses: readonly PeerStatus[]): string | null {
  const verdicts = statuses.map(({ verdict }) => verdict);
  return verdicts.some((verdict) => verdict !== 'alive' && verdict !== 'restarting')
    ? cutOffText(verdicts)
    : null;
}
