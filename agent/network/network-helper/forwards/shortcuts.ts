/*
 * Applies the agent's shortcuts to database servers (src/network/routing/ports/shortcuts.ts). They have two leases in the kernel:
 *
 * - New connections take a shortcut only while the agent repeats its wish.
 * - Open connections outlast the agent for as long as the router listens, as relayed ones do. The helper renews that
 *   lease itself. Without a helper nobody could cut them, so they end with it.
 *
 * The kernel knows which shortcuts may have connections, so a new helper can cut those of a dead one.
 */
import { isLoopback } from '../../../../src/place.ts';
import type { Shortcut } from '../../../../src/network/routing/ports/shortcuts.ts';
import { DOCKER_DROPS_FORWARDS, LEASE_SECONDS } from '../../lib/network-helper/requests.ts';
import { textOrEmpty } from '../../../lib/files/text-or-empty.ts';
import { boundSockets } from '../../../lib/processes/bound-sockets.ts';
import { oneAtATime } from '../../../lib/waiting/one-at-a-time.ts';
import { failureOf, nft, run } from '../run.ts';
import { cutFlows, mustCutFlows } from './cut-flows.ts';
import { REWRITE_MS, setFilter } from './filter-rules.ts';
import { innerBridges, isDockerInNft } from './inner-bridges.ts';
import {
  forgettingRules,
  guardRules,
  parseWays,
  shortcutLeases,
  shortcutRemoval,
  turnRules,
  wayKey,
  wayRemoval,
  type PlacedShortcut,
  type Way,
} from './shortcut-rules.ts';

/** The agent repeats its wish every 10 s. */
const AGENT_AWAY_MS = 15_000;
const WATCH_ROUTER_MS = 5_000;

export class Shortcuts {
  readonly #table: string;
  readonly #chain: string;
  /** As JSON. Null while the rules may be those of a previous helper, or of a failed write. */
  #written: string | null = null;
  #writtenAt = -Infinity;
  #active: readonly PlacedShortcut[] = [];
  #problem: string | null = null;
  #watch: NodeJS.Timeout | undefined;
  readonly #inTurn = oneAtATime();

  constructor(id: string) {
    this.#table = `kith_shortcuts_${id}`;
    this.#chain = `KITH-DB-${id}`;
  }

  get isIdle(): boolean {
    return this.#active.length === 0;
  }

  /** Resolves once all other shortcuts have ended. The router carries the traffic of those that cannot be set. */
  set(wish: readonly Shortcut[]): Promise<void> {
    return this.#inTurn(async () => {
      this.#watchAfter(AGENT_AWAY_MS);
      if (JSON.stringify(wish) === this.#written) {
        if (wish.length === 0) return;
        const isFresh = performance.now() - this.#writtenAt < REWRITE_MS;
        if (isFresh && (await this.#renew(this.#active))) return;
      }
      await this.#write(wish);
    });
  }

