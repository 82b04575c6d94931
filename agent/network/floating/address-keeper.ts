import type { Logger } from 'pino';
import { backOffMs, type BackOff } from '../../../src/back-off.ts';
import type { Obstacle } from '../../../src/network/floating/obstacles.ts';
import type { SeatEffect, SeatEvent } from '../../../src/network/floating/seat.ts';
import type { AddressHolder, FormerHolders } from '../../../src/interfaces/address-holder.ts';
import type { Place } from '../../../src/place.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import type { AddressChecker } from './check-address.ts';
import { gatewayMac } from './gateway-mac.ts';

const SURVEY_EVERY_MS = 60_000;
/** A host that cannot hold an address looks again sooner, since its cable or router may be back. */
const BLOCKED: BackOff = { firstMs: 1_000, maxMs: 30_000 };
const RELEASE_AGAIN_MS = 2_000;

type Parts = {
  readonly addressHolder: AddressHolder;
  readonly checker: Pick<AddressChecker, 'survey' | 'check'>;
  readonly report: (address: string, event: SeatEvent) => void;
  readonly standbysOf: (address: string) => readonly Place[];
  readonly tasks: Tasks;
  readonly log: Logger;
  readonly closing: AbortSignal;
};

/** `timer` is null during a survey. */
type Watch = { timer: NodeJS.Timeout | null; obstacle: Obstacle | null; blocked: number };

/** Performs the decisions of `src/network/floating/seat.ts` on this host, and reports what the host finds. */
export class AddressKeeper {
  readonly #parts: Parts;
  readonly #watches = new Map<string, Watch>();
  #held: readonly string[] = [];
  /** The latest wish that the helper has not been given yet. */
  #next: { readonly addresses: readonly string[]; readonly formerHolders: FormerHolders } | null = null;
  #isHolding = false;
  #releaseTimer: NodeJS.Timeout | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    parts.addressHolder.onDropped((held) => this.#onDropped(held));
    parts.closing.addEventListener('abort', () => {
      this.follow([]);
      clearTimeout(this.#releaseTimer);
    });
  }

  /** The addresses that the previous agent left. */
  async adopt(): Promise<readonly string[]> {
    this.#held = await this.#parts.addressHolder.held();
    return this.#held;
  }

  /** Surveys these addresses from now on, and no others. */
  follow(addresses: readonly string[]): void {
    for (const [address, { timer }] of this.#watches) {
      if (addresses.includes(address)) continue;
      if (timer !== null) clearTimeout(timer);
      this.#watches.delete(address);
    }
    for (const address of addresses) {
      if (this.#watches.has(address) || this.#parts.closing.aborted) continue;
      const watch: Watch = { timer: null, obstacle: null, blocked: 0 };
      this.#watches.set(address, watch);
      this.#survey(address, watch);
    }
  }

  /** Call when the host's network may have changed. */
  surveyAgain(which: 'all' | 'blocked'): void {
    for (const [address, watch] of this.#watches)
      if (watch.timer !== null && (which === 'all' || watch.obstacle !== null)) this.#survey(address, watch);
  }

  act(action: SeatEffect, address: string): void {
    const { addressHolder, checker, report, tasks } = this.#parts;
    if (action === 'announce') return tasks.run('announce an address', () => addressHolder.announce(address));
    tasks.run('check an address', async () => {
      const { obstacle, isAnswered } = await checker.check(address, this.#held.includes(address));
      const watch = this.#watches.get(address);
      if (watch?.timer != null && obstacle !== null) this.#schedule(address, watch, obstacle);
      report(address, { tag: 'checked', obstacle, isAnswered: isAnswered === true });
    });
  }

  hold(addresses: readonly string[], formerHolders: FormerHolders): void {
    clearTimeout(this.#releaseTimer);
    this.#next = { addresses, formerHolders };
    if (this.#isHolding) return;
    this.#isHolding = true;
    this.#parts.tasks.run('hold addresses', async () => {
      try {
        for (let wish = this.#next; wish !== null && !this.#parts.closing.aborted; wish = this.#next) {
          this.#next = null;
          await this.#hold(wish.addresses, wish.formerHolders);
        }
      } finally {
        this.#isHolding = false;
      }
    });
  }

  async #hold(addresses: readonly string[], formerHolders: FormerHolders): Promise<void> {
    const { addressHolder, report, log, closing } = this.#parts;
    const held = await addressHolder.hold(addresses, formerHolders).catch((err: unknown) => {
      log.warn({ addresses, err }, 'cannot set floating addresses');
      return addressHolder.held();
    });
    for (const address of held)
      if (!this.#held.includes(address)) log.info({ address }, 'took floating address');
    for (const address of this.#held)
      if (!held.includes(address)) log.info({ address }, 'gave up floating address');
    this.#held = held;
    for (const address of held) this.#nameStandbys(address);
    if (this.#next === null && !closing.aborted && held.some((address) => !addresses.includes(address)))
      this.#releaseTimer = setTimeout(() => this.hold(addresses, {}), RELEASE_AGAIN_MS);
    for (const address of addresses) report(address, { tag: 'held', isHeld: held.includes(address) });
  }

  #onDropped(held: readonly string[]): void {
    const lost = this.#held.filter((address) => !held.includes(address));
    this.#held = this.#held.filter((address) => held.includes(address));
    for (const address of lost) {
      this.#parts.log.warn({ address }, 'lost floating address');
      this.#parts.report(address, { tag: 'held', isHeld: false });
    }
    this.surveyAgain('all');
  }

  #survey(address: string, watch: Watch): void {
    const { checker, report, tasks } = this.#parts;
    if (watch.timer !== null) clearTimeout(watch.timer);
    watch.timer = null;
    tasks.run('survey an address', async () => {
      const obstacle = await checker.survey(address, this.#held.includes(address));
      const gateway = await gatewayMac(address).catch((err: unknown) => {
        this.#parts.log.warn({ address, err }, 'cannot identify the gateway');
        return null;
      });
      if (this.#watches.get(address) !== watch) return;
      this.#schedule(address, watch, obstacle);
      report(address, { tag: 'surveyed', obstacle, ...(gateway !== null && { gateway }) });
      if (this.#held.includes(address)) this.#nameStandbys(address);
    });
  }

  #nameStandbys(address: string): void {
    const { addressHolder, standbysOf, tasks } = this.#parts;
    tasks.run('name the standbys of an address', () =>
      addressHolder.setStandbys(address, standbysOf(address)),
    );
  }

  #schedule(address: string, watch: Watch, obstacle: Obstacle | null): void {
    if (watch.timer !== null) clearTimeout(watch.timer);
    watch.blocked = obstacle === watch.obstacle ? watch.blocked + 1 : 1;
    watch.obstacle = obstacle;
    const waitMs = obstacle === null ? SURVEY_EVERY_MS : backOffMs(BLOCKED, watch.blocked, Math.random());
    watch.timer = setTimeout(() => this.#survey(address, watch), waitMs);
  }
}
