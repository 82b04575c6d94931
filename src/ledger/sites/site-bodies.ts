import { z } from 'zod';
import { bytes, count, matching, opId, peer, text, UUID, type BodySchemas } from '../body-fields.ts';
import { PURPOSES, SIDES, type SiteBody } from './site-types.ts';

export const ADDRESSES_MAX = 12;
export const SITE_NAME = /^[a-z0-9][a-z0-9-]{0,39}$/;
const LOGS_MAX = 2_000;

export const siteId = matching<string>(UUID);
export const isLinkAddress = (address: string): boolean =>
  /^(?:[\w.-]{1,253}|\[[\da-f:.]{2,45}\]):[1-9]\d{0,4}$/i.test(address) && URL.canParse(`https://${address}`);
export const linkAddresses = z.array(z.string().refine(isLinkAddress)).max(ADDRESSES_MAX).readonly();
export const linkTerms = z.object({
  name: matching<string>(SITE_NAME),
  purpose: z.enum(PURPOSES),
  side: z.enum(SIDES),
  dialler: z.enum(SIDES),
});
export const orderStamp = z.object({
  number: count,
  hash: text(64),
  basis: z.record(text(16), count).refine((basis) => Object.keys(basis).length <= LOGS_MAX),
});

export const SITE_BODIES: BodySchemas<SiteBody> = {
  'site.key': z.object({ key: peer, secret: bytes, generation: count, after: z.array(opId) }),
  'site.set': z.object({
    site: siteId,
    terms: linkTerms.extend({ heir: peer.exactOptional() }).exactOptional(),
    pin: peer.nullable().exactOptional(),
    addresses: linkAddresses.exactOptional(),
    invite: z
      .object({ key: peer, office: peer, expiresAt: count, boxes: count, usedBy: z.array(peer) })
      .nullable()
      .exactOptional(),
    ticket: bytes.nullable().exactOptional(),
    overrules: count.nullable().exactOptional(),
    replacement: z.object({ backupAt: count.nullable(), isEmpty: z.boolean() }).exactOptional(),
    isEnded: z.boolean().exactOptional(),
  }),
  'site.order': orderStamp.extend({ site: siteId, index: count, count, piece: bytes }),
};
