/* Reads how the host's network is set up. `root` is the root of the file system. */
import { globSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { textOrEmpty } from '../../../../lib/files/text-or-empty.ts';

const SYSCTL_FILES = ['etc/sysctl.conf', 'etc/sysctl.d/*.conf'];
const MODULE_FILES = ['etc/modules', 'etc/modules-load.d/*.conf'];
const IPV6 = 'proc/sys/net/ipv6/conf';

/** Whether a network with IPv6 would change nothing, or is the dynos' only way out and leaves the host its route. */
export function suitsIpv6(root = '/'): boolean {
  if (['all', 'default'].every((link) => read(root, IPV6, link, 'forwarding') === '1')) return true;
  return ipv4Uplinks(root).length === 0 && ipv6Uplinks(root).some((link) => !needsAdvertisements(root, link));
}

/** The uplinks that ignore their router's advertisements only because Docker has turned on forwarding. */
export function deafUplinks(root = '/'): readonly string[] {
  if (isConfigured(root, SYSCTL_FILES, /^\s*-?net.ipv6.conf.all.forwarding\s*=\s*1/m)) return [];
  if (ipv6Uplinks(root).length > 0) return [];
  const uplinks = ipv4Uplinks(root);
  return globSync('*', { cwd: join(root, 'proc/net/dev_snmp6') }).filter(
    (link) =>
      (uplinks.length === 0 ? !isForContainers(link) : uplinks.includes(link)) &&
      read(root, IPV6, link, 'forwarding') === '1' &&
      needsAdvertisements(root, link),
  );
}

/** Whether the host would send bridged frames through its firewall even without Kith's network. */
export function filtersBridgesAnyway(engineVersion: string, root = '/'): boolean {
  if (engineVersion.localeCompare('27.3', 'en', { numeric: true }) < 0) return true;
  const isSetTo = (value: number): boolean =>
    isConfigured(
      root,
      SYSCTL_FILES,
      new RegExp(`^\\s*-?net.bridge.bridge-nf-call-iptables\\s*=\\s*${value}`, 'm'),
    );
  return isSetTo(1) || (!isSetTo(0) && isConfigured(root, MODULE_FILES, /^\s*br[_-]netfilter\b/m));
}

/** The bridges that connect machines other than Docker's containers. */
export function hostBridges(root = '/'): readonly string[] {
  return globSync('*/brif', { cwd: join(root, 'sys/devices/virtual/net') })
    .map((path) => basename(dirname(path)))
    .filter((name) => /^[\w.-]+$/.test(name) && !isForContainers(name))
    .sort();
}

/** Whether a router advertises itself there, and forwarding makes the kernel ignore it. */
function needsAdvertisements(root: string, link: string): boolean {
  const counters = read(root, 'proc/net/dev_snmp6', link);
  return (
    read(root, IPV6, link, 'accept_ra') === '1' && /^Icmp6InRouterAdvertisements\s+[1-9]/m.test(counters)
  );
}

function isForContainers(link: string): boolean {
  return /^(kith|docker|veth|br-[0-9a-f]{12}$)/.test(link);
}

function ipv4Uplinks(root: string): readonly string[] {
  return read(root, 'proc/net/route').match(/^\S+(?=\t0{8}\t)/gm) ?? [];
}

/** The kernel's own route for unreachable addresses is on `lo`. */
function ipv6Uplinks(root: string): readonly string[] {
  const routes = read(root, 'proc/net/ipv6_route').matchAll(/^0{32} 00 .* (\S+)$/gm);
  return [...routes].flatMap(([, link = 'lo']) => (link === 'lo' ? [] : link));
}

function isConfigured(root: string, files: string[], line: RegExp): boolean {
  return globSync(files, { cwd: root }).some((path) => line.test(read(root, path)));
}

function read(...path: string[]): string {
  return textOrEmpty(join(...path)).trim();
}
