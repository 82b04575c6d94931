/*
 * A site is another cluster, linked to this one for one purpose. The cluster that added it is its office.
 * Neither is a member of the other. A link carries two things:
 *
 * - State. The office sends an order, and the site a report, each only when it changes. Both consist of parts.
 * - Requests to link services. They fail at once while there is no contact.
 *
 * Every method works on every host, whichever host holds the connection.
 */
import type { Duplex } from 'node:stream';
import type { z } from 'zod';
import type { Purpose, SiteId, SiteLink } from '../ledger/sites/site-types.ts';

export type LinkService<Request, Reply> = {
  readonly name: string;
  /** The other side, and links for other purposes, refuse the request. */
  readonly answeredBy: SiteLink['side'];
  readonly purposes: readonly Purpose[];
  /** The office refuses it while a copy of the site runs. It then sends no requests to the site either. */
  readonly refusesTwins?: true;
  readonly request: z.ZodType<Request>;
  readonly reply: z.ZodType<Reply>;
};

/** One feature's share of orders and reports, as JSON. Both clusters upgrade separately, so add only optional fields. */
export type LinkPart<Order, Report> = {
  readonly name: string;
  readonly purposes: readonly Purpose[];
  readonly order: z.ZodType<Order>;
  /** Reports are untrusted, so this limits every text and list. */
  readonly report: z.ZodType<Report>;
};

export type Contact = {
  readonly isConnected: boolean;
  /** By this cluster's clocks. Null before the first contact. */
  readonly lastAt: number | null;
  readonly bytesThisMonth: number;
  /** Why this cluster's last attempt to connect failed. */
  readonly failure?: string;
  /** That failure lasts until an admin acts. */
  readonly isRefused?: boolean;
  /** The site's admin has ended the link. */
  readonly hasLeft?: boolean;
  /** The link key of this cluster that the other one last confirmed. */
  readonly knownKey?: string;
  /** The number of the site's order, if that came from changes which the office lacks. */
  readonly aheadAt?: number;
  /** At the office: a hash of the site's cluster id. Older sites send none. */
  readonly cluster?: string;
  /** At the office: two agents with one peer key are connected as this site. */
  readonly hasTwin?: boolean;
};

export type LinkAnswer<Reply> = {
  readonly reply: Reply;
  /** Runs after the reply, for a service that goes on with bytes. The channel ends when it resolves. */
  readonly stream?: (channel: Duplex) => Promise<void>;
};

export interface SiteLinks {
  contact(site: SiteId): Contact;

  /** A PlatformError that `answer` throws reaches the caller. `link` is authenticated. */
  serve<Request, Reply>(
    service: LinkService<Request, Reply>,
    answer: (request: Request, link: SiteLink, signal: AbortSignal) => Promise<LinkAnswer<Reply>>,
  ): void;
  ask<Request, Reply>(
    site: SiteId,
    service: LinkService<Request, Reply>,
    request: Request,
    signal: AbortSignal,
  ): Promise<Reply>;
  /** The channel has backpressure, and each direction ends separately. `signal` destroys it. */
  open<Request, Reply>(
    site: SiteId,
    service: LinkService<Request, Reply>,
    request: Request,
    signal: AbortSignal,
  ): Promise<{ readonly reply: Reply; readonly channel: Duplex }>;
  /** Like `open`, but this host dials a new connection for the channel. Only for the side that dials. */
  openDirect: SiteLinks['open'];
  /** Takes a connection that asks for a `linkServerName`, with its TLS handshake unread. */
  accept(socket: Duplex, address: string): void;

  /** At the office. `make` must depend only on the view, so that all hosts give the same order. */
  orderWith<Order>(part: LinkPart<Order, unknown>, make: (link: SiteLink) => Order): void;
  /** At the office: the site's latest valid report, also while it is away. */
  reportOf<Report>(site: SiteId, part: LinkPart<unknown, Report>): Report | null;

  /** At a site. `make` is called every few seconds. Leave out what changes all the time, because each change is sent. */
  reportWith<Report>(
    part: LinkPart<unknown, Report>,
    make: (link: SiteLink) => Report | Promise<Report>,
  ): void;
  /** At a site: the newest order. It is sealed in the site's ledger, so it needs no uplink. */
  orderOf<Order>(site: SiteId, part: LinkPart<Order, unknown>): Order | null;

  /** Calls `handler` when a link's order, report or connection changes. */
  onChange(handler: () => void): Disposable;
}
