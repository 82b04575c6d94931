import { andMore } from '../../../lib/text/list-some.ts';
import { CUT_OFF_ADVICE } from '../../../lib/text/silent-host.ts';

export const DISK_FAULTS = [
  'disk_full',
  'disk_read_only',
  'disk_failing',
  'disk_hung',
  'disk_missing',
] as const;
export const SHORTAGES = ['host_short', 'disk_slow'] as const;
export const HOST_FAULTS = [...DISK_FAULTS, 'peer_not_alive', 'runtime_down', ...SHORTAGES] as const;

const NAMES_MAX = 10;

/** Quotes the first names, and counts the rest. */
export function listed(names: readonly string[]): string {
  const quoted = names.slice(0, NAMES_MAX).map((name) => `"${name}"`);
  return quoted.join(', ') + andMore(names.length - NAMES_MAX);
}

export function cutOffFrom(cutOff: string, hosts: readonly string[]): string {
  return `${cutOff}. It cannot reach ${listed(hosts)}`;
}

export const CUT_OFF_HINT = `${CUT_OFF_ADVICE}. If the silent hosts are really off, start them, or see \`kith help docs/trouble/dead-host.md\``;
