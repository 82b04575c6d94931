/* Where a host stands, from its own addresses, routes and firmware. No metadata service or other server is asked. */
import { existsSync, readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { isPublicAddress } from '../../../../../src/lib/outside/address-kind.ts';
import { isInNetwork } from '../../../../../src/lib/outside/ip-address.ts';

export type HostPlace =
  | { readonly tag: 'home' }
  | { readonly tag: 'public'; readonly address: string }
  /** `provider` is null for carrier-grade NAT. */
  | { readonly tag: 'nat'; readonly address: string; readonly provider: string | null };

export type PlaceFacts = {
  /** The addresses of the interface with the default route. IPv6 counts only without such a route for IPv4. */
  readonly uplink: readonly string[];
  /** The vendor, product, asset tag and version that the firmware reports. */
  readonly firmware: readonly string[];
};

/** What providers' virtual machines have in one of those texts. "Google" or "Microsoft" alone could be a laptop. */
const PROVIDERS: readonly (readonly [sign: string, name: string])[] = [
  ['Amazon EC2', 'AWS'],
  // Older types, such as t2, name Xen as their vendor.
  ['.amazon', 'AWS'],
  ['Google Compute Engine', 'Google Cloud'],
  ['7783-7084-3265-9085-8269-3286-77', 'Azure'],
  ['OracleCloud.com', 'Oracle Cloud'],
  ['OpenStack', 'an OpenStack cloud'],
  ['OpenTelekomCloud', 'Open Telekom Cloud'],
  ['HUAWEICLOUD', 'Huawei Cloud'],
  ...['Alibaba Cloud', 'DigitalOcean', 'Hetzner', 'Scaleway', 'UpCloud', 'Vultr'].map(
    (name) => [name, name] as const,
  ),
];
const CARRIER_NAT = '100.64.0.0/10';

export function judgePlace({ uplink, firmware }: PlaceFacts): HostPlace {
  const open = uplink.find(isPublicAddress);
  if (open !== undefined) return { tag: 'public', address: open };
  const [address] = uplink;
  const provider = PROVIDERS.find(([sign]) => firmware.some((text) => text.includes(sign)))?.[1] ?? null;
  if (address === undefined || (provider === null && !isInNetwork(address, CARRIER_NAT)))
    return { tag: 'home' };
  return { tag: 'nat', address, provider };
}

export function readPlaceFacts(): PlaceFacts {
  // The columns are the interface, its destination and its metric; see proc_net(5) and the kernel's `ipv6_route`.
  const ipv4 = defaultRoute('/proc/net/route', ([name, to, , , , , metric, mask]) =>
    to === '00000000' && mask === '00000000' ? { name, metric: Number(metric) } : null,
  );
  const ipv6 = defaultRoute('/proc/net/ipv6_route', ([, bits, , , , metric = '', , , , name]) =>
    bits === '00' && name !== 'lo' ? { name, metric: Number.parseInt(metric, 16) } : null,
  );
  // A container shows its computer's firmware, but has a network that the computer's owner made.
  const fields = existsSync('/run/systemd/container')
    ? []
    : ['sys_vendor', 'product_name', 'chassis_asset_tag', 'bios_version'];
  return {
    uplink: addressesOn(networkInterfaces(), ipv4 ?? ipv6, ipv4 === undefined ? 'IPv6' : 'IPv4'),
    firmware: fields.map((field) => textOf(`/sys/class/dmi/id/${field}`).trim()),
  };
}

/** Node lists an address under its label. OpenVZ puts the public one under `venet0:0`. */
export function addressesOn(
  interfaces: NodeJS.Dict<readonly { readonly address: string; readonly family: string }[]>,
  name: string | undefined,
  family: 'IPv4' | 'IPv6',
): readonly string[] {
  return Object.entries(interfaces)
    .flatMap(([label, all = []]) => (label.split(':')[0] === name ? all : []))
    .flatMap((each) => (each.family === family ? each.address : []));
}

type Route = { readonly name: string | undefined; readonly metric: number };

/** @returns the interface of the preferred route */
function defaultRoute(path: string, parse: (columns: readonly string[]) => Route | null): string | undefined {
  const lines = textOf(path).split('\n');
  return lines.flatMap((line) => parse(line.split(/\s+/)) ?? []).toSorted((a, b) => a.metric - b.metric)[0]
    ?.name;
}

/** IPv6 may be off, and a Raspberry Pi has no DMI. */
function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
