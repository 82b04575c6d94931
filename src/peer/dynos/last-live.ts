import type { DynoLife } from '../../dynos/life/types.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { outcomeOf } from '../../ledger/releases/outcomes/outcome-of.ts';
import { newestReleases } from '../../ledger/releases/release-history.ts';
import type { Release } from '../../ledger/releases/release-types.ts';
import type { WantedSlot } from '../../dynos/placement/types.ts';
import { boundTo, knownSlots, stopsFirst } from '../../dynos/placement/wanted.ts';
import type { PeerState } from '../state.ts';
import { slotOn } from '../../dynos/placement/slot-on.ts';
import { hasErrors } from '../../ledger/releases/outcomes/has-errors.ts';

/** Older releases are on disk, and their slugs have probably been collected. */
const RELEASES_MAX = 20;

/**
 * The last live release, for a slot that only this host can run and whose slug has not arrived. That happens if the host
 * reboots during the download. No release before a live one is chosen, because that one may have migrated the data.
 */
export function lastLiveStart(
  state: PeerState,
  wanted: WantedSlot,
): Pick<DynoLife, 'slot' | 'next' | 'crashes'> | null {
  const isHeld = ({ slug, layers }: WantedSlot): boolean =>
    [slug, ...layers].every((id) => state.blobs.includes(id));
  if (boundTo(wanted) !== state.self || !stopsFirst(wanted) || wanted.isSeat === true || isHeld(wanted))
    return null;
  const { view } = state.fold;
  const app = view.apps.get(wanted.app);
  const live = app?.current === wanted.release ? lastLive(app) : null;
  if (app === undefined || live === null) return null;
  const found = knownSlots(view, { ...app, current: live.id }).find((each) => each.slot === wanted.slot);
  const { arch } = state.identity;
  const slot = found && slotOn(found, arch);
  if (slot === undefined || (slot.arch !== 'any' && slot.arch !== arch) || !isHeld(slot)) return null;
  return { slot, crashes: 0, next: { slug: wanted.slug, stage: 'due', failures: 0 } };
}

function lastLive(app: App): Release | null {
  for (const release of Iterator.from(newestReleases(app)).take(RELEASES_MAX)) {
    const outcome = outcomeOf(app, release);
    if (outcome === null) return null;
    if (outcome.state === 'live' || hasErrors(outcome)) return release;
  }
  return null;
}
