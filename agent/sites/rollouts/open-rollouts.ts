import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { SiteFiles } from '../../../src/interfaces/site-files.ts';
import type { SiteLinks } from '../../../src/interfaces/site-links.ts';
import { filesOfPackages } from '../../../src/ledger/rollouts/rollouts.ts';
import { APPS_PART } from '../../../src/sites/apps/apps-part.ts';
import { wholeOrder } from '../../../src/sites/apps/order-app.ts';
import { orderedApps, orderedFiles, orderedUpgrade } from '../../../src/sites/rollouts/orders.ts';
import { judgeUpgrade } from '../../../src/sites/upgrades/judge-upgrade.ts';
import { UPGRADE_PART, type WantedUpgrade } from '../../../src/sites/upgrades/upgrade-part.ts';

type Parts = { readonly localPeer: LocalPeer; readonly siteLinks: SiteLinks; readonly siteFiles: SiteFiles };

/** Registers an office's orders for apps and upgrades, and a site's report on upgrades. */
export function openRollouts({ localPeer, siteLinks, siteFiles }: Parts): void {
  const wantedAt = (site: string): WantedUpgrade | null =>
    siteLinks.orderOf(site, UPGRADE_PART)?.wanted ?? null;
  siteLinks.orderWith(APPS_PART, ({ id }) => {
    const apps = orderedApps(localPeer.view(), id, (...sealed) => localPeer.open(...sealed), siteLinks);
    return wholeOrder(localPeer.view(), apps);
  });
  siteLinks.orderWith(UPGRADE_PART, ({ id }) => ({ wanted: orderedUpgrade(localPeer.view(), id) }));
  siteLinks.reportWith(UPGRADE_PART, ({ id }) =>
    judgeUpgrade(localPeer.view(), localPeer.peers(), wantedAt(id)),
  );
  siteFiles.namedBy(({ id, side, purpose }) => {
    if (purpose !== 'apps') return [];
    if (side === 'office') return orderedFiles(localPeer.view(), id);
    const wanted = wantedAt(id);
    return wanted === null ? [] : filesOfPackages(wanted);
  });
}
