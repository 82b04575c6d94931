import type { Place } from '../../place.ts';
import { nextRandom } from '../../prng.ts';
import type { Message, Statement } from './messages.ts';

/** What a peer wants to answer on one network. */
export type Wish = {
  readonly names: ReadonlyMap<string, readonly string[]>;
  /** Names that the hosts' own responders may want. */
  readonly hostnames: ReadonlySet<string>;
  /** This peer's place among the live peers on the network, from 0. Later peers answer only if earlier ones do not. */
  readonly turn: number;
  /** Changes whenever those peers do. */
  readonly peers: string;
};

export const NO_WISH: Wish = { names: new Map(), hostnames: new Set(), turn: 0, peers: '' };

export type Phase =
  | { readonly tag: 'probing'; readonly sent: number }
  /** `announced` counts the announcements since the last change. */
  | { readonly tag: 'held'; readonly announced: number }
  /** `by` is the address of the device that has the name. */
  | { readonly tag: 'taken'; readonly by: string };

/** Times are monotonic ms. */
export type Claim = {
  readonly addresses: readonly string[];
  readonly phase: Phase;
  /** When the next probe or announcement is due. */
  readonly dueAt: number;
  /** When a response is due. */
  readonly answerAt: number;
  /** The only client that waits for that response, if there is just one. */
  readonly askedBy: string | null;
  /** When the network last heard the records, from any peer of the cluster. */
  readonly heardAt: number;
  /** Other addresses that the cluster has given for the name, and that caches may still have. */
  readonly stale: readonly string[];
  /** Another device had the name before, and gets it back when it returns. */
  readonly isBorrowed: boolean;
};

export type Responder = {
  readonly mark: string;
  readonly random: number;
  readonly wish: Wish;
  readonly claims: ReadonlyMap<string, Claim>;
  /** When the latest conflicts happened. */
  readonly conflicts: readonly number[];
  /** The unicast responses of the second that began at `since`. */
  readonly unicasts: { readonly since: number; readonly count: number };
};

export type ResponderEvent =
  | { readonly tag: 'wish'; readonly wish: Wish }
  | { readonly tag: 'heard'; readonly message: Message; readonly from: Place }
  | { readonly tag: 'wake' };

/** Without `to`, the packet goes to the multicast groups. */
export type Datagram = { readonly bytes: Uint8Array; readonly to?: Place };

/** @param mark the same for all peers of a cluster */
export function createResponder(mark: string, seed: number): Responder {
  const unicasts = { since: -Infinity, count: 0 };
  return { mark, random: seed, wish: NO_WISH, claims: new Map(), conflicts: [], unicasts };
}

/** The work of one step. The claims are copied at their first change, because most packets concern other names. */
export class Draft {
  state: Responder;
  readonly now: number;
  readonly datagrams: Datagram[] = [];
  readonly goodbyes: Statement[] = [];
  #claims: Map<string, Claim> | null = null;

  constructor(state: Responder, now: number) {
    this.state = state;
    this.now = now;
  }

  /** Null removes the claim. */
  set(name: string, claim: Claim | null): void {
    if (this.#claims === null) {
      this.#claims = new Map(this.state.claims);
      this.state = { ...this.state, claims: this.#claims };
    }
    if (claim === null) this.#claims.delete(name);
    else this.#claims.set(name, claim);
  }

  /** A random number from `least` to `most`. */
  draw(least: number, most: number): number {
    const { value, state } = nextRandom(this.state.random);
    this.state = { ...this.state, random: state };
    return least + Math.round(value * (most - least));
  }

  /** How long this peer leaves a response to the peers before it. */
  turnMs(): number {
    const { turn } = this.state.wish;
    return turn === 0 ? 0 : 100 * Math.min(turn, 4) + this.draw(20, 120);
  }

  /** Makes caches forget a name that was announced. */
  sayGoodbye(name: string, { addresses, stale, heardAt }: Claim): void {
    if (heardAt > -Infinity) this.goodbyes.push({ name, addresses: [], ended: [...addresses, ...stale] });
  }
}

const ANNOUNCEMENTS = 3;
const STALE_MAX = 8;

/** Section 8.3: at least two announcements, a second apart, and then at doubling intervals. */
export function afterAnnouncement(claim: Claim, announced: number, now: number): Claim {
  const isLast = announced >= ANNOUNCEMENTS;
  return {
    ...claim,
    phase: { tag: 'held', announced },
    dueAt: isLast ? Infinity : now + 1_000 * 2 ** (announced - 1),
    stale: isLast ? [] : claim.stale,
  };
}

export function withStale(claim: Claim, others: readonly string[]): Claim {
  const stale = [...new Set([...claim.stale, ...others])].filter((each) => !claim.addresses.includes(each));
  return { ...claim, stale: stale.slice(-STALE_MAX) };
}
