import type { PeerId } from '../../ids.ts';
import type { Command } from '../../ledger/command.ts';
import { linksOf, findLink } from '../../ledger/sites/links.ts';
import type { View } from '../../ledger/view.ts';
import { removalsIn } from '../../ledger/sites/link-keys.ts';

/**
 * Gives a restored cluster the backup sites and entrances that its new host has linked. They replace the backup's links
 * of the same names, which the other ends no longer know.
 * @param interim the empty cluster that the restore replaces
 */
export function* inheritLinks(
  restored: View,
  interim: Pick<View, 'sites'>,
  heir: PeerId,
): Generator<Command> {
  const links = linksOf(interim).filter(
    ({ side, purpose, pin }) => side === 'office' && purpose !== 'apps' && pin !== null,
  );
  if (links.length === 0) return;
  for (const { key, secret } of interim.sites?.keys ?? [])
    yield { type: 'site.key', key, secret, after: [], isSpare: true };
  for (const { id, name, purpose, side, dialler, pin, addresses } of links) {
    for (const old of linksOf(restored))
      if (old.name === name) yield { type: 'site.set', site: old.id, fields: { isEnded: true } };
    // A rehearsal may read backups, but must not draw visitors away from the original.
    const terms = { name, purpose, side, dialler, ...(purpose === 'backups' && { heir }) };
    yield {
      type: 'site.set',
      site: id,
      fields: { terms, pin, addresses },
    };
  }
}

/**
 * Keeps a restored site's replacement box linked to the office. The box's key becomes the current one, because no former
 * host has it, and another key would revoke the invite that the site's other boxes need.
 * @param restored without its former hosts
 */
export function* inheritOffice(restored: View, interim: Pick<View, 'sites'>): Generator<Command> {
  const link = linksOf(interim).find(({ side, purpose }) => side === 'site' && purpose === 'apps');
  const current = interim.sites?.keys[0];
  if (link === undefined || current === undefined || findLink(restored, link.id) === undefined) return;
  const { id: site, name, purpose, side, dialler, pin, addresses, ticket } = link;
  yield { type: 'site.key', key: current.key, secret: current.secret, after: removalsIn(restored) };
  yield {
    type: 'site.set',
    site,
    fields: { terms: { name, purpose, side, dialler }, pin, addresses, ticket },
  };
}
