import { once } from 'node:events';
import { dequal } from 'dequal';
import type { Logger } from 'pino';
import type { PortReport, RouterHandle } from '../../../src/interfaces/router.ts';
import type { PortAccess } from '../../../src/ledger/published-ports/port-access.ts';
import type { Shortcut } from '../../../src/network/routing/ports/shortcuts.ts';
import { planForwards, type ForwardWish } from '../../../src/network/routing/published/forwards.ts';
import type { RouteTable } from '../../../src/network/routing/table.ts';
import { HelperError, type NetworkHelper } from '../lib/network-helper/client.ts';
import { hostNetworks } from '../lib/network-helper/host-networks.ts';
import { DOCKER_DROPS_FORWARDS, LEASE_SECONDS } from '../lib/network-helper/requests.ts';
import { boundSockets } from '../../lib/processes/bound-sockets.ts';
import { pause } from '../../lib/waiting/pause.ts';
import type { KeptChore } from '../../lib/chores/chore-types.ts';
import type { Chores } from '../../lib/chores/chores.ts';

// If another program has a published port, it gets the traffic for the app's own address once the rules expire. After
// a flush, containers on that host may need another minute to reach the app.

/** A third of the rules' lease. Each renewal also restores rules that were flushed. */
const RENEW_MS = 10_000;
/** A process may bind its port a moment after it counts as up. */
const RECHECK_MS = 1_000;
/** For a dyno to read what the old rules have just passed to it. */
const LAST_PACKETS_MS = 250;
const POLL_MS = 25;

type Parts = {
  readonly helper: Pick<NetworkHelper, 'ask' | 'mayHaveRules' | 'onLost'>;
  readonly router: Pick<RouterHandle, 'published' | 'onPublished' | 'onPorts'>;
  /** The IPv4 networks that the router admits to each of these ports. */
  readonly admitted: (
    sources: Routes['sources'],
    ports: readonly { readonly key: string; readonly access: PortAccess }[],
  ) => Promise<Readonly<Record<string, readonly string[]>>>;
  readonly sharesNetwork: boolean;
  /** An agent that listens only on loopback leaves the host's firewall alone. */
  readonly wantsShortcuts: boolean;
  readonly chores: Chores;
  readonly log: Logger;
};

type Routes = Pick<RouteTable, 'published' | 'floating' | 'sleepers'> & {
  readonly sources: Pick<RouteTable, 'dynoNetworks' | 'dynoHosts' | 'home' | 'guessesHome'>;
};

/** `until` is the end of the lease, in mono ms. */
type Grant = { readonly shortcut: Shortcut; readonly until: number };

/** Why the router relays to local dynos too. */
export type ForwardProblem = { readonly reason: string; readonly hint: string };

/**
 * Has the network helper forward published ports and database connections to local dynos. See
 * src/network/routing/published/forwards.ts and src/network/routing/ports/shortcuts.ts.
 */
