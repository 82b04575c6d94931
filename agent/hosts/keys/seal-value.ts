import { PlatformError } from '../../../src/errors.ts';
import type { SealOwner } from '../../../src/interfaces/local-peer.ts';
import { headOf } from '../../../src/ledger/key-id.ts';
import { exposedHeads } from '../../../src/ledger/thefts/exposed-secrets.ts';
import { isSafeKey } from '../../../src/ledger/thefts/exposed.ts';
import type { View } from '../../../src/ledger/view.ts';
import type { DataKeys } from './data-keys.ts';

/**
 * Seals with the current data key. An exposed value that is set again, as by `compose:up`, keeps its bytes instead, and
 * so stays on the list of exposed secrets.
 */
export function sealIn(
  view: View,
  keys: DataKeys,
  owner: SealOwner,
  name: string,
  value: string,
): Uint8Array {
  if (view.dataKey === null)
    throw new PlatformError('unavailable', 'This host has not joined its cluster yet');
  const unsafe =
    view.thefts === undefined ? [] : Object.keys(keys.export()).filter((key) => !isSafeKey(view, key));
  const before = unsafe
    .map((key) => keys.seal(key, owner, name, value))
    .find((sealed) => exposedHeads(view).has(headOf(sealed)));
  return before ?? keys.seal(view.dataKey, owner, name, value);
}
