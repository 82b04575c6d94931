import { PlatformError } from '../../src/errors.ts';
import type { DynoId } from '../../src/ids.ts';
import type { Sealed } from '../../src/ledger/values.ts';
import type { View } from '../../src/ledger/view.ts';
import type { PeerState } from '../../src/peer/state.ts';
import type { WantedSlot } from '../../src/dynos/placement/types.ts';
import { HTTP2_SETTING, speaksHttp2 } from '../../src/network/routing/http2/setting.ts';
import type { DataKeys } from '../hosts/keys/data-keys.ts';

/** The local dynos to which the router speaks HTTP/2. */
export function http2Dynos({ dynos, fold }: PeerState, keys: DataKeys): readonly DynoId[] {
  return [...dynos.values()].filter(({ slot }) => isHttp2Slot(slot, fold.view, keys)).map(({ dyno }) => dyno);
}

export function isHttp2Slot(slot: WantedSlot, view: View, keys: DataKeys): boolean {
  return speaksHttp2(settingOf(slot, view, keys), slot.type);
}

/** Every change of a route asks about every dyno, and an old release is read from disk. */
const sealedSettings = new WeakMap<WantedSlot, Sealed | null>();

function settingOf(slot: WantedSlot, view: View, keys: DataKeys): string {
  const { app } = slot;
  const release = sealedSettings.has(slot) ? undefined : view.apps.get(app)?.releases.get(slot.release);
  if (release !== undefined) sealedSettings.set(slot, release.config.get(HTTP2_SETTING)?.value ?? null);
  const sealed = sealedSettings.get(slot) ?? null;
  try {
    return sealed === null ? '' : keys.open(app, HTTP2_SETTING, sealed);
  } catch (error) {
    // Without the data key, the dyno cannot start either.
    if (error instanceof PlatformError) return '';
    throw error;
  }
}
