import { OLDEST_FORMAT } from './format.ts';
import { linksOf } from './sites/links.ts';
import type { View } from './view.ts';

/** The first format with sites. */
const OLDEST_FORMAT_AT_SITES = 15;

/**
 * The oldest format that this agent works beside. Nobody goes to a site, so its hosts must be able to take turns with
 * its office's upgrade at any age. See `docs/internals/formats.md` for what that relies on.
 */
export function floorOf(view: Pick<View, 'sites'>): number {
  const isSite = linksOf(view).some(({ side, purpose }) => side === 'site' && purpose === 'apps');
  return isSite ? OLDEST_FORMAT_AT_SITES : OLDEST_FORMAT;
}
