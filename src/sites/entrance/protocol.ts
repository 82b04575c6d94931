/*
 * An entrance cannot dial the home, so a few hosts of the home keep spare connections to it, called lanes. Each lane carries
 * one visitor and then closes. Visitors therefore share no TCP connection, and a download cannot stall the others.
 *
 * 1. The entrance's router reads the hostname, and passes the connection to its agent (agent/network/router/sni-routing/).
 * 2. The agent offers the visitor on a spare lane. Without a prompt answer, it also asks another host.
 * 3. A home host introduces the visitor to its router, answers `taken`, and opens another lane.
 * 4. Only the first host to answer gets the visitor's bytes, so no request is sent twice.
 */
import { z } from 'zod';
import type { LinkPart, LinkService } from '../../interfaces/site-links.ts';

/** At each entrance, and at each home host. */
export const VISITORS_MAX = 1_000;
export const VISITORS_PER_CLIENT_MAX = 100;
/** For each home host. */
export const SPARE_LANES_MAX = 32;
/** Keeps a carrier's NAT from forgetting a spare lane, for about 11 MB a month. */
export const PING_MS = 52_000;
/** Either side closes a spare lane after this long without a message. */
export const LANE_SILENT_MS = 68_000;

export const passedVisitor = z.object({
  name: z.string().max(254),
  address: z.union([z.ipv4(), z.ipv6()]),
  /** The port that the visitor dialled. */
  port: z.int().min(1).max(65_535),
  isTls: z.boolean(),
});
export type PassedVisitor = z.infer<typeof passedVisitor>;

export const toHome = z.discriminatedUnion('t', [
  z.object({ t: z.literal('ping') }),
  z.object({ t: z.literal('offer'), visitor: passedVisitor, waiting: z.int().min(0) }),
]);
export type ToHome = z.infer<typeof toHome>;

export const toEntrance = z.object({ t: z.enum(['pong', 'taken']) });
export type ToEntrance = z.infer<typeof toEntrance>;

export const LANE: LinkService<{ readonly host: string }, object> = {
  name: 'lane',
  answeredBy: 'site',
  purposes: ['entrance'],
  request: z.object({ host: z.string().max(64) }),
  reply: z.object({}),
};

/** The order lists the names and wildcards to forward. */
export const ENTRANCE: LinkPart<{ readonly names: readonly string[] }, null> = {
  name: 'entrance',
  purposes: ['entrance'],
  order: z.object({ names: z.array(z.string().min(1).max(255)).max(20_000) }),
  report: z.null(),
};
