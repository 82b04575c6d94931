import { DASHBOARD_NAME } from '../../lib/names/local-name.ts';
import { hostName } from './match-hostname.ts';
import type { RequestHead } from './http1/request-head.ts';
import type { RouteTable } from './table.ts';

/** Where to send a request for `kith.local` that came to a port for apps. Null for other requests. */
export function dashboardLocation(
  { dashboardPort }: RouteTable,
  { host, target }: Pick<RequestHead, 'host' | 'target'>,
  protocol: 'http' | 'https',
): string | null {
  if (dashboardPort === undefined || hostName(host) !== DASHBOARD_NAME) return null;
  const path = target.startsWith('/') ? target : '/';
  return `${asksForHttps(path) ? 'https' : protocol}://${DASHBOARD_NAME}:${dashboardPort}${path}`;
}

/** Only the dashboard's page asks for a password. `/?plain` is for a browser that cannot get past a certificate warning. */
export function asksForHttps(target: string): boolean {
  return /^\/(?:\?(?!plain$)|$)/.test(target);
}
