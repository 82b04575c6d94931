import { isLoopback } from '../../place.ts';

export type AppUrls = {
  readonly name: string;
  readonly web_url: string;
  readonly local_url?: string | undefined;
  readonly best_url: string;
};

/** The URL to show first. */
export function urlToOpen(app: AppUrls): string {
  return isUnannounced(app) ? defaultUrl(app) : app.best_url;
}

/** The best of the URLs with the app's name, which are those that have a form `PORT-APP`. */
export function defaultUrl({ web_url, local_url }: AppUrls): string {
  return isOnlyForHosts(web_url) ? (local_url ?? web_url) : web_url;
}

/** The cluster uses `APP.local`, but the responding host has no local network, or another device has the name. */
export function isUnannounced({ name, best_url, local_url }: AppUrls): boolean {
  return local_url === undefined && new URL(best_url).hostname === `${name}.local`;
}

export function isOnlyForHosts(url: string): boolean {
  return new URL(url).hostname.endsWith('.localhost');
}

/** @param allow the value of the routing rule */
export function admitsOnlyHosts(allow: string | undefined): boolean {
  return allow?.split(',').every((network) => isLoopback(network.replace(/\/.*/, ''))) === true;
}

/** One line for each default URL besides `urlToOpen`. */
export function otherUrlLines(app: AppUrls): readonly string[] {
  const first = new URL(urlToOpen(app)).hostname;
  const line = (label: string, url: string | undefined): readonly string[] =>
    url === undefined || new URL(url).hostname === first ? [] : [`${label}: ${url}`];
  return [
    ...line('On the local network', app.local_url),
    ...line(isOnlyForHosts(app.web_url) ? 'On a host' : 'Also at', app.web_url),
  ];
}
