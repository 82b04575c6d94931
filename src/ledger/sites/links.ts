import { remembered } from '../../lib/collections/remembered.ts';
import { notFound } from '../../errors.ts';
import type { View } from '../view.ts';
import type { Link, SiteId, Sites } from './site-types.ts';
import { isRehearsal } from '../settings/standing.ts';

const NONE: readonly Link[] = [];
const listed = remembered((sites: Sites): readonly Link[] => [...sites.links.values()]);

/** The links of both sides, sorted by name. Returns the same array until one changes. */
export function linksOf({ sites }: Pick<View, 'sites'>): readonly Link[] {
  return sites === undefined ? NONE : listed(sites);
}

export function findLink({ sites }: Pick<View, 'sites'>, id: SiteId): Link | undefined {
  return sites?.links.get(id);
}

/** A rehearsal leaves the original's links alone. It keeps only the one over which it reads its backups. */
export function isHeldBack(view: View, id: SiteId): boolean {
  const heir = findLink(view, id)?.heir;
  return isRehearsal(view) && (heir === undefined || view.members.get(heir)?.state !== 'member');
}

/** Finds a link of either side. */
export function mustFindLink(view: Pick<View, 'sites'>, nameOrId: string): Link {
  const link = findLink(view, nameOrId) ?? linksOf(view).find(({ name }) => name === nameOrId);
  if (link === undefined) throw notFound('site', `Couldn't find the site "${nameOrId}".`, 'See `kith sites`');
  return link;
}

/** Finds a site that this cluster has added. */
export function mustFindSite(view: Pick<View, 'sites'>, nameOrId: string): Link {
  const link = mustFindLink(view, nameOrId);
  if (link.side === 'office') return link;
  throw notFound('site', `This cluster is the site "${link.name}" itself.`, 'Run the command at its office');
}

/** The dialler sends this name in its TLS handshake, so that a router can tell a link from a visitor. */
export function linkServerName(id: SiteId): string {
  return `${id}.link.kith.invalid`;
}
