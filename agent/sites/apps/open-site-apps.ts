import type { SiteFiles } from '../../../src/interfaces/site-files.ts';
import type { SiteLinks } from '../../../src/interfaces/site-links.ts';
import { APPS_PART } from '../../../src/sites/apps/apps-part.ts';
import type { OrderParts } from './parts.ts';

type Parts = Pick<OrderParts, 'localPeer' | 'addons'> & {
  readonly siteLinks: SiteLinks;
  readonly siteFiles: SiteFiles;
};

/** Lets this host report on a site's apps, and keep the files that their orders name. */
export function openSiteApps(parts: Parts): void {
  const { siteLinks, siteFiles } = parts;
  siteLinks.reportWith(APPS_PART, async ({ id }) => (await import('./sight.ts')).reportApps(parts, id));
  siteFiles.namedBy(({ id, side }) => {
    const order = side === 'site' ? siteLinks.orderOf(id, APPS_PART) : null;
    return order?.apps.flatMap(({ slug }) => slug.files) ?? [];
  });
}
