import { mustWait, write } from './commands-part.ts';
import { tendsReleases } from './homes.ts';
import type { PeerState } from './state.ts';
import type { Work } from './work.ts';
import { fromValues } from '../lib/collections/from-values.ts';
import type { App } from '../ledger/apps/app-types.ts';

/** The delay before merging new heads, since another peer's merge may already be on its way. */
const MERGE_DELAY_MS = 300;

const forkedApps = fromValues(({ id, destroyed, heads }: App) =>
  !destroyed && heads.length > 1 ? [id] : [],
);

/** Merges the release heads left by a network partition, for each app whose home is this peer. */
export function decideMerge(work: Work): void {
  const { state, now } = work;
  if (state.fold.view === state.unforked) return;
  const forked = forkedApps(state.fold.view.apps);
  if (forked.length === 0) {
    state.mergeAt = null;
    state.unforked = state.fold.view;
    return;
  }
  state.mergeAt ??= now.mono + MERGE_DELAY_MS;
  if (now.mono < state.mergeAt) return;
  // Check again later: our merge may be rejected, or an app's home peer may fail before it merges.
  state.mergeAt = now.mono + MERGE_DELAY_MS * 10;
  for (const app of forked) {
    if (!tendsReleases(work, app)) continue;
    // The write that is on its way joins the heads too.
    if (mustWait(work, app)) continue;
    const result = write(work, { type: 'release.merge', app }, { user: 'kith', request: null });
    if (!result.ok) {
      work.effects.push({
        tag: 'alarm',
        text: 'merge refused',
        fields: { app, reason: result.error.message },
      });
    }
  }
}

export function mergeWake(state: PeerState): number {
  return state.mergeAt ?? Infinity;
}
