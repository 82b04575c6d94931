import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { isoTime } from '../../../src/lib/text/iso-time.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type {
  Contact,
  LinkAnswer,
  LinkPart,
  LinkService,
  SiteLinks,
} from '../../../src/interfaces/site-links.ts';
import { findLink, mustFindLink } from '../../../src/ledger/sites/links.ts';
import type { SiteId, SiteLink } from '../../../src/ledger/sites/site-types.ts';
import { ORDER_BYTES_MAX, REPORT_BYTES_MAX, unpack, type Parts } from './packing.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import { unlessAborted } from '../../lib/waiting/unless-aborted.ts';

export type Opened<Reply> = { readonly reply: Reply; readonly channel: Duplex };
type AnyPart = LinkPart<unknown, unknown>;
export type Maker = { readonly part: AnyPart; readonly make: (link: SiteLink) => unknown };
type Answer<Request, Reply> = (
  request: Request,
  link: SiteLink,
  signal: AbortSignal,
) => Promise<LinkAnswer<Reply>>;
export type Served = {
  readonly service: LinkService<unknown, unknown>;
  readonly answer: Answer<never, unknown>;
};

/** The part that exists only once the cluster has a link. */
export type Carrier = {
  contact(site: SiteId): Contact;
  report(site: SiteId): { readonly packed: string } | null;
  /** Null without contact. */
  open<Request, Reply>(
    site: SiteId,
    service: LinkService<Request, Reply>,
    request: Request,
    signal: AbortSignal,
    isDirect: boolean,
  ): Promise<Opened<Reply> | null>;
  keepConnected(site: SiteId, signal: AbortSignal): Promise<void>;
  accept(socket: Duplex, address: string): void;
  take(socket: TLSSocket, address: string): void;
};

export const ORDER_SEAL = 'site order';
const NO_CONTACT: Contact = { isConnected: false, lastAt: null, bytesThisMonth: 0 };

/** Collects what features register, and reads orders and reports for them. */
export class AgentSiteLinks implements SiteLinks {
  #carrier: Carrier | null = null;
  readonly #started = Promise.withResolvers<Carrier>();
  readonly services = new Map<string, Served>();
  readonly orderMakers: Maker[] = [];
  readonly reportMakers: Maker[] = [];
  readonly handlers = new Set<() => void>();
  readonly #localPeer: Pick<LocalPeer, 'view' | 'open'>;
  /** The parts of each stored order or report keep their identity. */
  readonly #parsed = new WeakMap<object, Map<AnyPart, unknown>>();

  constructor(localPeer: Pick<LocalPeer, 'view' | 'open'>) {
    this.#localPeer = localPeer;
  }

  use(carrier: Carrier): void {
    this.#carrier = carrier;
    this.#started.resolve(carrier);
  }

  async work({ key }: Duty, signal: AbortSignal): Promise<void> {
    const carrier = await unlessAborted(this.#started.promise, signal);
    await carrier.keepConnected(key.slice('link/'.length), signal);
  }

  accept(socket: Duplex, address: string): void {
    if (this.#carrier === null) socket.destroy();
    else this.#carrier.accept(socket, address);
  }

  /** Like `accept`, after the TLS handshake. */
  take(socket: TLSSocket): void {
    if (this.#carrier === null) socket.destroy();
    else this.#carrier.take(socket, socket.remoteAddress ?? '');
  }

  contact(site: SiteId): Contact {
    return this.#carrier?.contact(site) ?? NO_CONTACT;
  }

  serve<Request, Reply>(service: LinkService<Request, Reply>, answer: Answer<Request, Reply>): void {
    this.services.set(`${service.answeredBy} ${service.name}`, { service, answer });
  }

  async ask<Request, Reply>(
    site: SiteId,
    service: LinkService<Request, Reply>,
    request: Request,
    signal: AbortSignal,
  ): Promise<Reply> {
    const { reply, channel } = await this.open(site, service, request, signal);
    channel.destroy();
    return reply;
  }

  async open<Request, Reply>(
    site: SiteId,
    service: LinkService<Request, Reply>,
    request: Request,
    signal: AbortSignal,
    isDirect: boolean = false,
  ): Promise<Opened<Reply>> {
    const { name, side } = mustFindLink(this.#localPeer.view(), site);
    const opened = await this.#carrier?.open(site, service, request, signal, isDirect);
    if (opened != null) return opened;
    const { lastAt } = this.contact(site);
    const who = side === 'office' ? `The site "${name}"` : 'The office';
    const state =
      lastAt === null ? 'has not connected yet' : `is away. The last contact was at ${isoTime(lastAt)}`;
    throw new PlatformError('unavailable', `${who} ${state}`, { hint: 'See `kith sites`' });
  }

  readonly openDirect: SiteLinks['open'] = (site, service, request, signal) =>
    this.open(site, service, request, signal, true);

  orderWith<Order>(part: LinkPart<Order, unknown>, make: (link: SiteLink) => Order): void {
    this.orderMakers.push({ part, make });
  }

  reportWith<Report>(
    part: LinkPart<unknown, Report>,
    make: (link: SiteLink) => Report | Promise<Report>,
  ): void {
    this.reportMakers.push({ part, make });
  }

  reportOf<Report>(site: SiteId, part: LinkPart<unknown, Report>): Report | null {
    const report = this.#carrier?.report(site) ?? null;
    if (report === null) return null;
    const read = (): Parts => unpack(report.packed, REPORT_BYTES_MAX);
    return this.#part(site, report, part, () => part.report.safeParse(read()[part.name]).data ?? null);
  }

  orderOf<Order>(site: SiteId, part: LinkPart<Order, unknown>): Order | null {
    const order = findLink(this.#localPeer.view(), site)?.order ?? null;
    if (order === null) return null;
    return this.#part(site, order, part, () => {
      const packed = order.pieces.map((piece) => this.#localPeer.open('cluster', ORDER_SEAL, piece)).join('');
      return part.order.safeParse(unpack(packed, ORDER_BYTES_MAX)[part.name]).data ?? null;
    });
  }

  onChange(handler: () => void): Disposable {
    this.handlers.add(handler);
    return { [Symbol.dispose]: () => void this.handlers.delete(handler) };
  }

  #part<Value>(site: SiteId, whole: object, part: AnyPart, parse: () => Value): Value | null {
    const link = findLink(this.#localPeer.view(), site);
    if (link === undefined || !part.purposes.includes(link.purpose)) return null;
    const known = this.#parsed.get(whole) ?? new Map<AnyPart, unknown>();
    if (!known.has(part)) this.#parsed.set(whole, known.set(part, parse()));
    return known.get(part) as Value;
  }
}
