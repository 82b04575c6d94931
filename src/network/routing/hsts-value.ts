import type { Hsts } from '../../ledger/traffic/traffic-types.ts';

/** The value of `Strict-Transport-Security` (RFC 6797 6.1). */
export function hstsValue({ seconds, subdomains, preload }: Hsts): string {
  return `max-age=${seconds}${subdomains ? '; includeSubDomains' : ''}${preload ? '; preload' : ''}`;
}
