import { isIP, isIPv6 } from 'node:net';
import { networkInterfaces } from 'node:os';
import type {
  AddressHolder,
  AddressObstacle,
  AddressSurvey,
  FormerHolders,
} from '../../../src/interfaces/address-holder.ts';
import type { Place } from '../../../src/place.ts';
import { HelperError, type NetworkHelper } from '../lib/network-helper/client.ts';
import { findLink, hasLoneAddress, type Interfaces } from '../lib/network-helper/find-link.ts';
import { STANDBYS_MAX } from '../lib/network-helper/requests.ts';

/** Longer than the helper takes to restore a deleted address. */
const LOOK_MS = 2_500;

/** Where the router listens for apps. */
export type RouterPlace = { readonly host: string; readonly port: number };

type Helper = Pick<NetworkHelper, 'ask' | 'isListening' | 'onDropped' | 'onLost'>;

/** Holds floating addresses through the network helper. */
export class HelperHolder implements AddressHolder {
  readonly #helper: Helper;
  readonly #router: RouterPlace;
  readonly #handlers: ((held: readonly string[]) => void)[] = [];
  readonly #interfaces: () => Interfaces;
  #held: readonly string[] = [];
  #timer: NodeJS.Timeout | undefined;

  constructor(helper: Helper, router: RouterPlace, interfaces: () => Interfaces = networkInterfaces) {
    this.#helper = helper;
    this.#interfaces = interfaces;
    this.#router = router;
    helper.onDropped((held) => this.#onDropped(held));
    // Without its helper, an address expires within seconds. The next helper removes it at once.
    helper.onLost(() => this.#onDropped([]));
  }

  async survey(address: string): Promise<AddressSurvey> {
    const found = findLink(address);
    const { host } = this.#router;
    if (found.tag !== 'found') {
      return found.tag === 'reserved'
        ? unable(found.tag, `${address} belongs to this host, or is its network's first or last address`)
        : unable(found.tag, `No connected network of this host contains ${address}`);
    }
    if (host !== '::' && (host !== '0.0.0.0' || isIPv6(address)))
      return unable('not-listening', `The agent listens only on ${host}`);
    try {
      return (await this.#helper.ask('reaches', { address }))
        ? { tag: 'able' }
        : unable('cut-off', `Neither the gateway nor another neighbour answers on ${found.link}`);
    } catch (error) {
      return error instanceof HelperError
        ? unable(error.problem, error.message)
        : unable('helper-failed', String(error));
    }
  }

  isAnswered(address: string): Promise<boolean> {
    return this.#helper.ask('isAnswered', { address });
  }

  async hold(addresses: readonly string[], formerHolders: FormerHolders = {}): Promise<readonly string[]> {
    if (addresses.length === 0 && !(await this.#helper.isListening())) return [];
    this.#held = await this.#helper.ask('hold', {
      addresses: addresses.map((address) => ({
        address,
        // A peer may also advertise hostnames.
        formerHolder: (formerHolders[address] ?? []).filter((host) => isIP(host) !== 0 && !/%/.test(host)),
      })),
      routerPort: this.#router.port,
    });
    this.#watch([]);
    return this.#held;
  }

  async held(): Promise<readonly string[]> {
    // Connecting would make systemd start the helper, on hosts that never need it.
    const mayHold = hasLoneAddress() && (await this.#helper.isListening());
    this.#held = mayHold ? await this.#helper.ask('held', {}).catch(() => []) : [];
    this.#watch([]);
    return this.#held;
  }

  onDropped(handler: (held: readonly string[]) => void): void {
    this.#handlers.push(handler);
  }

  async announce(address: string): Promise<void> {
    await this.#helper.ask('announce', { address });
  }

  async setStandbys(address: string, standbys: readonly Place[]): Promise<void> {
    const usable = standbys.filter(({ host }) => isIP(host) !== 0 && !host.includes('%'));
    await this.#helper.ask('standbys', { address, standbys: usable.slice(0, STANDBYS_MAX) });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#handlers.length = 0;
    clearTimeout(this.#timer);
  }

  /**
   * A frozen helper reports nothing, but its addresses expire. Other hosts would leave them to this one.
   * @param missed the addresses that the last look did not find
   */
  #watch(missed: readonly string[]): void {
    clearTimeout(this.#timer);
    if (this.#held.length === 0) return;
    this.#timer = setTimeout(() => {
      const missing = this.#missing();
      const kept = this.#held.filter((address) => !missing.includes(address) || !missed.includes(address));
      if (kept.length < this.#held.length) this.#onDropped(kept);
      this.#watch(missing);
    }, LOOK_MS).unref();
  }

  #missing(): readonly string[] {
    try {
      const found = Object.values(this.#interfaces()).flatMap((list = []) => list);
      return this.#held.filter((address) => !found.some((own) => own.address === address && !own.internal));
    } catch {
      // The process is out of file descriptors.
      return [];
    }
  }

  #onDropped(held: readonly string[]): void {
    if (held.length === 0 && this.#held.length === 0) return;
    this.#held = held;
    for (const handler of this.#handlers) handler(held);
  }
}

function unable(obstacle: AddressObstacle, reason: string): AddressSurvey {
  return { tag: 'unable', obstacle, reason };
}
