/*
 * The bridge's firewall hides a host from its own dynos, whereas the dynos of other hosts see it as any device does. So
 * that placement does not matter, these exceptions leave the decision to the host's own firewall:
 *
 * - The API, which also serves the dashboard.
 * - The ports of dynos in the host's network. Such programs declare none, so a helper looks for their sockets.
 * - Every port, for a dyno with the privilege `host_ports`. The rule names its address, so it must go before another
 *   dyno starts with that address.
 *
 * In a rehearsal, further rules keep dynos from connecting to other computers. They name addresses too, because builds
 * and the dynos of other agents share the bridge.
 */
import { isIPv6 } from 'node:net';
import { dequal } from 'dequal';
import { readScript } from '../../../../../outside/read-script.ts';
import {
  offeredPorts,
  parseListener,
  type HostListener,
} from '../../../../../src/dynos/containers/host-listeners.ts';
import type { RouterPort } from '../../../../../src/interfaces/runtime.ts';
import { isLoopback, type Place } from '../../../../../src/place.ts';
import type { Chores } from '../../../../lib/chores/chores.ts';
import { oneAtATime } from '../../../../lib/waiting/one-at-a-time.ts';
import type { ExpectedRule } from '../firewall-check/ruleset.ts';
import { runHostScript } from '../host-script.ts';
import { KeptHelper, type HelperParts } from '../kept-helper.ts';
import { LABEL } from '../labels.ts';
import type { ListedDyno, NetworkHolder } from '../networks/network-holders.ts';
import type { DynoNetwork } from '../networks/network.ts';
import { isIn, portMatch } from '../networks/port-gate.ts';
import { listenerHelper, listenerLines } from './listener-helper.ts';
import type { KeptChore } from '../../../../lib/chores/chore-types.ts';

const SCRIPT = readScript(import.meta.dirname, 'host-rules.sh');
const LOOK_EVERY_MS = 3_000;
const RETRY = { firstMs: LOOK_EVERY_MS, maxMs: 15_000 };

type Parts = HelperParts & { readonly network: DynoNetwork; readonly chores: Chores };
type Rules = readonly {
  readonly family: ExpectedRule['family'];
  readonly matches: readonly string[];
  readonly blocked: readonly string[];
}[];

