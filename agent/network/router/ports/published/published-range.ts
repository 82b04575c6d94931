import { numbersOf } from '../../../../../src/ledger/published-ports/port-range.ts';
import type { BindFailure, RangeReport } from '../../../../../src/network/routing/published/report-types.ts';
import { writePortKey } from '../../../../../src/network/routing/ports/port-key.ts';
import type { PublishedName, PublishedSocket } from '../../control/succession.ts';
import { Binding } from './binding.ts';
import type { RangeTraffic } from './range-traffic.ts';

/** Where published ports listen. */
export type Places = {
  /** The address that stands for all of the host's. Null if the router is limited to one. */
  readonly wildcard: string | null;
  readonly addresses: readonly string[];
  /** Floating addresses. A socket outlasts the loss of its address, and works as soon as that returns. */
  readonly kept: readonly string[];
};

/**
 * The sockets of one published range. TCP uses the wildcard address. If another program has the port on some address,
 * such as 127.0.0.53, it uses each of the others. UDP always does, because Node cannot tell which address a datagram to
 * the wildcard was sent to.
 */
export class PublishedRange {
  readonly traffic: RangeTraffic;
  /** By port and address. */
  readonly #bindings = new Map<number, Map<string, Binding>>();
  /** When another program last had an address and port, in monotonic ms. */
  readonly #takenAt = new Map<string, number>();
  readonly #takenGraceMs: number;
  #isClosed = false;

  constructor(traffic: RangeTraffic, takenGraceMs: number) {
    this.#takenGraceMs = takenGraceMs;
    this.traffic = traffic;
    for (const number of numbersOf(traffic.route)) this.#bindings.set(number, new Map());
  }

  get report(): RangeReport {
    const { protocol, first, count } = this.traffic.route;
    const all = [...this.#bindings].flatMap(([number, bindings]) =>
      [...bindings].map(([address, binding]) => {
        const { isOpen, failure } = binding;
        const port = isOpen ? binding.port : number;
        return { number, address, port, failure, isOpen: isOpen && port === number };
      }),
    );
    const open = [...Map.groupBy(all, ({ address }) => address)]
      .filter(([, group]) => group.filter(({ isOpen }) => isOpen).length === count)
      .map(([address]) => address);
    const failures = Map.groupBy(all, ({ address, failure }) => `${address} ${failure}`)
      .values()
      .flatMap((group): BindFailure[] => {
        const { address = '', failure: code = null } = group[0] ?? {};
        return code === null ? [] : [{ address, code, numbers: group.map(({ number }) => number) }];
      });
    const detours = all.flatMap(({ address, number, port }) =>
      port === number ? [] : [{ address, number, port }],
    );
    return { protocol, first, count, open, failures: [...failures], detours };
  }

  get sockets(): readonly (readonly [PublishedName, PublishedSocket])[] {
    const { protocol } = this.traffic.route;
    return [...this.#bindings].flatMap(([number, bindings]) => {
      const key = writePortKey({ tag: 'published', protocol, number });
      return [...bindings].flatMap(([address, { isOpen, socket }]) =>
        isOpen ? [[{ key, address }, socket] as const] : [],
      );
    });
  }

  adopt(number: number, address: string, socket: PublishedSocket): void {
    this.#bindings.get(number)?.set(address, new Binding(this.traffic, number, address, socket));
  }

  /** Opens what is missing or has failed, and closes the sockets of lost addresses. Calls must not overlap. */
  async bind({ wildcard, addresses, kept }: Places): Promise<void> {
    const ports = [...this.#bindings].map(async ([number, bindings]) => {
      const tryAt = async (address: string, port = number): Promise<void> => {
        if (this.#isClosed || bindings.get(address)?.isOpen === true) return;
        const binding = new Binding(this.traffic, number, address, port);
        bindings.set(address, binding);
        await binding.settled;
        if (port !== 0 && this.#isStillTaken(`${address} ${port}`, binding)) binding.close('EADDRINUSE');
        const isOwn = this.traffic.route.addresses.includes(address);
        if (isOwn && port !== 0 && binding.failure === 'EADDRINUSE') await tryAt(address, 0);
      };
      // The wildcard cannot be bound beside this router's own sockets on single addresses.
      if (wildcard !== null && this.traffic.route.protocol === 'tcp') {
        if (!bindings.values().some(({ isOpen }) => isOpen)) await tryAt(wildcard);
        if (bindings.get(wildcard)?.isOpen !== true) bindings.delete(wildcard);
      }
      const isWhole = wildcard !== null && bindings.has(wildcard);
      const wanted = isWhole ? [wildcard] : addresses;
      for (const [address, binding] of bindings) {
        if (wanted.includes(address) || (binding.isOpen && kept.includes(address))) continue;
        binding.close();
        bindings.delete(address);
      }
      await Promise.all(wanted.map((address) => tryAt(address)));
    });
    await Promise.all(ports);
  }

  close(): void {
    this.#isClosed = true;
    for (const bindings of this.#bindings.values()) for (const binding of bindings.values()) binding.close();
  }

  /** A port stays with another program for a while after it is free. Otherwise a restart of sshd could lock the admin out. */
  #isStillTaken(place: string, { failure }: Binding): boolean {
    const now = performance.now();
    if (failure === 'EADDRINUSE') this.#takenAt.set(place, now);
    return now - (this.#takenAt.get(place) ?? -Infinity) < this.#takenGraceMs;
  }
}
