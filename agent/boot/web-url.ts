import { coversName } from '../../src/names/covers-name.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import type { RouterHandle } from '../../src/interfaces/router.ts';
import { clusterDomain, pairInUse } from '../../src/ledger/https/cluster-domain.ts';
import type { Https } from '../../src/ledger/https/https-types.ts';

/**
 * The app's default URL on this peer. Uses https only if the cluster domain's certificate or one of the app's covers the
 * hostname, because browsers do not trust the cluster's CA.
 */
export function webUrl(
  app: App,
  domain: string | null,
  https: Https,
  { httpPort, httpsPort }: Pick<RouterHandle, 'httpPort' | 'httpsPort'>,
): string {
  const host = `${app.name}.${clusterDomain(https) ?? domain ?? 'localhost'}`;
  const isSecure =
    pairInUse(https) !== null ||
    [...app.certs.values()].some(({ facts }) => facts.names.some((name) => coversName(name, host)));
  if (!isSecure) return `http://${host}:${httpPort}/`;
  const port = httpsPort ?? httpPort;
  return port === 443 ? `https://${host}/` : `https://${host}:${port}/`;
}
