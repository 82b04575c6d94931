import { coversName } from '../../lib/names/covers-name.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { RouterHandle } from '../../interfaces/router.ts';
import { clusterDomain, pairInUse } from '../../ledger/https/cluster-domain.ts';
import type { View } from '../../ledger/view.ts';

export type Ports = Pick<RouterHandle, 'httpPort' | 'httpsPort' | 'webPorts'> & {
  /** Nobody is at home, so people reach `APP.localhost` through SSH, which cannot open port 80 on their computer. */
  readonly isTunnelled?: boolean;
};

/** The ports for URLs and redirects: the cluster's where this host listens on them, and otherwise its own. */
export function urlPorts(
  { webPorts: wanted }: Pick<View, 'webPorts'>,
  { httpPort, httpsPort, webPorts }: Ports,
): { readonly http: number; readonly https: number | null } {
  const ifOpen = (port: number | undefined): number | undefined =>
    webPorts.listening.find((open) => open === port);
  return { http: ifOpen(wanted?.http) ?? httpPort, https: ifOpen(wanted?.https) ?? httpsPort };
}

/**
 * The app's default URL on this peer. Uses https only if the cluster domain's certificate or one of the app's covers the
 * hostname, because browsers do not trust the cluster's CA.
 */
export function webUrl(app: App, domain: string | null, view: View, router: Ports): string {
  const host = `${app.name}.${clusterDomain(view.https) ?? domain ?? 'localhost'}`;
  const isSecure =
    pairInUse(view.https) !== null ||
    [...app.certs.values()].some(({ facts }) => facts.names.some((name) => coversName(name, host)));
  return isSecure ? secureUrl(host, view, router) : plainUrl(host, view, router);
}

export function secureUrl(host: string, view: View, router: Ports, chosenPort?: number | null): string {
  const { http, https } = urlPorts(view, router);
  const port = chosenPort ?? https ?? http;
  return port === 443 ? `https://${host}/` : `https://${host}:${port}/`;
}

export function plainUrl(host: string, view: View, router: Ports): string {
  if (router.isTunnelled === true && host.endsWith('.localhost')) return `http://${host}:${router.httpPort}/`;
  const { http } = urlPorts(view, router);
  // With only `--http 80`, the URL keeps its port, because apps may have stored it in that form.
  return http === 80 && view.webPorts !== null ? `http://${host}/` : `http://${host}:${http}/`;
}
