import { isInNetwork } from '../outside/ip-address.ts';

/** What the local root is valid for. Devices have installed these lists, so they must not change. */
export const LOCAL_ROOT_DOMAINS = ['local', 'localhost'] as const;
export const LOCAL_ROOT_NETWORKS = [
  '10.0.0.0/8',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.168.0.0/16',
  '::1/128',
  'fc00::/7',
] as const;

/** @param name a lower-case hostname, or an IP address without brackets */
export function isUnderLocalRoot(name: string): boolean {
  return (
    LOCAL_ROOT_DOMAINS.some((domain) => `.${name}`.endsWith(`.${domain}`)) ||
    LOCAL_ROOT_NETWORKS.some((network) => isInNetwork(name, network))
  );
}
