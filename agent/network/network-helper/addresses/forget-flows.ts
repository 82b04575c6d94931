import { isIPv6 } from 'node:net';
import { run } from '../run.ts';

/**
 * Makes the kernel forget the flows of an address that has left this host. It decides about NAT only at a flow's first
 * packet. A container's flow that began while the address was local would therefore leave without masquerading, and
 * never get a reply. Never rejects.
 */
export async function forgetFlows(address: string): Promise<void> {
  const family = isIPv6(address) ? 'ipv6' : 'ipv4';
  // A flow is tracked in reverse if the router sent first after the kernel had forgotten it.
  for (const side of ['--orig-dst', '--orig-src'])
    // It fails if there are no such flows, or if conntrack is not installed.
    await run('conntrack', ['-D', '-f', family, side, address]).catch(() => undefined);
}
