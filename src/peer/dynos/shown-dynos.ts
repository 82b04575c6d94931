import { dynoResource, type DynoResource, type RunningDyno } from '../../api/dynos/dyno.ts';
import type { DynoFact } from '../../facts.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { FORMAT } from '../../ledger/format.ts';
import type { View } from '../../ledger/view.ts';
import { knownSlots } from '../../dynos/placement/wanted.ts';
import { dynosByApp } from '../../lib/reports/dynos-by-app.ts';
import { withoutStandbys } from '../../outcomes/serving-dynos.ts';
import { liveDynos } from '../../lib/reports/live-dynos.ts';

/** The dynos' resources with the marks `standby` and `outdated`. A restart or setting makes no release, so clients cannot tell. */
export function shownDynos(
  view: View,
  app: App,
  peers: readonly PeerStatus[],
  dynos: readonly RunningDyno[],
): readonly DynoResource[] {
  const slots = new Map(knownSlots(view, app).map((each) => [each.slot, each]));
  const isOutdated = ({ slot, generation, size }: DynoFact): boolean =>
    generation !== slots.get(slot)?.generation || size !== slots.get(slot)?.size;
  // An agent of another format may derive other generations.
  const known = peers.flatMap(({ facts }) =>
    facts?.format === FORMAT ? (dynosByApp(facts).get(app.id) ?? []) : [],
  );
  const outdated = new Set(known.filter(isOutdated).map(({ dyno }) => dyno));
  const web = liveDynos(app, peers).filter(({ type }) => type === 'web');
  const routed = withoutStandbys(view, app, web);
  const standbys = new Set(web.flatMap((each) => (routed.includes(each) ? [] : each.dyno)));
  return dynos.map((dyno) => ({
    // The change that replaces a dyno may well be its cure.
    ...dynoResource(view, app, outdated.has(dyno.dyno) ? { ...dyno, hint: undefined } : dyno),
    ...(outdated.has(dyno.dyno) && { outdated: true }),
    ...(standbys.has(dyno.dyno) && { standby: true }),
  }));
}
