import { isIPv6 } from 'node:net';
import { readScript } from '../../../../../outside/read-script.ts';
import { PlatformError } from '../../../../../src/errors.ts';
import type { RouterPort } from '../../../../../src/interfaces/runtime.ts';
import { isEveryAddress, isLoopback, type Place } from '../../../../../src/place.ts';
import { reasonOf } from '../../../../lib/docker/engine.ts';
import { oneAtATime } from '../../../../lib/waiting/one-at-a-time.ts';
import type { ExpectedRule } from '../firewall-check/ruleset.ts';
import { runHostScript, type HostHelper } from '../host-script.ts';
import type { DynoNetwork } from './network.ts';

const SCRIPT = readScript(import.meta.dirname, 'port-gate.sh');

type Ports = { readonly internal: readonly number[]; readonly router: readonly RouterPort[] };

type Chain = {
  readonly family: ExpectedRule['family'];
  readonly name: string;
  readonly match: string;
  /** The words of each rule. */
  readonly rules: readonly (readonly string[])[];
};

/** Controls which ports of this host dynos can reach. Existing rules stay until the first `allow`. */
export class PortGate {
  readonly #network: DynoNetwork;
  readonly #helper: HostHelper;
  #wanted: Ports | null = null;
  /** Null while the rules in the firewall are unknown. */
  #applied: Ports | null = null;
  readonly #inTurn = oneAtATime();

  constructor(network: DynoNetwork, helper: HostHelper) {
    this.#network = network;
    this.#helper = helper;
  }

  /**
   * Allows exactly these ports, and remembers them for `restore`.
   * @param internal TCP ports of the gateway
   * @throws PlatformError `unavailable`
   */
  async allow(internal: readonly number[], router: readonly RouterPort[] = []): Promise<void> {
    this.#wanted = { internal, router: router.filter(({ host }) => !isLoopback(host)) };
    await this.restore();
  }

  /** Reapplies the ports from the last `allow`. */
  async restore(): Promise<void> {
    // Runs are serialized and each reads the latest ports, so the last run leaves the right rules.
    await this.#inTurn(() => this.#apply());
  }

  /** Empty while a change is under way. */
  expectedRules(): readonly ExpectedRule[] {
    if (this.#applied === null || this.#applied !== this.#wanted) return [];
    return this.#chainsOf(this.#applied)
      .filter(({ rules }) => rules.length > 0)
      .flatMap(({ family, name, rules }) => [
        { family, chain: `KITH-IN-${this.#network.bridge}`, words: [`-j ${name}`] },
        // iptables prints addresses in a form of its own.
        ...rules.map((words) => ({
          family,
          chain: name,
          words: words.filter((word) => !word.startsWith('-d ')),
        })),
      ]);
  }

  /** Where a dyno can open TCP connections over IPv4. A range is represented by its first port. */
  openPlaces(): { readonly internal: readonly Place[]; readonly router: readonly Place[] } {
    const { internal = [], router = [] } = this.#applied ?? {};
    const { gateway } = this.#network;
    return {
      internal: internal.map((port) => ({ host: gateway, port })),
      router: router
        .filter((each) => each.protocol === 'tcp' && isIn('ipv4', each))
        .map(({ host, port }) => ({ host: isEveryAddress(host) ? gateway : host, port })),
    };
  }

  #chainsOf({ internal, router }: Ports): readonly Chain[] {
    const { gateway, hasIpv6 } = this.#network;
    const { peer } = this.#helper;
    const families = hasIpv6 ? (['ipv4', 'ipv6'] as const) : (['ipv4'] as const);
    return [
      {
        family: 'ipv4',
        name: `KITH-TCP-${peer}`,
        match: `-d ${gateway} -p tcp`,
        rules: internal.map((port) => ['-p tcp', `--dport ${port}`, '-j ACCEPT']),
      },
      ...families.map((family) => ({
        family,
        name: `KITH-APP-${peer}`,
        match: '',
        rules: router.filter((port) => isIn(family, port)).map((port) => [...portMatch(port), '-j ACCEPT']),
      })),
    ];
  }

  async #apply(): Promise<void> {
    const wanted = this.#wanted;
    if (wanted === null) return;
    const { bridge } = this.#network;
    const args = this.#chainsOf(wanted).flatMap(({ family, name, match, rules }) => [
      family === 'ipv4' ? 'iptables' : 'ip6tables',
      name,
      match,
      rules.map((words) => `-A ${name} ${words.join(' ')}`).join('\n'),
    ]);
    try {
      await runHostScript(SCRIPT, [bridge, ...args], this.#helper);
      this.#applied = wanted;
    } catch (cause) {
      const message = `Cannot open internal ports to dynos on "${bridge}": ${reasonOf(cause)}`;
      throw new PlatformError('unavailable', message, {
        hint: 'Check that iptables is installed on this host',
        cause,
      });
    }
  }
}

/** If a program listens on only one address, another may have the same port on the others. */
export function portMatch({ host, protocol, port, lastPort = port }: RouterPort): readonly string[] {
  const ports = lastPort === port ? port : `${port}:${lastPort}`;
  return [
    ...(isEveryAddress(host) ? [] : [`-d ${host.split('%')[0]}`]),
    `-p ${protocol}`,
    `--dport ${ports}`,
  ];
}

export function isIn(family: Chain['family'], { host }: RouterPort): boolean {
  return host === '::' || isIPv6(host) === (family === 'ipv6');
}
