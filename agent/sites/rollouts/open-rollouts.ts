import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { SiteFiles } from '../../../src/interfaces/site-files.ts';
import type { SiteLinks } from '../../../src/interfaces/site-links.ts';
import { filesOfPackages } from '../../../src/ledger/rollouts/rollouts.ts';
import { APPS_PART } from '../../../src/sites/apps/apps-part.ts';
import { wholeOrder } from '../../../src/sites/apps/order-app.ts';
import { orderedApps, orderedFiles, orderedUpgrade } from '../../../src/sites/rollouts/orders.ts';
import { judgeUpgrade } from '../../../src/sites/upgrades/judge-upgrade.ts';
import { UPGRADE_PART, type WantedUpgrade } from '../../../src/sites/upgrades/upgrade-part.ts';
import { orderedStacks } from '../../../src/sites/stacks/office-stacks.ts';
import { dueStacks, reportStacks } from '../../../src/sites/stacks/site-stacks.ts';
import { STACK_PART } from '../../../src/sites/stacks/stack-part.ts';

type Parts = { readonly localPeer: LocalPeer; readonly siteLinks: SiteLinks; readonly siteFiles: SiteFiles };

/** Registers an office's orders for apps, upgrades and stacks, and a site's reports on the last two. */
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
  siteLinks.orderWith(STACK_PART, ({ id }) => orderedStacks(localPeer.view(), id));
  siteLinks.reportWith(STACK_PART, ({ id }) =>
    reportStacks(localPeer.view(), siteLinks.orderOf(id, STACK_PART), Date.now()),
  );
  siteFiles.namedBy(({ id, side, purpose }) => {
    if (purpose !== 'apps') return [];
    if (side === 'office') return orderedFiles(localPeer.view(), id);
    const wanted = wantedAt(id);
    const stacks = dueStacks(localPeer.view(), siteLinks.orderOf(id, STACK_PART), Date.now()).map(
      ({ file }) => file,
    );
    return stacks.concat(wanted === null ? [] : filesOfPackages(wanted));
  });
}
