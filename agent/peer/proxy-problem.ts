import { isIP } from 'node:net';
import { closedKind } from '../../src/lib/outside/address-kind.ts';
import type { UntrustedProxy } from '../../src/interfaces/router.ts';
import type { Problem } from '../../src/monitoring/problems/problem-types.ts';
import { problem } from '../../src/monitoring/problems/problem.ts';

const FORGOTTEN_MS = 3_600_000;

/** Reports an untrusted proxy in front of the router, which hides client details from apps. `now` is wall-clock ms. */
export function proxyProblem(
  name: string,
  seen: UntrustedProxy | null,
  now: number,
  trusted: readonly string[] = [],
): Problem | null {
  if (seen === null || now - seen.atMs > FORGOTTEN_MS || isIP(seen.address) === 0) return null;
  // Strip the zone from a link-local address.
  const [address = ''] = seen.address.split('%');
  // The scheme that a proxy on loopback reports is trusted by default.
  const isHere = closedKind(address) === 'loopback';
  return problem('proxy_not_trusted', { host: name, address, isHere, trusted });
}
