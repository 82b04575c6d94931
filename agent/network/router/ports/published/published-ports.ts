/*
 * Published ports let clients outside the cluster reach a process type over TCP or UDP, through any host.
 *
 * 1. A `port.publish` op claims a range of outside ports (src/ledger/published-ports/). Each agent adds it to its route
 *    table (src/peer/routes/published-routes.ts).
 * 2. This file keeps sockets for each range (published-range.ts), as the host's addresses change. Only the primary
 *    router process has them, and a successor inherits them.
 * 3. range-traffic.ts enforces the limits. A TCP connection continues as for an internal port (../port-listeners.ts).
 * 4. A datagram belongs to a flow (flow-table.ts), which udp-port.ts keeps on one dyno. local-carrier.ts sends it to a
 *    local dyno. link-carrier.ts and far-datagrams.ts first take it to the router of a remote one.
 *
 * Where it can, the kernel forwards packets to a local dyno instead (src/network/routing/published/forwards.ts).
 */
import { Socket as UdpSocket } from 'node:dgram';
import { overlaps, rangeKey } from '../../../../../src/ledger/published-ports/port-range.ts';
import type {
  PublishedReport,
  RangeReport,
} from '../../../../../src/network/routing/published/report-types.ts';
import { parsePortKey } from '../../../../../src/network/routing/ports/port-key.ts';
import type { PublishedRoute, RouteTable } from '../../../../../src/network/routing/table.ts';
import type { PublishedName, PublishedSocket } from '../../control/succession.ts';
import type { Roster } from '../../io/roster.ts';
import type { Connection, RouterCore } from '../../router-core.ts';
import { FlowTable } from './flow-table.ts';
import { hostPlaces } from './host-places.ts';
import { PublishedRange } from './published-range.ts';
import { RangeTraffic, type SharedTraffic } from './range-traffic.ts';

/** How often to look for new addresses. Clients wait for a floating address, so that cannot be late. */
const LOOK_MS = { floating: 200, otherwise: 2_000 } as const;

export class PublishedPorts {
  readonly #shared: SharedTraffic;
  readonly #host: string;
  readonly #onReport: () => void;
  /** By `rangeKey`. */
  readonly #ranges = new Map<string, PublishedRange>();
  #reports: Readonly<Record<string, RangeReport>> = {};
  #floating: readonly string[] = [];
  /** The places of the last binding, as JSON. Empty if the ranges have changed since. */
  #bound = '';
  #retryAt = Infinity;
  #timer: NodeJS.Timeout | undefined;
  #isLooking = false;
  #isClosed = false;

  /** @param host the address of the router's HTTP port */
  constructor(core: RouterCore, connections: Roster<Connection>, host: string, onReport: () => void) {
    this.#shared = { core, connections, flows: new FlowTable(core.settings), count: 0 };
    this.#host = host;
    this.#onReport = onReport;
  }

  get report(): PublishedReport {
    return { ranges: this.#reports };
  }

  get sockets(): readonly (readonly [PublishedName, PublishedSocket])[] {
    return [...this.#ranges.values()].flatMap(({ sockets }) => sockets);
  }

  /** Serves a socket of the previous router, whose table has already arrived. */
  adopt({ key: text, address }: PublishedName, socket: PublishedSocket): void {
    const key = parsePortKey(text);
    const protocol = socket instanceof UdpSocket ? 'udp' : 'tcp';
    const first = key.tag === 'published' ? key.number : 0;
    const routes = Object.values(this.#shared.core.routes.table?.published ?? {});
    const route = routes.find((each) => overlaps(each, { protocol, first, count: 1 }));
    if (route === undefined) socket.close();
    else this.#rangeOf(route).adopt(first, address, socket);
  }

  /** Opens and closes ports to match the table. */
  follow({ published = {}, floating = [] }: Partial<RouteTable>): void {
    if (this.#isClosed) return;
    this.#floating = floating;
    for (const [key, range] of this.#ranges) {
      const { app, count } = range.traffic.route;
      if (published[key]?.count === count && published[key].app === app) continue;
      range.close();
      this.#ranges.delete(key);
      this.#bound = '';
    }
    for (const route of Object.values(published)) this.#rangeOf(route).traffic.follow(route);
    if (this.#ranges.size > 0 || Object.keys(this.#reports).length > 0) void this.#look();
  }

  /** Stops listening. TCP connections stay open. */
  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    for (const range of this.#ranges.values()) range.close();
    this.#ranges.clear();
  }

  #rangeOf(route: PublishedRoute): PublishedRange {
    const known = this.#ranges.get(rangeKey(route));
    if (known !== undefined) return known;
    const range = new PublishedRange(
      new RangeTraffic(this.#shared, route),
      this.#shared.core.settings.takenGraceMs,
    );
    this.#ranges.set(rangeKey(route), range);
    this.#bound = '';
    return range;
  }

  async #look(): Promise<void> {
    if (this.#isLooking) return;
    this.#isLooking = true;
    clearTimeout(this.#timer);
    do await this.#bind();
    while (this.#bound === '');
    this.#isLooking = false;
    if (this.#ranges.size === 0) return;
    const waitMs = this.#floating.length > 0 ? LOOK_MS.floating : LOOK_MS.otherwise;
    this.#timer = setTimeout(() => void this.#look(), waitMs).unref();
  }

  async #bind(): Promise<void> {
    const places = hostPlaces(this.#host, this.#floating);
    const text = JSON.stringify(places);
    if (text === this.#bound && performance.now() < this.#retryAt) return;
    this.#bound = text;
    const ranges = [...this.#ranges];
    await Promise.all(ranges.map(([, range]) => range.bind(places)));
    if (this.#isClosed || this.#bound === '') return;
    const reports = Object.fromEntries(ranges.map(([key, { report }]) => [key, report]));
    const codes = Object.values(reports).flatMap(({ failures }) => failures.map(({ code }) => code));
    // A new IPv6 address is unusable until the kernel has checked that it is unique.
    const retryMs = codes.includes('EADDRNOTAVAIL') ? 0 : this.#shared.core.settings.portRetryMs;
    this.#retryAt = codes.length === 0 ? Infinity : performance.now() + retryMs;
    if (JSON.stringify(reports) === JSON.stringify(this.#reports)) return;
    this.#reports = reports;
    this.#onReport();
  }
}
