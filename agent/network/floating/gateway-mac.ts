import { readFile } from 'node:fs/promises';
import { findLink } from '../lib/network-helper/find-link.ts';

/** The MAC address of the gateway on the address's network, if the kernel knows it. A survey has just asked for it. */
export async function gatewayMac(address: string): Promise<string | null> {
  const found = findLink(address);
  if (found.tag !== 'found') return null;
  const [routes, neighbours] = await Promise.all([readTable('route'), readTable('arp')]);
  const [, , hex = ''] = routes.find(([link, to]) => link === found.link && to === '00000000') ?? [];
  // The kernel prints the address as a little-endian number.
  const gateway = Buffer.from(hex, 'hex').toReversed().join('.');
  const [, , flags, mac = null] = neighbours.find((row) => row[0] === gateway && row[5] === found.link) ?? [];
  return flags === '0x0' ? null : mac;
}

async function readTable(name: string): Promise<readonly (readonly string[])[]> {
  return (await readFile(`/proc/self/net/${name}`, 'utf8')).split('\n').map((line) => line.split(/\s+/));
}
