import { isUnderLocalRoot } from '../../src/lib/names/local-root-names.ts';
import { bareHost } from '../../src/lib/outside/ip-address.ts';

export function isAtLocalName(): boolean {
  return isUnderLocalRoot(bareHost(location.hostname));
}

/** The API's port also speaks TLS. Another name or a default port may belong to a proxy that does not. */
export function originForLinks(): string {
  const isUpgraded = !isSecureContext && isAtLocalName() && location.port !== '';
  return isUpgraded ? `https://${location.host}` : location.origin;
}
