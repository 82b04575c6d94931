import type { App } from '../../ledger/apps/app-types.ts';
import { misleadingDates, type TimeSpan } from '../../ledger/releases/file-times.ts';
import type { WantedSlot } from '../../dynos/placement/types.ts';
import type { RouteTable } from '../../network/routing/table.ts';
import type { PeerState } from '../state.ts';

/** Every change of a route asks about every dyno, and an old release is read from disk. */
const known = new WeakMap<WantedSlot, Pick<App, 'recent'> & { readonly spans: readonly TimeSpan[] }>();

export function dateFields({ dynos, fold }: PeerState): Pick<RouteTable, 'misleadingDates'> {
  const entries = [...dynos.values()].flatMap(({ dyno, slot }) => {
    const app = slot.type === 'web' ? fold.view.apps.get(slot.app) : undefined;
    const spans = app === undefined ? [] : spansOf(slot, app);
    return spans.length === 0 ? [] : [[dyno, spans] as const];
  });
  return entries.length === 0 ? {} : { misleadingDates: Object.fromEntries(entries) };
}

function spansOf(slot: WantedSlot, app: App): readonly TimeSpan[] {
  const last = known.get(slot);
  if (last?.recent === app.recent) return last.spans;
  const slug = app.releases.get(slot.release)?.slug;
  const spans = slug ? misleadingDates(app, slug) : [];
  known.set(slot, { recent: app.recent, spans });
  return spans;
}
