import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { must, run, type Ran } from '../../scripts/lib/kith.ts';

export const SERVER = '203.0.113.7';
export const OWNER = '198.51.100.9';

/** Who calls the server, with curl's flag for that source, and the server's address as they see it. */
export const VISITORS = {
  owner: { from: OWNER, to: SERVER },
  stranger: { from: '198.51.100.66', to: SERVER },
  'private neighbour': { from: '10.9.0.66', to: '10.9.0.7' },
  'IPv6 neighbour': { from: '2001:db8::66', to: '[2001:db8::7]' },
  'link-local neighbour': { from: 'rack', to: '[fe80::7]' },
} as const;
export type Visitor = keyof typeof VISITORS;

const WIRE = `ip link add uplink type veth peer name rack netns $0
for address in ${SERVER}/24 10.9.0.7/24; do ip address add $address dev uplink; done
for address in 2001:db8::7/64 fe80::7/64; do ip address add $address dev uplink nodad; done
for address in 203.0.113.1/24 10.9.0.66/24 ${OWNER} 198.51.100.66; do ip -n $0 address add $address dev rack; done
for address in 2001:db8::66/64 fe80::66/64; do ip -n $0 address add $address dev rack nodad; done
ip link set uplink up
ip -n $0 link set rack up
ip route add default via 203.0.113.1
ip -n $0 route add 172.16.0.0/12 via ${SERVER}
# The server's calls to the internet then fail at once.
nsenter --net=/run/netns/$0 sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'`;

/** Connects the test's own network namespace to a provider, whose other customers share the server's link. */
export class ProviderNetwork implements AsyncDisposable {
  readonly #name = `kith-provider-${process.pid}`;
  readonly #relay = createServer((socket) => {
    const child = spawn('nsenter', [`--net=/run/netns/${this.#name}`, 'busybox', 'nc', SERVER, '80']);
    child.stdin.on('error', () => socket.destroy());
    socket.on('error', () => child.kill());
    socket.pipe(child.stdin);
    child.stdout.pipe(socket);
  });

  async start(): Promise<void> {
    must(await run('ip', ['netns', 'add', this.#name]));
    must(await run('sh', ['-ec', WIRE, this.#name]));
    await once(this.#relay.listen(0, '127.0.0.1'), 'listening');
  }

  /** A port on loopback whose connections reach the server's port 80 from the internet. */
  get webPort(): number {
    return (this.#relay.address() as AddressInfo).port;
  }

  /** Runs a program outside the server. */
  outside(...words: readonly string[]): Promise<Ran> {
    return run('nsenter', [`--net=/run/netns/${this.#name}`, ...words]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#relay.close();
    await run('ip', ['link', 'delete', 'uplink']);
    await run('ip', ['netns', 'delete', this.#name]);
  }
}
