import { z } from 'zod';
import { privilegesOf, type Privilege } from './privileges.ts';

/** Docker's word for the address at which a container finds its host. */
export const HOST_GATEWAY = 'host-gateway';
export const HOST_NAME = 'host.docker.internal';
export const EXTRA_HOSTS_MAX = 100;

const address = z.union([z.ipv4(), z.ipv6(), z.literal(HOST_GATEWAY)]);

type Rules = { readonly extraHosts?: readonly string[]; readonly privileges?: readonly Privilege[] };

/** Returns `NAME:ADDRESS`. Docker also takes `=` after the name, and brackets around the address. */
export function normalExtraHost(text: string): string {
  return text.trim().replace(/\s*[:=]\s*\[?(.*?)\]?$/, ':$1');
}

export function splitExtraHost(entry: string): { readonly name: string; readonly address: string } {
  const [name = '', ...rest] = entry.split(':');
  return { name, address: rest.join(':') };
}

export function isExtraHost(entry: string): boolean {
  const parts = splitExtraHost(entry);
  return /^\w[\w.-]{0,252}$/.test(parts.name) && address.safeParse(parts.address).success;
}

/** The setting, and the name that comes with the privilege `host_ports`. */
export function extraHostsOf(rules: Rules): readonly string[] {
  const { extraHosts = [] } = rules;
  const isNamed = extraHosts.some((entry) => splitExtraHost(entry).name === HOST_NAME);
  if (isNamed || privilegesOf(rules, 'host_ports').length === 0) return extraHosts;
  return [...extraHosts, `${HOST_NAME}:${HOST_GATEWAY}`];
}
