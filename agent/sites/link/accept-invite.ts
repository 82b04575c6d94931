import { PlatformError } from '../../../src/errors.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { mustBeReal } from '../../../src/ledger/settings/standing.ts';
import { findLink, linksOf } from '../../../src/ledger/sites/links.ts';
import type { Link } from '../../../src/ledger/sites/site-types.ts';
import { parseSiteInvite } from '../../../src/sites/link/invite-token.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { renewLinkKey, SEED_SEAL } from '../lib/link-keys.ts';

/** Whether the invite may end the link over which the cluster has been getting its apps. */
export type IsReplaceable = (old: Link) => boolean;

/** Stores a site's invite in the ledger. That needs no uplink: the link's duty does the rest. */
export async function acceptInvite(
  localPeer: LocalPeer,
  token: string,
  isReplaceable: IsReplaceable = () => false,
): Promise<void> {
  const { site, office, ticket, addresses, ...terms } = parseSiteInvite(token);
  const view = localPeer.view();
  if (view.sites?.keys.some(({ key }) => key === office) === true)
    throw new PlatformError('conflict', 'Cannot join: this cluster made the invite', {
      hint: 'Run `kith join INVITE` on a box at the site',
    });
  const known = findLink(view, site) ?? view.sites?.ended.get(site);
  if (known !== undefined && (known.side !== 'site' || known.purpose !== terms.purpose))
    throw new PlatformError('bad_invite', `Cannot join: the invite contradicts the link "${known.name}"`);
  const isRepeated = known?.ticket != null && localPeer.open('cluster', SEED_SEAL, known.ticket) === ticket;
  mustBeReal(view, 'join as a site');
  await renewLinkKey(localPeer);
  const old = linksOf(view).find(
    ({ id, side, purpose }) => id !== site && side === 'site' && purpose === 'apps',
  );
  if (terms.purpose === 'apps' && old !== undefined && isReplaceable(old))
    await localPeer.command({ type: 'site.set', site: old.id, fields: { isEnded: true } }, BY_KITH);
  // The same invite must not bring back a key that the office has replaced since.
  const trust = !isRepeated && {
    pin: office,
    addresses,
    ticket: localPeer.seal('cluster', SEED_SEAL, ticket),
  };
  const fields = { terms: { ...terms, side: 'site' }, isEnded: false, ...trust } as const;
  await localPeer.command({ type: 'site.set', site, fields }, BY_KITH);
}
