import { readScript } from '../../outside/read-script.ts';
import { must, run } from '../lib/kith.ts';

/** These addresses exist only in the lab's namespaces, which have no route to the outside. */
const SUBNET = '10.98.0';
const SUBNET_6 = 'fd98::';
const LINK = 'eth0';

/** Two more devices on the hosts' network, and an address that no device has. */
export const GATEWAY = `${SUBNET}.254`;
const GATEWAY_6 = 'fe80::254';
export const LAPTOP = { ipv4: `${SUBNET}.253`, ipv6: `${SUBNET_6}253` } as const;
export const FLOATING = { ipv4: `${SUBNET}.250`, ipv6: `${SUBNET_6}250` } as const;

/** Uses Tailscale's interface name and address range. */
const VPN = { link: 'tailscale0', subnet: '100.64.0', port: 4_789 } as const;

/** A rule that drops `percent` of the packets sent to host `at` by host `from` (null: any host). */
export type Loss = {
  readonly at: number;
  readonly from: number | null;
  readonly percent: number;
  /** Drop only the SYN packets that open a TCP connection. */
  readonly isOpening?: true;
  /** Drop only multicast DNS. */
  readonly isMulticast?: true;
};

export const RESET_KERNEL = readScript(import.meta.dirname, 'reset-kernel.sh', { LINK });

/** Simulates hosts as network namespaces on one bridge. The real host's network is not changed. */
export class LabNetwork implements AsyncDisposable {
  readonly #prefix: string;
  readonly #addresses: string[];

  private constructor(prefix: string, count: number) {
    this.#prefix = prefix;
    this.#addresses = Array.from({ length: count }, (_, host) => `${SUBNET}.${host + 1}`);
  }

