/*
 * A router whose agent stays away has outdated routes, but the address still answers, so no other host takes it. The
 * helper therefore gives the address up, but only while the agent of a standby accepts connections.
 */
import type { Place } from '../../../../src/place.ts';
import { accepts } from '../../../lib/processes/accepts.ts';
import type { Addresses } from './addresses.ts';
import { findLink } from '../../lib/network-helper/find-link.ts';
import { isInNetwork } from '../../../../src/lib/outside/ip-address.ts';

/** The agent names the standbys once a minute. This outlasts one missed turn, and an ordinary restart. */
const AWAY_MS = 150_000;
const AGAIN_MS = 15_000;
const CONNECT_MS = 2_000;

/** Watches for addresses that their agent has stopped looking after. */
export class Orphans {
  readonly #timers = new Map<
    string,
    { readonly timer: NodeJS.Timeout; readonly standbys: readonly Place[] }
  >();
  readonly #addresses: Pick<Addresses, 'held' | 'abandon'>;
  readonly #awayMs: number;

  constructor(addresses: Pick<Addresses, 'held' | 'abandon'>, awayMs = AWAY_MS) {
    this.#addresses = addresses;
    this.#awayMs = awayMs;
  }

  /** Records a sign of life from the agent. */
  setStandbys(address: string, standbys: readonly Place[]): null {
    clearTimeout(this.#timers.get(address)?.timer);
    this.#timers.delete(address);
    if (standbys.length > 0 && this.#addresses.held.includes(address))
      this.#lookAfter(this.#awayMs, address, standbys);
    return null;
  }

  /** Ends the wait for the agent. `heir` is a live host, which that agent may not have named as a standby yet. */
  lookNow(heir: string): null {
    for (const address of this.#addresses.held) {
      const found = findLink(address);
      if (found.tag === 'found' && isInNetwork(heir, found.cidr)) this.#addresses.abandon(address);
    }
    for (const [address, { timer, standbys }] of this.#timers) {
      clearTimeout(timer);
      this.#lookAfter(0, address, standbys);
    }
    return null;
  }

  #lookAfter(ms: number, address: string, standbys: readonly Place[]): void {
    const look = async (): Promise<void> => {
      const isHeld = this.#addresses.held.includes(address);
      const isUp = (standby: Place): Promise<boolean> => accepts({ ...standby, timeout: CONNECT_MS });
      const hasHeir = isHeld && (await Promise.all(standbys.map(isUp))).includes(true);
      if (this.#timers.get(address)?.timer !== timer) return;
      this.#timers.delete(address);
      if (hasHeir) this.#addresses.abandon(address);
      else if (isHeld) this.#lookAfter(Math.min(AGAIN_MS, this.#awayMs), address, standbys);
    };
    const timer = setTimeout(() => void look(), ms).unref();
    this.#timers.set(address, { timer, standbys });
  }
}
