import { registriesOf } from '../../../src/api/deploys/image.ts';
import type { RegistryWay } from '../../../src/interfaces/images.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { registryKey } from '../../../src/ledger/images/registries.ts';
import type { UserEmail } from '../../../src/ledger/values.ts';

/** How a user reaches a registry: with their own login, or else with the shared one. */
export function registryWay(
  localPeer: Pick<LocalPeer, 'view' | 'open'>,
  user: UserEmail,
  host: string,
): RegistryWay & { readonly owner: UserEmail | null } {
  const known = registriesOf(localPeer.view(), user).find((each) => each.host === host);
  const login = known?.login
    ? { ...known.login, password: localPeer.open('cluster', registryKey(known), known.login.password) }
    : null;
  return { host, owner: null, ca: null, isPlainHttp: false, ...known, login };
}
