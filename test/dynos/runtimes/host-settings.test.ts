import { expect, test } from 'vitest';
import {
  deafUplinks,
  filtersBridgesAnyway,
  hostBridges,
  suitsIpv6,
} from '../../../agent/dynos/runtimes/docker/side-effects/host-settings.ts';
import { writeFiles } from '../../deploys/compose/folder.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

type Files = Record<string, string>;

const IPV4_ROUTE = { 'proc/net/route': 'eth0\t00000000\t0101A8C0\n' };
const ipv6Route = (link: string): Files => ({
  'proc/net/ipv6_route': `${'0'.repeat(32)} 00 00000003   ${link}\n`,
});
const forwarding = (link: string): Files => ({
  [`proc/sys/net/ipv6/conf/${link}/forwarding`]: '1\n',
  [`proc/sys/net/ipv6/conf/${link}/accept_ra`]: '1\n',
  [`proc/net/dev_snmp6/${link}`]: 'Icmp6InRouterAdvertisements  \t3\n',
});

async function onHost<T>(files: Files, look: (root: string) => T): Promise<T> {
  await using dir = await tempDir();
  writeFiles(dir.path, files);
  return look(dir.path);
}

test.each<[string, boolean, Files]>([
  ['has both kinds of routes', false, { ...IPV4_ROUTE, ...ipv6Route('eth0') }],
  ['is offline', false, ipv6Route('lo')],
  ['has only IPv6', true, ipv6Route('eth0')],
  ['would lose its only route', false, { ...ipv6Route('eth0'), ...forwarding('eth0') }],
  ['forwards IPv6', true, { ...IPV4_ROUTE, ...forwarding('all'), ...forwarding('default') }],
])('dynos get IPv6 on a host that %s: %s', async (_, expected, files) => {
  expect(await onHost(files, suitsIpv6)).toBe(expected);
});

test.each<[string, Files, string[]]>([
  ['has lost its route', {}, ['eth0']],
  ['has a route', ipv6Route('eth0'), []],
  ['refuses advertisements', { 'proc/sys/net/ipv6/conf/eth0/accept_ra': '0\n' }, []],
  ['is a router', { 'etc/sysctl.d/a.conf': 'net.ipv6.conf.all.forwarding = 1\n' }, []],
])('finds the uplinks to repair on a host that %s', async (_, files, expected) => {
  const host = { ...IPV4_ROUTE, ...forwarding('eth0'), ...forwarding('eth1'), ...files };
  expect(await onHost(host, deafUplinks)).toEqual(expected);
});

test.each<[string, Files, boolean]>([
  ['27.2.1', {}, true],
  ['27.3.0', {}, false],
  ['28.5.2+dfsg4', { 'etc/modules': '# br_netfilter\n' }, false],
  ['29.0.0', { 'etc/modules': 'br_netfilter\n' }, true],
  ['29.0.0', { 'etc/sysctl.conf': 'net.bridge.bridge-nf-call-iptables=1' }, true],
  [
    '29.0.0',
    { 'etc/modules': 'br_netfilter', 'etc/sysctl.conf': 'net.bridge.bridge-nf-call-iptables=0' },
    false,
  ],
])('Docker %s with %j filters bridges without Kith: %s', async (version, files, expected) => {
  expect(await onHost(files, (root) => filtersBridgesAnyway(version, root))).toBe(expected);
});

test("tells the host's bridges from Docker's", async () => {
  const names = ['br0', 'br-lan', 'br-0123456789ab', 'docker0', 'kith0'];
  const files = Object.fromEntries(names.map((name) => [`sys/devices/virtual/net/${name}/brif/port`, '']));
  expect(await onHost(files, hostBridges)).toEqual(['br-lan', 'br0']);
});
