import { PlatformError } from '../../errors.ts';
import { bareHost, ipBytes, isInNetwork } from '../../lib/outside/ip-address.ts';

const UNUSABLE: readonly (readonly [network: string, kind: string])[] = [
  ['0.0.0.0/8', 'a reserved'],
  ['127.0.0.0/8', 'a loopback'],
  ['169.254.0.0/16', 'a link-local'],
  ['224.0.0.0/4', 'a multicast'],
  ['240.0.0.0/4', 'a reserved'],
  ['::1', 'a loopback'],
  ['::ffff:0:0/96', 'an IPv4-mapped'],
  ['::/96', 'a reserved'],
  ['fe80::/10', 'a link-local'],
  ['ff00::/8', 'a multicast'],
];
const HINT = 'Use one free address of your network, such as 192.168.1.50 or fd00::50';

/**
 * Returns the address in the notation of `os.networkInterfaces`.
 * @throws PlatformError `invalid_params`
 */
export function parseFloatingAddress(text: string): string {
  const bare = bareHost(text.trim());
  const bytes = bare.includes('%') ? null : ipBytes(bare);
  if (bytes === null) {
    const [host = ''] = bare.split('/');
    const hasPrefix = host !== bare && ipBytes(host) !== null;
    throw new PlatformError('invalid_params', `Expected an IP address, got "${text}"`, {
      hint: hasPrefix ? `Leave out the prefix length, which the hosts know: ${host}` : HINT,
    });
  }
  const kind = UNUSABLE.find(([network]) => isInNetwork(bare, network))?.[1];
  if (kind !== undefined)
    throw new PlatformError('invalid_params', `Cannot use ${bare}: it is ${kind} address`, { hint: HINT });
  return bytes.length === 4 ? bytes.join('.') : bareHost(new URL(`http://[${bare}]`).hostname);
}