  /** Cuts all connections, and removes the rules. */
  close(): Promise<void> {
    return this.#inTurn(async () => {
      if (!this.isIdle) await this.#write([]);
    });
  }

  async #renew(shortcuts: readonly Shortcut[]): Promise<boolean> {
    if (shortcuts.length === 0) return true;
    return (await failureOf(nft(shortcutLeases(this.#table, shortcuts, LEASE_SECONDS)))) === null;
  }

  async #write(wish: readonly Shortcut[]): Promise<void> {
    this.#written = null;
    const known = await this.#knownWays();
    // Ending comes first, because it is urgent, and must not depend on what follows.
    await this.#keepOnly(wish, known);
    const problem = await failureOf(
      this.#add(
        wish,
        known.some(({ to }) => !isLoopback(to)),
      ),
    );
    if (problem !== null && problem !== this.#problem)
      console.error(`The router relays connections to databases, because the kernel cannot: ${problem}`);
    this.#problem = problem;
    this.#written = JSON.stringify(wish);
    this.#writtenAt = performance.now();
  }

  async #knownWays(): Promise<readonly Way[]> {
    const listing = await run('nft', ['-nn', 'list', 'set', 'ip', this.#table, 'known']).catch(() => '');
    return [...new Map([...parseWays(listing), ...this.#active].map((way) => [wayKey(way), way])).values()];
  }

  async #keepOnly(wish: readonly Shortcut[], known: readonly Way[]): Promise<void> {
    if (known.length === 0) return;
    const isIn = (ways: readonly Way[], way: Way): boolean =>
      ways.some((each) => wayKey(each) === wayKey(way));
    const ended = known.filter((way) => !isIn(wish, way));
    const kept = wish.filter((each) => isIn(known, each));
    // The rule of a port may still lead to another dyno.
    const isStillOpen = (each: Shortcut): boolean =>
      each.isOpen && this.#active.some((old) => old.isOpen && wayKey(old) === wayKey(each));
    const leases = kept.map((each) => ({ ...each, isOpen: isStillOpen(each) }));
    // This restores the guard, in case the table was flushed.
    await nft(guardRules(this.#table, known) + shortcutLeases(this.#table, leases, LEASE_SECONDS));
    this.#active = this.#active.flatMap(({ bridge, ...old }) =>
      leases.filter((each) => wayKey(each) === wayKey(old)).map((each) => ({ ...each, bridge })),
    );
    for (const way of ended) await cutFlows(way);
    if (ended.length > 0) await nft(wayRemoval(this.#table, ended));
    if (kept.length === 0) await nft(shortcutRemoval(this.#table));
  }

  async #add(wish: readonly Shortcut[], hasFilter: boolean): Promise<void> {
    if (wish.length > 0 && this.isIdle) await mustCutFlows();
    const placed = await place(wish);
    const forwards = placed.filter(isBridged).map(({ address, port, to, toPort }) => ({
      protocol: 'tcp' as const,
      address,
      first: port,
      count: 1,
      to,
      toFirst: toPort,
    }));
    if (hasFilter || forwards.length > 0)
      await setFilter('iptables', this.#chain, { forwards, openings: [] });
    if (placed.length === 0 && this.isIdle) return;
    const leases = shortcutLeases(this.#table, placed, LEASE_SECONDS);
    await nft(guardRules(this.#table, placed) + turnRules(this.#table, placed) + leases);
    this.#active = placed;
    await failureOf(nft(forgettingRules(this.#table, placed)));
  }

  #watchAfter(ms: number): void {
    clearTimeout(this.#watch);
    const watch = async (): Promise<void> => {
      if (this.#watch !== timer || this.isIdle) return;
      this.#watchAfter(WATCH_ROUTER_MS);
      const bound = await boundSockets('tcp');
      const served = this.#active
        .filter(({ port }) => bound.some((socket) => socket.port === port))
        .map(({ bridge: _bridge, ...each }) => ({ ...each, isOpen: false }));
      if (JSON.stringify(served) !== this.#written || !(await this.#renew(served))) await this.#write(served);
    };
    const timer = setTimeout(() => void failureOf(this.#inTurn(watch)), ms);
    this.#watch = timer;
  }
}

function isBridged({ bridge }: PlacedShortcut): boolean {
  return bridge !== null;
}

/** Keeps the shortcuts that stay on loopback, or within one bridge. No client gains a way that it does not have to the router. */
async function place(wish: readonly Shortcut[]): Promise<readonly PlacedShortcut[]> {
  const bridges = wish.every(({ to }) => isLoopback(to)) ? [] : await innerBridges();
  // Replies cross the bridge, and only its filter gives them the address that the client dialled.
  if (bridges.length > 0 && textOrEmpty('/proc/sys/net/bridge/bridge-nf-call-iptables').trim() !== '1')
    throw new Error('bridge-nf-call-iptables is off');
  if (bridges.length > 0 && (await isDockerInNft())) throw new Error(DOCKER_DROPS_FORWARDS);
  return wish.flatMap((each): PlacedShortcut[] => {
    if (isLoopback(each.address) && isLoopback(each.to)) return [{ ...each, bridge: null }];
    const bridge = bridges.find(({ address, contains }) => address === each.address && contains(each.to));
    return bridge === undefined ? [] : [{ ...each, bridge: bridge.index }];
  });
}
