/* Where a host stands, from its own addresses, routes and firmware. No metadata service or other server is asked. */
import { existsSync, readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { isPublicAddress } from '../src/lib/outside/address-kind.ts';
import { isInNetwork } from '../src/lib/outside/ip-address.ts';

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

/** `to` is a CIDR block, and `link` the name of an interface. */
export type Route = { readonly link: string; readonly to: string; readonly metric: number };

const [ALL_IPV4, ALL_IPV6] = ['0.0.0.0/0', '::/0'];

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
export const CARRIER_NAT = '100.64.0.0/10';

export function judgePlace({ uplink, firmware }: PlaceFacts): HostPlace {
  const open = uplink.find(isPublicAddress);
  if (open !== undefined) return { tag: 'public', address: open };
  const [address] = uplink;
  const provider = PROVIDERS.find(([sign]) => firmware.some((text) => text.includes(sign)))?.[1] ?? null;
  if (address === undefined || (provider === null && !isInNetwork(address, CARRIER_NAT)))
    return { tag: 'home' };
  return { tag: 'nat', address, provider };
}

export function readPlaceFacts(routes: readonly Route[] = readRoutes()): PlaceFacts {
  const route = defaultRoute(routes);
  // A container shows its computer's firmware, but has a network that the computer's owner made.
  const fields = existsSync('/run/systemd/container')
    ? []
    : ['sys_vendor', 'product_name', 'chassis_asset_tag', 'bios_version'];
  return {
    uplink: addressesOn(networkInterfaces(), route?.link, route?.to === ALL_IPV4 ? 'IPv4' : 'IPv6'),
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

/** The preferred way to the internet. IPv6 counts only without one for IPv4. */
export function defaultRoute(routes: readonly Route[]): Route | undefined {
  const best = (all: string): Route | undefined =>
    routes.filter(({ to }) => to === all).toSorted((a, b) => a.metric - b.metric)[0];
  return best(ALL_IPV4) ?? best(ALL_IPV6);
}

/** For the columns, see proc_net(5) and the kernel's `ipv6_route`. IPv4 has only the main table, in little-endian hex. */
export function readRoutes(): readonly Route[] {
  const rows = (path: string): readonly (readonly string[])[] =>
    (textOf(path).match(/^.*[\da-f]{8}.*$/gim) ?? []).map((line) => line.split(/\s+/));
  const ipv4 = rows('/proc/net/route').map(([link = '', to = '', , , , , metric, mask = '']) => {
    const bits = Number.parseInt(mask, 16).toString(2).replaceAll('0', '').length;
    return { link, to: `${Buffer.from(to, 'hex').toReversed().join('.')}/${bits}`, metric: Number(metric) };
  });
  const ipv6 = rows('/proc/net/ipv6_route').map(
    ([to = '', bits = '', , , , metric = '', , , , link = '']) => ({
      link,
      to: `${/[^0]/.test(to) ? to.replace(/.{4}(?!$)/g, '$&:') : '::'}/${Number.parseInt(bits, 16)}`,
      metric: Number.parseInt(metric, 16),
    }),
  );
  return [...ipv4, ...ipv6].filter(({ link }) => link !== 'lo');
}

/** IPv6 may be off, and a Raspberry Pi has no DMI. */
function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
