import type { ReleaseId } from '../../ids.ts';
import type { Register } from '../register.ts';
import { currentOf, type ReleaseGraph } from '../releases/fold-release.ts';
import { isAllOrNothing } from '../releases/release-status.ts';
import type { Canary, CanaryOrder } from './traffic-types.ts';
import { runInstead } from '../outcomes/standing.ts';

type CanaryState = { readonly canary: Register<CanaryOrder | null>; readonly releases: ReleaseGraph };

/** While an order stands, its stable release stays current and each new release replaces the canary. */
export function toCanary({ canary, releases: graph }: CanaryState): Canary | null {
  const order = canary[0]?.value ?? null;
  if (order === null || !graph.releases.has(order.stable) || isOver(order, graph)) return null;
  const { percent } = order;
  const running = (id: ReleaseId): ReleaseId => {
    const release = graph.releases.get(id);
    return release === undefined ? id : runInstead(release);
  };
  const stable = running(order.stable);
  const newest = currentOf(graph) ?? stable;
  const release = isReplaced(order, newest, graph) ? newest : (order.release ?? running(newest));
  return { stable, newest, percent, release: release === stable || percent === 0 ? null : release };
}

/** Add-ons make releases unasked, so their new values must not take an earlier release off trial. */
function isReplaced({ release, after }: CanaryOrder, newest: ReleaseId, { releases }: ReleaseGraph): boolean {
  const isEarlier = (releases.get(release ?? newest)?.number ?? after) < after;
  const later = new Set([newest]);
  for (const id of later) {
    const each = releases.get(id);
    if (each === undefined || each.number <= after) continue;
    if (!isEarlier || each.cause !== 'addon') return true;
    for (const parent of each.parents) later.add(parent);
  }
  return false;
}

/**
 * A rollback ends any canary, because its user wants that release everywhere now. After an abort, any release with its
 * own slug does. A change of config does not, because it would inherit the aborted slug.
 */
function isOver({ after, percent }: CanaryOrder, { byNumber, releases }: ReleaseGraph): boolean {
  for (let number = after + 1; byNumber.has(number); number += 1) {
    for (const id of byNumber.get(number) ?? []) {
      const release = releases.get(id);
      if (release?.status !== 'succeeded') continue;
      if (release.cause === 'rollback' || (percent === 0 && isAllOrNothing(release.cause))) return true;
    }
  }
  return false;
}
