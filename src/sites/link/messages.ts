import { z } from 'zod';
import type { LinkService } from '../../interfaces/site-links.ts';
import { count, peer, text } from '../../ledger/body-fields.ts';
import { linkAddresses, orderStamp, siteId } from '../../ledger/sites/site-bodies.ts';
import { PURPOSES, type Purpose, type Side } from '../../ledger/sites/site-types.ts';

/** The link's version, which is separate from the ledger's format. Both ends speak the lower of theirs. */
export const LINK_VERSION = 1;
/** Compressed, in base64. */
export const PACKED_ORDER_MAX = 900_000;
export const PACKED_REPORT_MAX = 32_000;

export const SPEAKERS_MAX = 100;

export const proofShape = z.object({ key: peer, signature: text(100) });
export type Proof = z.infer<typeof proofShape>;

/** Short hashes of a site's ids, by which the office notices copied cards. */
const speakerShape = z.object({ cluster: text(16), peer: text(16), run: text(16) });
export type Speaker = z.infer<typeof speakerShape>;

export const greetingShape = z.object({
  version: count.min(1),
  site: siteId,
  /** The receiver's key, as far as the sender knows. */
  pin: peer.nullable(),
  proof: proofShape,
  ticket: proofShape.nullable(),
  /** The sender has no apps and no other hosts, so it could join another cluster. */
  isEmpty: z.boolean(),
  /** The connection carries one request, and nothing else. */
  isDirect: z.boolean(),
  speaker: speakerShape.optional(),
});
export type Greeting = z.infer<typeof greetingShape>;

/** `welcome`, `join` with an invite to the site's cluster, or a `Refusal`. */
export const verdictShape = z.object({ tag: text(40), token: text(6_000).exactOptional() });
export type Verdict = z.infer<typeof verdictShape>;

function service<Request, Reply>(
  name: string,
  answeredBy: Side,
  request: z.ZodType<Request>,
  reply: z.ZodType<Reply>,
  purposes: readonly Purpose[] = PURPOSES,
): LinkService<Request, Reply> {
  return { name: `link.${name}`, answeredBy, purposes, request, reply };
}

const held = orderStamp.nullable();

/** The reply is the order that the site holds afterwards. */
export const ORDER = service(
  'order',
  'site',
  z.object({ follows: count, stamp: orderStamp, packed: text(PACKED_ORDER_MAX) }),
  held,
);
export const HELD = service('held', 'office', held, z.null());
export const REPORT = service('report', 'office', text(PACKED_REPORT_MAX), z.null());
export const ADDRESSES = service('addresses', 'site', linkAddresses, z.null());
/** Asks for an invite to the site's cluster. That gives full access, so no other purpose allows it. */
export const INTRODUCE = service('introduce', 'site', peer, text(6_000), ['apps']);
/** The agents that run at the site, as far as they answer the one that holds the connection. */
export const SPEAKERS = service('speakers', 'site', z.null(), z.array(speakerShape).max(SPEAKERS_MAX), [
  'apps',
]);
/** By the side that is told. */
export const END = {
  office: service('end', 'office', z.null(), z.null()),
  site: service('end', 'site', z.null(), z.null()),
};
