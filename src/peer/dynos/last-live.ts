import type { DynoLife } from '../../dynos/life/types.ts';
import type { Release } from '../../ledger/releases/release-types.ts';
import type { WantedSlot } from '../../dynos/placement/types.ts';
import { boundTo, knownSlots, stopsFirst } from '../../dynos/placement/wanted.ts';
import type { PeerState } from '../state.ts';
import { blobsOfSlot, slotOn } from '../../dynos/placement/slot-on.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import {
  endangersData,
  otherCodeSince,
  readyFallback,
  withFallbackCurrent,
} from '../../ledger/outcomes/fallback.ts';
import { slugOn } from '../../ledger/releases/variants.ts';
import { neededBlobsOf } from '../../ledger/releases/slug-stack.ts';
import { filesKey } from '../../lib/names/files-key.ts';

const WITHOUT_START = ['unplaced', 'timeout'];

/**
 * The fallback, for a slot that only this host can run and whose slug has not arrived. That happens if the host
 * reboots during the download. Newer code that may have run here rules this out, because it may have migrated the data.
 */
export function lastLiveStart(
  state: PeerState,
  wanted: WantedSlot,
): Pick<DynoLife, 'slot' | 'next' | 'crashes'> | null {
  const isHeld = (slot: WantedSlot): boolean =>
    blobsOfSlot(slot).every((id) => id === slot.root || state.blobs.includes(id));
  if (boundTo(wanted) !== state.self || !stopsFirst(wanted) || wanted.isSeat === true || isHeld(wanted))
    return null;
  const { view } = state.fold;
  const app = view.apps.get(wanted.app);
  const live = app?.current === wanted.release ? readyFallback(app) : undefined;
  if (app === undefined || live === undefined) return null;
  if (endangersData(app, live) && otherCodeSince(app, live).some((each) => mayHaveRun(state, app, each)))
    return null;
  const found = knownSlots(view, withFallbackCurrent(app, live)).find((each) => each.slot === wanted.slot);
  const { arch } = state.identity;
  const slot = found && slotOn(found, arch);
  if (slot === undefined || (slot.arch !== 'any' && slot.arch !== arch) || !isHeld(slot)) return null;
  return { slot, crashes: 0, next: { slug: filesKey(wanted), stage: 'due', failures: 0 } };
}

/** Its slug is here, or its dynos were seen to fail, perhaps on the volume's former host. */
function mayHaveRun({ fold, blobs, identity }: PeerState, app: App, release: Release): boolean {
  const slug = release.slug && slugOn(app, release.slug, identity.arch);
  if (slug !== null && neededBlobsOf(fold.view, slug).every((id) => blobs.includes(id))) return true;
  return (release.launches ?? []).some(({ failure }) => !WITHOUT_START.includes(failure?.cause ?? ''));
}