  static async open(prefix: string, count: number): Promise<LabNetwork> {
    const network = new LabNetwork(prefix, count);
    try {
      await network.#build();
      return network;
    } catch (error) {
      await network[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** The network namespace of a host. */
  namespace(host: number): string {
    return `${this.#prefix}-${host + 1}`;
  }

  /** The namespace of a client that runs no agent. Run programs there with `inNetwork`. */
  get laptop(): string {
    return `${this.#prefix}-laptop`;
  }

  /** Gives the laptop more addresses, so that a router's limits for one client do not stop a crowd. */
  async addCrowd(): Promise<readonly string[]> {
    const addresses = Array.from({ length: 10 }, (_, index) => `${SUBNET}.${230 + index}`);
    for (const address of addresses)
      await ip('-n', this.laptop, 'address', 'replace', `${address}/24`, 'dev', LINK);
    return addresses;
  }

  /** Pulls or replugs a host's cable. */
  async setCable(host: number, state: 'up' | 'down'): Promise<void> {
    await ip('-n', this.#switch, 'link', 'set', `port${host + 1}`, state);
  }

  /** Pulls or replugs the gateway's cable. */
  async setGateway(state: 'up' | 'down'): Promise<void> {
    await ip('-n', this.#switch, 'link', 'set', 'gateway', state);
  }

  /** Drops all frames between a host and the other hosts, even ARP. The laptop and the gateway still reach all. */
  async isolate(host: number, isOn: boolean): Promise<void> {
    const [port, hosts] = [`"port${host + 1}"`, '"port*"'];
    const rules = [`iifname ${port} oifname ${hosts} drop`, `iifname ${hosts} oifname ${port} drop`];
    await this.#setSwitchRules('isolation', isOn ? rules : []);
  }

  /** Removes what a reboot would: the interfaces, addresses, settings and rules that Kith added to the host's kernel. */
  async resetKernel(host: number): Promise<void> {
    must(await run('nsenter', [`--net=/run/netns/${this.namespace(host)}`, 'sh', '-ec', RESET_KERNEL]));
  }

  /** Makes the switch drop frames whose sender is not the host's own MAC address, as Wi-Fi and many hypervisors do. */
  async filterMacs(isOn: boolean): Promise<void> {
    const rules: string[] = [];
    for (const host of isOn ? this.#addresses.keys() : []) {
      const { stdout } = must(await run('ip', ['-n', this.namespace(host), '-json', 'link', 'show', LINK]));
      const [{ address }] = JSON.parse(stdout) as [{ address: string }];
      rules.push(`iifname "port${host + 1}" ether saddr != ${address} drop`);
    }
    await this.#setSwitchRules('macs', rules, 'prerouting');
  }

  address(host: number): string {
    return this.#addresses[host] ?? '';
  }

  /** Removes the host's IPv4 address, as if the host had booted before its DHCP server. */
  async dropAddress(host: number): Promise<void> {
    await ip('-4', '-n', this.namespace(host), 'address', 'flush', 'dev', LINK);
  }

  /** Replaces the host's address and adds its routes. `last` is the address's last octet. */
  async setAddress(host: number, last: number): Promise<void> {
    const address = `${SUBNET}.${last}`;
    const namespace = this.namespace(host);
    await this.dropAddress(host);
    await ip('-n', namespace, 'address', 'add', `${address}/24`, 'dev', LINK);
    await ip('-n', namespace, 'route', 'replace', '224.0.0.0/4', 'dev', LINK);
    await ip('-n', namespace, 'route', 'replace', 'default', 'via', GATEWAY);
    this.#addresses[host] = address;
  }

  /** Adds or removes an IPv6 address and default route on every host. */
  async changeIpv6(change: 'add' | 'delete'): Promise<void> {
    for (const host of this.#addresses.keys()) {
      await ip('-n', this.namespace(host), 'address', change, `${SUBNET_6}${host + 1}/64`, 'dev', LINK);
      await ip('-n', this.namespace(host), 'route', change, 'default', 'via', GATEWAY_6, 'dev', LINK);
    }
  }

  /** Replaces all packet loss rules. An empty list restores the network. */
  async lose(losses: readonly Loss[]): Promise<void> {
    for (const host of this.#addresses.keys()) {
      const rules = losses.filter(({ at }) => at === host).map((loss) => this.#rule(loss));
      const table = [
        'table inet netlab {}',
        'delete table inet netlab',
        'table inet netlab {',
        'chain in {',
        'type filter hook input priority -200; policy accept;',
        // Exempt the VPN, because a real one works wherever there is internet access.
        `iifname "${LINK}" udp dport ${VPN.port} accept`,
        ...rules,
        '}',
        '}',
      ];
      must(
        await run('nsenter', [`--net=/run/netns/${this.namespace(host)}`, 'nft', '-f', '-'], {
          input: `${table.join('\n')}\n`,
        }),
      );
    }
  }

  /** Limits what a host sends to this many kbit/s. Null lifts the limit. */
  async limitRate(host: number, kbits: number | null): Promise<void> {
    const queue =
      kbits === null ? ['pfifo'] : ['tbf', 'rate', `${kbits}kbit`, 'burst', '4k', 'latency', '300ms'];
    must(await run('tc', ['-n', this.namespace(host), 'qdisc', 'replace', 'dev', LINK, 'root', ...queue]));
  }

  /** All that a host has received so far, with headers. */
  async receivedBytes(host: number): Promise<number> {
    const { stdout } = must(
      await run('ip', ['-n', this.namespace(host), '-json', '-stats', 'link', 'show', LINK]),
    );
    const [{ stats64 }] = JSON.parse(stdout) as [{ stats64: { rx: { bytes: number } } }];
    return stats64.rx.bytes;
  }

  /** Connects all hosts through a VPN, which works even when their direct links are cut. */
  async joinVpn(): Promise<void> {
    for (const host of this.#addresses.keys()) {
      const namespace = this.namespace(host);
      const tunnel = ['type', 'vxlan', 'id', '1', 'dstport', `${VPN.port}`, 'dev', LINK];
      await ip('-n', namespace, 'link', 'add', VPN.link, ...tunnel);
      for (const [other, address] of this.#addresses.entries())
        if (other !== host) await forward(namespace, address);
      await ip('-n', namespace, 'address', 'add', `${VPN.subnet}.${host + 1}/24`, 'dev', VPN.link);
      await ip('-n', namespace, 'link', 'set', VPN.link, 'up');
    }
  }

  async leaveVpn(): Promise<void> {
    for (const host of this.#addresses.keys())
      await ip('-n', this.namespace(host), 'link', 'delete', VPN.link);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const names = [...this.#addresses.keys()].map((host) => this.namespace(host));
    for (const name of [...names, this.laptop, this.#gateway, this.#switch])
      await run('ip', ['netns', 'delete', name]);
  }

  async #setSwitchRules(name: string, rules: readonly string[], hook = 'forward'): Promise<void> {
    const table = `table bridge ${name}`;
    const chain = ['chain frames {', `type filter hook ${hook} priority 0;`, ...rules, '}'];
    const input = [`${table} {}`, `delete ${table}`, `${table} {`, ...chain, '}', ''].join('\n');
    must(await run('nsenter', [`--net=/run/netns/${this.#switch}`, 'nft', '-f', '-'], { input }));
  }

  get #switch(): string {
    return `${this.#prefix}-switch`;
  }

  get #gateway(): string {
    return `${this.#prefix}-gateway`;
  }

  async #build(): Promise<void> {
    await ip('netns', 'add', this.#switch);
    await ip('-n', this.#switch, 'link', 'add', 'br0', 'type', 'bridge');
    await ip('-n', this.#switch, 'link', 'set', 'br0', 'up');
    for (const host of this.#addresses.keys()) {
      await this.#plug(this.namespace(host), `port${host + 1}`);
      await this.setAddress(host, host + 1);
    }
    await this.#plug(this.#gateway, 'gateway');
    await ip('-n', this.#gateway, 'address', 'add', `${GATEWAY}/24`, 'dev', LINK);
    await ip('-n', this.#gateway, 'address', 'add', `${GATEWAY_6}/64`, 'dev', LINK, 'nodad');
    // It has no routes, so it reports every other network as unreachable.
    const forwards = 'echo 1 >/proc/sys/net/ipv4/ip_forward';
    must(await run('nsenter', [`--net=/run/netns/${this.#gateway}`, 'sh', '-c', forwards]));
    await this.#plug(this.laptop, 'laptop');
    await ip('-n', this.laptop, 'address', 'add', `${LAPTOP.ipv4}/24`, 'dev', LINK);
    await ip('-n', this.laptop, 'address', 'add', `${LAPTOP.ipv6}/64`, 'dev', LINK, 'nodad');
    await ip('-n', this.laptop, 'route', 'add', '224.0.0.0/4', 'dev', LINK);
  }

  async #plug(namespace: string, port: string): Promise<void> {
    await ip('netns', 'add', namespace);
    await ip(
      '-n',
      this.#switch,
      'link',
      'add',
      port,
      'type',
      'veth',
      'peer',
      'name',
      LINK,
      'netns',
      namespace,
    );
    await ip('-n', this.#switch, 'link', 'set', port, 'master', 'br0', 'up');
    await ip('-n', namespace, 'link', 'set', 'lo', 'up');
    await ip('-n', namespace, 'link', 'set', LINK, 'up');
  }

  #rule({ from, percent, isOpening, isMulticast }: Loss): string {
    const source = from === null ? '' : `ip saddr ${this.address(from)} `;
    const share = percent === 100 ? '' : `numgen random mod 100 < ${percent} `;
    const kind = isOpening === true ? 'tcp flags & (syn | ack) == syn ' : '';
    const port = isMulticast === true ? 'udp dport 5353 ' : '';
    return `iifname "${LINK}" ${source}${kind}${port}${share}drop`;
  }
}

/** Rules that drop all traffic between hosts on different sides. */
export function split(sides: readonly (readonly number[])[]): readonly Loss[] {
  return sides.flatMap((side) =>
    sides
      .filter((other) => other !== side)
      .flatMap((other) => side.flatMap((at) => other.map((from) => ({ at, from, percent: 100 })))),
  );
}

/** Forwards the VPN's broadcasts, and frames for unknown destinations, to the host at `address`. */
async function forward(namespace: string, address: string): Promise<void> {
  const entry = ['00:00:00:00:00:00', 'dev', VPN.link, 'dst', address];
  must(await run('bridge', ['-n', namespace, 'fdb', 'append', ...entry]));
}

async function ip(...args: readonly string[]): Promise<void> {
  must(await run('ip', args));
}
