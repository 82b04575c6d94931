import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { Domain } from '../../ledger/domains/domain-types.ts';
import { clusterDomain } from '../../ledger/https/cluster-domain.ts';
import type { View } from '../../ledger/view.ts';
import { localNameOf } from '../../lib/names/local-name.ts';
import { admitsOnlyHosts } from '../../lib/names/app-urls.ts';
import { directUrl } from './direct-url.ts';
import { plainUrl, secureUrl, webUrl, type Ports } from './web-url.ts';

export type UrlSight = {
  readonly view: View;
  readonly peers: readonly PeerStatus[];
  readonly router: Ports;
  /** The setting `--domain` of this host. */
  readonly hostDomain: string | null;
};

/**
 * The app's address for other devices. Programs store it, so a hostname depends only on settings, and never on which
 * hosts are up or whether a certificate has expired.
 */
export function bestUrl(app: App, sight: UrlSight): string {
  const { view, peers, router, hostDomain } = sight;
  const direct = directUrl(app, view, peers);
  if (direct !== null) return direct;
  const certified = new Set(app.certs.values().flatMap(({ facts }) => facts.names));
  const isCertified = (name: string): boolean =>
    certified.has(name) || certified.has(name.replace(/^[^.]+/, '*'));
  const host = bestHostname(app, sight, isCertified);
  const usual = new URL(webUrl(app, hostDomain, view, router));
  const isSecure =
    isCertified(host) ||
    (host === usual.hostname && usual.protocol === 'https:') ||
    app.redirect !== null ||
    // A program that speaks TLS sets cookies that browsers drop over HTTP.
    (app.routing.get('protocol') ?? 'http') !== 'http';
  return isSecure ? secureUrl(host, view, router, app.redirect?.port) : plainUrl(host, view, router);
}

function bestHostname(
  app: App,
  { view, hostDomain }: UrlSight,
  isCertified: (name: string) => boolean,
): string {
  const onHost = `${app.name}.localhost`;
  if (admitsOnlyHosts(app.routing.get('allow'))) return onHost;
  const custom = [...app.domains.values()].filter(
    ({ hostname }) =>
      !hostname.startsWith('*.') &&
      view.domains.get(hostname) === app.id &&
      !app.routing.has(`redirect:${hostname}`),
  );
  const shared = clusterDomain(view.https) ?? hostDomain;
  return (
    oldest(custom.filter(({ hostname }) => isCertified(hostname))) ??
    (shared === null ? null : `${app.name}.${shared}`) ??
    oldest(custom) ??
    (view.settings.has('local-names') ? localNameOf(app.name) : null) ??
    onHost
  );
}

/** A further domain must not move the app. */
function oldest(domains: readonly Domain[]): string | undefined {
  return domains
    .toSorted((a, b) => a.createdAt - b.createdAt || (a.hostname < b.hostname ? -1 : 1))
    .find(({ hostname }) => URL.canParse(`http://${hostname}`))?.hostname;
}
