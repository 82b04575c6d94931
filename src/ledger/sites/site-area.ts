import type { Area } from '../area.ts';
import { addKey, admitBox, repin, setLink, storeOrder } from './decide-site.ts';
import { applyFields, applyKey, applyPiece } from './fold-sites.ts';
import { SITE_BODIES } from './site-bodies.ts';
import type { SiteBody, SiteCommand, SiteId } from './site-types.ts';
import type { Duty } from '../duty.ts';
import type { View } from '../view.ts';
import { needsLinkKey } from './link-keys.ts';
import { isHeldBack, linksOf } from './links.ts';

const atSite = ({ site }: { readonly site: SiteId }): string => site;

export const siteArea: Area<SiteBody, SiteCommand> = {
  bodies: SITE_BODIES,
  folds: {
    'site.key': ({ sites }, op, { kind: _kind, ...key }) => ({ sites: applyKey(sites, op, key) }),
    'site.set': ({ sites }, op, { kind: _kind, site, ...fields }) => ({
      sites: applyFields(sites, op, site, fields),
    }),
    'site.order': ({ sites }, op, { kind: _kind, site, ...piece }) => ({
      sites: applyPiece(sites, op, site, piece),
    }),
  },
  commands: {
    'site.key': { home: () => 'site/key', decide: addKey },
    'site.set': {
      home: ({ site, fields }, { sites }) =>
        sites?.links.has(site) === true ? site : `site/${fields.terms?.name}`,
      decide: setLink,
    },
    'site.admit': { home: atSite, decide: admitBox },
    'site.repin': { home: atSite, decide: repin },
    'site.order': { home: atSite, decide: storeOrder },
  },
  duties: linkDuties,
};

function linkDuties(view: View): readonly Duty[] {
  const links = linksOf(view);
  const duty = { needsDisk: true } as const;
  const dialled = links
    .filter(({ id, side, dialler }) => side === dialler && !isHeldBack(view, id))
    .map(({ id }): Duty => ({ ...duty, kind: 'link', key: `link/${id}` }));
  if (links.length === 0 || !needsLinkKey(view)) return dialled;
  return [...dialled, { ...duty, kind: 'linkKey', key: `link-key/${view.sites?.keys.length}` }];
}