export class ForwardKeeper implements Disposable {
  problem: ForwardProblem | null = null;
  readonly #parts: Parts;
  readonly #renewing: KeptChore;
  #routes: Routes | null = null;
  #shortcuts: readonly Shortcut[] = [];
  #ports: PortReport = { listening: [], failed: [] };
  /** The shortcuts that the kernel may have, by `keyOf`. */
  #granted: ReadonlyMap<string, Grant> = new Map();
  /** An installed helper outlives upgrades. One that knows no shortcuts must still open and forward ports. */
  #isHelperOld = false;
  #isHelperWell = false;
  /** The helper cannot leave clients out of a shortcut. Closing it instead cuts no connection. */
  #lacksExceptions = false;
  /** Null until the first wish: the previous agent may have left rules. */
  #hasRules: boolean | null = null;
  #tried: PromiseWithResolvers<void> | null = null;
  /** The wait that a change has asked for, after the run that applies it. Null once that run has begun. */
  #askedMs: number | null = null;
  #restMs = RENEW_MS;
  #isDisposed = false;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#renewing = parts.chores.keep({
      name: 'forward published ports',
      isDue: () =>
        this.#tried !== null || this.#hasRules === true || this.#hasPublished() || this.#stale().length > 0,
      everyMs: () => (this.#stale().length > 0 ? RECHECK_MS : this.#restMs),
      run: () => this.#renew(),
    });
    parts.router.onPublished(() => this.#soon(RENEW_MS));
    parts.router.onPorts((report) => {
      this.#ports = report;
      if (this.#shortcuts.length > 0) this.#soon(RENEW_MS);
    });
    parts.helper.onLost(() => {
      this.#isHelperOld = false;
      this.#lacksExceptions = false;
      // Only a helper can cut connections, so the next one must start now.
      if (this.#isHelperWell && this.#granted.size > 0) this.#soon(RECHECK_MS);
    });
  }

  /** Resolves when the latest change has been tried. */
  get settled(): Promise<void> {
    return this.#tried?.promise ?? Promise.resolve();
  }

  /** Waits until the kernel follows the latest routes, or until `signal`. A dyno that stopped sooner would refuse clients. */
  async applied(signal: AbortSignal): Promise<void> {
    if (this.#tried === null) return;
    await Promise.race([this.#tried.promise, once(signal, 'abort')]);
    await pause(LAST_PACKETS_MS, signal);
  }

  /** Waits until no shortcut leads to a dyno that has gone. The next dyno may get its address. Takes a lease at most. */
  async withdrawn(signal: AbortSignal): Promise<void> {
    while (this.#stale().some(({ isOpen }) => isOpen) && !signal.aborted) await pause(POLL_MS, signal);
  }

  follow(table: RouteTable, wanted: readonly Shortcut[] = []): void {
    const {
      published = {},
      floating = [],
      sleepers = [],
      dynoNetworks = [],
      dynoHosts = [],
      home,
      guessesHome = false,
    } = table;
    const isLimited = Object.values(published).some(({ access }) => access !== undefined);
    const sources = isLimited
      ? { dynoNetworks, dynoHosts, guessesHome, ...(home !== undefined && { home }) }
      : {};
    const routes = { published, floating, sleepers, sources };
    const shortcuts = this.#parts.wantsShortcuts ? wanted : [];
    if (JSON.stringify(routes) === JSON.stringify(this.#routes) && dequal(shortcuts, this.#shortcuts)) return;
    this.#shortcuts = shortcuts;
    this.#routes = routes;
    this.#soon(RECHECK_MS);
  }

  /** The rules stay for the next agent, until their lease ends. */
  [Symbol.dispose](): void {
    this.#isDisposed = true;
    void this.#renewing.stop();
    this.#tried?.resolve();
  }

  /** A shortcut is open only while its port is the router's. It keeps its connections while a router starts. */
  #wanted(): readonly Shortcut[] {
    const { listening, failed } = this.#ports;
    return this.#shortcuts
      .filter(({ port }) => !this.#isHelperOld && failed.every(({ number }) => number !== port))
      .map((each) => ({ ...each, isOpen: each.isOpen && listening.includes(each.port) }))
      .map(({ except, ...each }) =>
        except === undefined
          ? each
          : { ...each, ...(this.#lacksExceptions ? { isOpen: false } : { except }) },
      );
  }

  /** The shortcuts that the kernel may still have, although they are no longer wanted. */
  #stale(): readonly Shortcut[] {
    const wanted = new Set(this.#wanted().map(keyOf));
    return [...this.#granted].flatMap(([key, { shortcut, until }]) =>
      performance.now() < until && !wanted.has(key) ? [shortcut] : [],
    );
  }

  #soon(nextMs: number): void {
    if (this.#isDisposed) return;
    this.#askedMs = Math.min(nextMs, this.#askedMs ?? nextMs);
    this.#tried ??= Promise.withResolvers();
    this.#renewing.wake();
  }

  /** A failure reaches the doctor as `problem`. */
  async #renew(): Promise<void> {
    this.#restMs = this.#askedMs ?? RENEW_MS;
    this.#askedMs = null;
    const found = await this.#apply().catch(problemOf);
    // A missing shortcut only costs speed.
    const problem = this.#hasPublished() ? found : null;
    if (problem !== null && problem.reason !== this.problem?.reason && !this.#isDisposed)
      this.#parts.log.warn(
        { reason: problem.reason },
        'cannot forward published ports; the router relays them',
      );
    this.problem = problem;
    if (this.#askedMs !== null) return this.#soon(this.#restMs);
    this.#tried?.resolve();
    this.#tried = null;
  }

  #hasPublished(): boolean {
    return Object.keys(this.#routes?.published ?? {}).length > 0;
  }

  async #apply(): Promise<ForwardProblem | null> {
    const { helper } = this.#parts;
    const wish = await this.#plan();
    if (wish === null) return null;
    const shortcuts = this.#wanted();
    const isEmpty = wish.forwards.length + wish.openings.length + shortcuts.length === 0;
    const mayHaveRules =
      !isEmpty || this.#granted.size > 0 || (this.#hasRules ?? (await helper.mayHaveRules()));
    this.#hasRules = !isEmpty;
    if (!mayHaveRules) return null;
    const reason = await this.#ask(wish, shortcuts);
    if (reason === DOCKER_DROPS_FORWARDS)
      return {
        reason,
        hint: "If an app needs clients' addresses, set Docker's `firewall-backend` to `iptables` on that host",
      };
    return reason === null
      ? null
      : { reason, hint: 'Run `sudo apt install nftables iptables conntrack` on that host' };
  }

  async #ask(wish: ForwardWish, shortcuts: readonly Shortcut[]): Promise<string | null> {
    const body = { forwards: [...wish.forwards], openings: [...wish.openings] };
    const before = this.#granted;
    const leases = (): (readonly [string, Grant])[] =>
      shortcuts.map((shortcut) => [
        keyOf(shortcut),
        { shortcut, until: performance.now() + LEASE_SECONDS * 1_000 },
      ]);
    // A request without an answer may still take effect.
    this.#granted = new Map([...before, ...leases()]);
    this.#isHelperWell = false;
    try {
      const asked = shortcuts.length === 0 ? body : { ...body, shortcuts: [...shortcuts] };
      const reason = await this.#parts.helper.ask('forward', asked);
      this.#granted = new Map(leases());
      this.#isHelperWell = true;
      return reason;
    } catch (error) {
      if (!(error instanceof HelperError) || error.problem === 'helper-failed') throw error;
      this.#granted = before;
      if (error.problem === 'no-helper' || shortcuts.length === 0) throw error;
      if (shortcuts.some(({ except }) => except !== undefined)) this.#lacksExceptions = true;
      else this.#isHelperOld = true;
      return this.#ask(wish, this.#wanted());
    }
  }

  async #plan(): Promise<ForwardWish | null> {
    const { router, sharesNetwork } = this.#parts;
    const routes = this.#routes;
    if (routes === null) return null;
    if (!this.#hasPublished()) return { forwards: [], openings: [] };
    // The previous agent's forwards stay until the router reports. The end of a shortcut cannot wait for that.
    if (router.published === null) return this.#granted.size > 0 ? { forwards: [], openings: [] } : null;
    const sockets = sharesNetwork ? { tcp: await boundSockets('tcp'), udp: await boundSockets('udp') } : null;
    const addresses = hostNetworks().filter(({ address }) => routes.floating?.includes(address) !== true);
    const report = router.published;
    const limited = Object.entries(routes.published ?? {}).flatMap(([key, { access }]) =>
      access === undefined ? [] : { key, access },
    );
    const admitted = limited.length === 0 ? {} : await this.#parts.admitted(routes.sources, limited);
    return planForwards({ ...routes, admitted }, report, { addresses, sockets });
  }
}

function keyOf({ to, toPort, isOpen, except = [] }: Shortcut): string {
  return `${to}:${toPort} ${isOpen} ${except.join()}`;
}

function problemOf(error: unknown): ForwardProblem {
  return error instanceof HelperError
    ? { reason: error.message, hint: error.hint ?? '' }
    : { reason: String(error), hint: "See the agent's log on that host" };
}
