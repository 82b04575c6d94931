import type { BodyOf } from '../../../src/api/endpoint.ts';
import type { siteEndpoints } from '../../../src/api/endpoints/kith-sites.ts';
import { officeAddresses } from '../../../src/api/sites/office-addresses.ts';
import type { InvitedSiteResource } from '../../../src/api/sites/site.ts';
import { isoTime } from '../../../src/lib/text/iso-time.ts';
import { PlatformError } from '../../../src/errors.ts';
import { mustBeReal } from '../../../src/ledger/settings/standing.ts';
import { linksOf, mustFindSite } from '../../../src/ledger/sites/links.ts';
import { ADDRESSES_MAX } from '../../../src/ledger/sites/site-bodies.ts';
import type { Link, LinkTerms, SiteId } from '../../../src/ledger/sites/site-types.ts';
import { formatSiteInvite } from '../../../src/sites/link/invite-token.ts';
import { takesSeveralBoxes } from '../../../src/sites/link/judge-greeting.ts';
import { mustHaveLinkKey, newSeed, renewLinkKey, signerOf } from '../../sites/lib/link-keys.ts';
import type { ApiRequest } from '../api.ts';
import { policyOf } from '../../../src/ledger/protection/policy.ts';
import { lastBackupAt } from '../../../src/api/sites/office-backup.ts';

/** Enough for a database that fails over by itself. */
const BOXES = 3;

type Body = BodyOf<typeof siteEndpoints.add>;

/** Adds a site, or replaces the invite of one that exists. */
export async function inviteSite(
  request: ApiRequest,
  body: Body,
): Promise<{ readonly site: SiteId } & Pick<InvitedSiteResource, 'invite'>> {
  const { localPeer } = request.api;
  mustBeReal(request.view(), 'add a site');
  // After a theft, a mistyped name must not look as if the boxes had been dropped.
  const known =
    body.replace || body.empty === true
      ? mustFindSite(request.view(), body.name)
      : linksOf(request.view()).find(({ name, side }) => name === body.name && side === 'office');
  const terms = termsOf(body, known);
  await renewLinkKey(localPeer);

  const site = known?.id ?? request.freshId('site');
  const office = mustHaveLinkKey(request.view()).key;
  const ticket = newSeed();
  const boxes = body.boxes ?? (takesSeveralBoxes(terms) ? BOXES : 1);
  const expiresAt = Date.now() + body.ttl_seconds * 1_000;
  const given = body.address ?? body.office_address;
  const fields = {
    terms,
    addresses: given === undefined ? (known?.addresses ?? []) : [given],
    invite: { key: signerOf(ticket).peer, office, expiresAt, boxes, usedBy: [] },
    ...(body.replace && { pin: null }),
    ...replacementOf(request, body, known),
  };
  // A repeated request returns a new token, so its write must not be dropped as a repetition.
  await localPeer.command({ type: 'site.set', site, fields }, { ...request.context, request: null });

  const { name, purpose, dialler } = terms;
  const all = new Set([...fields.addresses, ...officeAddresses(request.view(), localPeer.peers())]);
  const addresses = dialler === 'site' ? [...all].slice(0, ADDRESSES_MAX) : [];
  const token = formatSiteInvite({ site, name, purpose, dialler, office, ticket, addresses });
  return { site, invite: { token, boxes, expires_at: isoTime(expiresAt), addresses } };
}

function replacementOf(
  request: ApiRequest,
  { replace, empty = false }: Body,
  known: Link | undefined,
): Pick<Link, 'replacement'> {
  if (known?.purpose !== 'apps' || policyOf(request.view()).sites === undefined || !(replace || empty))
    return {};
  return { replacement: { backupAt: lastBackupAt(known, request.api.siteLinks), isEmpty: empty } };
}

function termsOf(
  { name, address, office_address: office, boxes = 1, ...body }: Body,
  known: Link | undefined,
): LinkTerms {
  const purpose = body.purpose ?? known?.purpose ?? 'apps';
  const dialler =
    address !== undefined ? 'office' : office !== undefined ? 'site' : (known?.dialler ?? 'site');
  const refusal = (why: string, hint: string): PlatformError =>
    new PlatformError('invalid_params', `Cannot add "${name}": ${why}`, { hint });
  if (address !== undefined && office !== undefined)
    throw refusal('only one cluster dials the other', 'Use either --address or --office');
  if (known !== undefined && known.purpose !== purpose)
    throw refusal(`it already is a site for ${known.purpose}`, 'Choose another name');
  if (purpose === 'entrance' && dialler === 'site')
    throw refusal('an entrance needs its public address', 'Add --address HOST');
  if (boxes > 1 && !takesSeveralBoxes({ purpose, dialler }))
    throw refusal('this kind of invite admits only one box', 'Add more hosts with `kith invite` at the site');
  return { name: known?.name ?? name, purpose, side: 'office', dialler };
}