export class HostAccess {
  readonly #parts: Parts;
  readonly #updating: KeptChore;
  readonly #chain: string;
  readonly #blockChain: string;
  readonly #finder: KeptHelper;
  /** The containers in the host's network, by dyno. */
  readonly #onHost = new Map<string, string>();
  /** The addresses that have `host_ports`, by dyno. */
  readonly #trusted = new Map<string, readonly string[]>();
  /** The addresses of all dynos on the bridge. */
  readonly #bridged = new Map<string, readonly string[]>();
  #blocksOutbound = false;
  readonly #inTurn = oneAtATime();
  readonly #looksInTurn = oneAtATime();
  #sharedLook: Promise<readonly string[]> | null = null;
  #api: readonly RouterPort[] = [];
  #listeners: readonly HostListener[] = [];
  /** Null while the rules in the firewall are unknown. */
  #applied: Rules | null = null;
  /** The addresses that may have a rule. */
  #written: ReadonlySet<string> = new Set();
  /** The previous agent's rules stay until its dynos are known. */
  #hasAdopted = false;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#chain = `KITH-OWN-${parts.helper.peer}`;
    this.#blockChain = `KITH-CUT-${parts.helper.peer}`;
    this.#finder = new KeptHelper(parts, listenerHelper);
    this.#updating = parts.chores.keep({
      name: 'update the ports that dynos reach on this host',
      isDue: () => this.#hasAdopted,
      everyMs: () => (this.#onHost.size > 0 ? LOOK_EVERY_MS : Infinity),
      retry: RETRY,
      run: () => this.#update(),
    });
  }

  allowApi({ host, port }: Place): void {
    this.#api = isLoopback(host) ? [] : [{ host, port, protocol: 'tcp' }];
    this.#updating.wake();
  }

  blockOutbound(isBlocked: boolean): void {
    this.#blocksOutbound = isBlocked;
    this.#updating.wake();
  }

  /** Adds the dynos of the previous agent. */
  adopt(running: readonly ListedDyno[]): void {
    for (const { Id, Labels, holder } of running)
      if (holder !== null) this.#add(Labels[LABEL.dyno] ?? '', Id, holder);
    this.#hasAdopted = true;
    this.#updating.wake();
  }

  /** Adds a dyno, which must not start before this resolves. */
  async enter(dyno: string, container: string, holder: NetworkHolder): Promise<void> {
    this.#add(dyno, container, holder);
    this.#updating.wake();
    await this.#apply().catch((err: unknown) => {
      // Otherwise, outdated rules only keep some ports closed.
      if (this.#blocksOutbound || holder.hosts.some((address) => this.#written.has(address))) throw err;
    });
  }

  /** Never rejects. After a failure, the rules are written again later. */
  async leave(dyno: string): Promise<void> {
    if (this.#onHost.delete(dyno) || this.#trusted.delete(dyno)) this.#updating.wake();
    else if (this.#applied !== null) return;
    if (this.#hasAdopted && !this.#parts.closing.aborted) await this.#apply().catch(this.#updating.wake);
  }

  /** Call once the dyno's network is gone. Its sidecars can use that after the dyno has exited. */
  forget(dyno: string): void {
    if (this.#bridged.delete(dyno) && this.#blocksOutbound) this.#updating.wake();
  }

  /** All listening sockets of the host. Null unless the dyno is in its network. */
  async listenersBeside(dyno: string): Promise<readonly HostListener[] | null> {
    if (!this.#onHost.has(dyno)) return null;
    // A pool opens many connections at once.
    this.#sharedLook ??= this.#look().finally(() => (this.#sharedLook = null));
    return (await this.#sharedLook).flatMap(parseListener);
  }

  /** Empty while a change is under way. */
  expectedRules(): readonly ExpectedRule[] {
    const { bridge } = this.#parts.network;
    return (this.#applied ?? []).flatMap(({ family, matches, blocked }) => [
      ...(matches.length > 0 ? [{ family, chain: `KITH-IN-${bridge}`, words: [`-g ${this.#chain}`] }] : []),
      ...(blocked.length > 0
        ? [
            { family, chain: `KITH-OUT-${bridge}`, words: [`-j ${this.#blockChain}`] },
            { family, chain: this.#blockChain, words: ['-j REJECT'] },
          ]
        : []),
    ]);
  }

  /** Writes the rules again, after the host may have lost them. */
  async restore(): Promise<void> {
    if (this.expectedRules().length === 0) return;
    this.#applied = null;
    this.#updating.wake();
    await this.#apply();
  }

  /** Removes all rules. */
  async clear(): Promise<void> {
    this.#api = [];
    this.#onHost.clear();
    this.#trusted.clear();
    this.#bridged.clear();
    await this.#apply();
  }

  #add(dyno: string, container: string, { hosts, isGuest, hasHostPorts }: NetworkHolder): void {
    if (isGuest === true) {
      if (hosts[0] === this.#parts.network.gateway) this.#onHost.set(dyno, container);
      return;
    }
    this.#bridged.set(dyno, hosts);
    // The Engine may have given out an address again before it reported the end of its dyno.
    for (const [other, addresses] of this.#trusted)
      if (addresses.some((address) => hosts.includes(address))) this.#trusted.delete(other);
    if (hasHostPorts === true) this.#trusted.set(dyno, hosts);
  }

  #look(): Promise<readonly string[]> {
    return this.#looksInTurn(() => listenerLines(this.#finder, [...this.#onHost.values()]));
  }

  async #update(): Promise<void> {
    try {
      this.#listeners = offeredPorts(await this.#look());
    } finally {
      await this.#apply();
    }
  }

  #wanted(): Rules {
    const running = new Set(this.#onHost.values());
    const ports = [...this.#api, ...this.#listeners.filter(({ container }) => running.has(container))];
    const sources = [...this.#trusted.values()].flat();
    const blocked = this.#blocksOutbound ? [...new Set([...this.#bridged.values()].flat())] : [];
    const families = this.#parts.network.hasIpv6 ? (['ipv4', 'ipv6'] as const) : (['ipv4'] as const);
    return families.map((family) => ({
      family,
      matches: [
        ...new Set(ports.filter((port) => isIn(family, port)).map((port) => portMatch(port).join(' '))),
        ...sources.filter((each) => isIPv6(each) === (family === 'ipv6')).map((each) => `-s ${each}`),
      ],
      blocked: blocked.filter((each) => isIPv6(each) === (family === 'ipv6')),
    }));
  }

  #apply(): Promise<void> {
    return this.#inTurn(async () => {
      const wanted = this.#wanted();
      if (dequal(wanted, this.#applied)) return;
      this.#applied = null;
      const sources = [...this.#trusted.values()].flat();
      this.#written = new Set([...this.#written, ...sources]);
      const args = wanted.flatMap(({ family, matches, blocked }) => [
        family === 'ipv4' ? 'iptables' : 'ip6tables',
        matches.join('\n'),
        blocked.join('\n'),
      ]);
      await runHostScript(
        SCRIPT,
        [this.#parts.network.bridge, this.#chain, this.#blockChain, ...args],
        this.#parts.helper,
      );
      this.#applied = wanted;
      this.#written = new Set(sources);
    });
  }
}
