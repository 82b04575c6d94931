import { notFound, PlatformError } from '../../errors.ts';
import { mustApp } from '../apps/decide-app.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import type { AddressCommand } from './address-types.ts';

const ADDRESSES_MAX = 64;

export function setAddress(fold: Fold, { address, follows, isSet }: AddressCommand): readonly OpDraft[] {
  const { view, state } = fold;
  const known = view.addresses.get(address);
  if (!isSet && known === undefined) {
    throw notFound('address', `${address} is not a floating address of this cluster`, 'See `kith addresses`');
  }
  if (isSet && follows !== null) mustApp(fold, follows);
  if (isSet && known !== undefined) {
    if (known.app === follows) return [];
    const owner = known.app === null ? 'the cluster' : `the app "${view.apps.get(known.app)?.name}"`;
    throw new PlatformError('conflict', `${address} already belongs to ${owner}`, {
      hint: `Remove it first: kith addresses:remove ${address}`,
    });
  }
  if (isSet && view.addresses.size >= ADDRESSES_MAX) {
    throw new PlatformError('conflict', `The cluster has reached the limit of ${ADDRESSES_MAX} addresses`, {
      hint: 'Remove one with `kith addresses:remove ADDRESS`',
    });
  }
  const parents = headsOf(state.addresses.get(address));
  return [{ parents, body: { kind: 'address.set', address, follows, isSet } }];
}
