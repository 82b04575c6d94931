import type { Duty } from '../duty.ts';
import type { View } from '../view.ts';
import { hookFor } from './cluster-domain.ts';
import type { WildcardFailure } from './https-types.ts';

/** A public cluster domain has one permanent duty. A change to any of its settings restarts the duty. */
export function wildcardDuties({ acme, https: { domain, hook } }: View): readonly Duty[] {
  if (acme === null || domain === null || !domain.isOn || domain.authority !== null) return [];
  const dns = hookFor(hook, domain.name);
  if (dns === null) return [];
  return [{ kind: 'wildcard', key: `wildcard/${domain.by}/${acme.by}/${dns.by}` }];
}

/** Why the last order failed, unless the settings have changed since. */
export function wildcardFailure(view: View): WildcardFailure | null {
  const { failure } = view.https;
  return wildcardDuties(view).some(({ key }) => key === failure?.duty) ? failure : null;
}
