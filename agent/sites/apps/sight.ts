import { runningDynos, type DynoResource } from '../../../src/api/dynos/dyno.ts';
import { concerns, watchedServers } from '../../../src/api/servers/watched-servers.ts';
import type { AppId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { SiteId } from '../../../src/ledger/sites/site-types.ts';
import { shownDynos } from '../../../src/peer/dynos/shown-dynos.ts';
import { APPS_PART, SITE_APPS_MAX, type AppsReport } from '../../../src/sites/apps/apps-part.ts';
import { localAppsOf } from '../../../src/ledger/ordered-apps/local-app.ts';
import type { AppSight } from '../../../src/sites/apps/plan-app.ts';
import { reportApp } from '../../../src/sites/apps/report-app.ts';
import { countHosts, lacksFiles } from '../../../src/sites/apps/site-hosts.ts';
import { recentCrash } from '../../../src/sites/apps/trial.ts';
import type { OrderParts } from './parts.ts';

type Parts = Pick<OrderParts, 'localPeer' | 'siteLinks' | 'addons'>;

/** The office's ids of the apps that are ordered, followed by those that were. */
export function sourcesOf({ localPeer, siteLinks }: Parts, site: SiteId): readonly AppId[] {
  const listed = siteLinks.orderOf(site, APPS_PART)?.apps.map(({ app }) => app) ?? [];
  const known = localAppsOf(localPeer.view(), { id: site }).flatMap(({ ordered }) => ordered?.source ?? []);
  return [...new Set([...listed, ...known.sort()])];
}

/** Null without a readable order, which must not be taken for an empty one. */
export function sightOf(parts: Parts, site: SiteId, source: AppId): AppSight | null {
  const { localPeer, siteLinks } = parts;
  const all = siteLinks.orderOf(site, APPS_PART);
  if (all === null) return null;
  const [view, peers] = [localPeer.view(), localPeer.peers()];
  return {
    view,
    site,
    source,
    all,
    order: all.apps.find(({ app }) => app === source) ?? null,
    hosts: countHosts(view, peers),
    whyCrashing: (app) => whyNoDatabase(parts, app) ?? whyUnsteady(parts, app),
    lacksFiles: (app, shipment) => lacksFiles(view, peers, app, shipment),
    isTrialOver: false,
  };
}

export function reportApps(parts: Parts, site: SiteId): AppsReport {
  const sights = sourcesOf(parts, site).flatMap((source) => sightOf(parts, site, source) ?? []);
  return { apps: sights.slice(0, SITE_APPS_MAX).map(reportApp) };
}

/** The formation's dynos that have the app's current release and settings. */
export function currentDynos({ localPeer }: Pick<Parts, 'localPeer'>, app: App): readonly DynoResource[] {
  const peers = localPeer.peers();
  const running = runningDynos(app, peers).filter(
    ({ index, release }) => index !== null && release === app.current,
  );
  return shownDynos(localPeer.view(), app, peers, running).filter(({ outdated }) => outdated !== true);
}

function whyNoDatabase({ localPeer, addons }: Parts, app: App): string | null {
  if (app.attachments.size === 0) return null;
  const down = watchedServers(localPeer.view(), localPeer.peers(), addons).find(
    (server) => concerns(server, app.id) && !server.status.accepts_writes,
  );
  return down === undefined ? null : `Its database is down: the server "${down.app.name}" accepts no writes`;
}

function whyUnsteady({ localPeer }: Pick<Parts, 'localPeer'>, app: App): string | null {
  const isUnplaced = localPeer.unplaced().some(({ slot }) => slot.startsWith(app.id));
  return (
    recentCrash(currentDynos({ localPeer }, app), Date.now()) ?? (isUnplaced ? 'A dyno has no host' : null)
  );
}
