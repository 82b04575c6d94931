import type { View } from '../view.ts';
import { clusterDomain } from './cluster-domain.ts';

/** Endings that public DNS does not resolve. */
const PRIVATE_ENDING =
  /(?:^|\.)(?:localhost|local|localdomain|lan|home|corp|internal|intranet|private|test|home\.arpa)$/;

export function hasPrivateEnding(name: string): boolean {
  return PRIVATE_ENDING.test(name);
}

/** The cluster domain, if it has a public certificate. */
export function publicDomain({ https }: Pick<View, 'https'>): string | null {
  return https.domain?.authority == null ? clusterDomain(https) : null;
}

/**
 * The suffixes whose `APP.SUFFIX` names the setting `private-names` keeps inside the home network. A cluster domain is
 * private unless it has a public certificate.
 * @param hostDomain the setting `--domain` of one host
 */
export function privateSuffixes(
  { https }: Pick<View, 'https'>,
  hostDomain: string | null,
): readonly string[] {
  const domain = clusterDomain(https);
  return [
    'localhost',
    'local',
    ...(domain !== null && https.domain?.authority != null ? [domain] : []),
    ...(hostDomain !== null && hasPrivateEnding(hostDomain) ? [hostDomain] : []),
  ];
}
