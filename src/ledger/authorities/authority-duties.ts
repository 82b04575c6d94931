import type { Duty } from '../duty.ts';
import { isExposed, mayReplace } from '../thefts/exposed.ts';
import type { Sealed } from '../values.ts';
import type { View } from '../view.ts';

type Keyed = { readonly key: Sealed };

/** The account has a separate duty, because only its replacement needs the internet. */
export function authorityDuties(view: View): readonly Duty[] {
  const dutyFor = (kind: Duty['kind'], ...keys: readonly (Keyed | null | undefined)[]): readonly Duty[] =>
    keys.some((each) => needsNewKey(view, each))
      ? [{ kind, key: `${kind}/${view.dataKey}`, needsDisk: true }]
      : [];
  return [...dutyFor('authority', view.ca, view.https.domain?.authority), ...dutyFor('account', view.acme)];
}

/** Whether a stolen host has the key, and Kith can replace it now. */
export function needsNewKey(view: View, holder: Keyed | null | undefined): boolean {
  return holder != null && mayReplace(view) && isExposed(view, holder.key);
}

/** An order waits for the new account, because the thief could revoke what the old one orders. */
export function needsNewOrder(view: View, certificate: Keyed | null): boolean {
  return needsNewKey(view, certificate) && !needsNewKey(view, view.acme);
}
