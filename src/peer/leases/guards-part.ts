/*
 * Tells the guards of dynos on leased volumes when to kill them: at the end of the first of their leases. A dyno that has
 * a guard may be running, so its leases are not released.
 */
import type { LeaseEvent } from '../../dynos/types.ts';
import type { DynoId } from '../../ids.ts';
import { LEASE_MS, newLease, WARNING_MS } from '../../leases/lease.ts';
import { biddersOf, isReplaced, type Bidder, type Mount } from '../../leases/volume-lease.ts';
import { uptimeOf } from '../../step.ts';
import { busyDynos } from '../dynos/busy-dynos.ts';
import { onDyno } from '../dynos/dynos-part.ts';
import type { PeerEvent } from '../events.ts';
import { explainEnd } from './lease-obstacle.ts';
import type { PeerState } from '../state.ts';
import { withEntry, withoutEntry, type Work } from '../work.ts';
import { PROMISE_MS, type LeaseWait } from '../../limits/lease-waits.ts';

/** A local dyno that runs on leased volumes, or is ready to. */
export type Writer = { readonly dyno: DynoId; readonly bidders: readonly Bidder[] };

/** A dyno does not start on a lease that is about to end. */
const LEFT_MS_MIN = 2 * WARNING_MS;

export function localWriters(state: PeerState): readonly Writer[] {
  const formation = busyDynos(state)
    .leased.filter((life) => life.state.tag !== 'fetching' && life.state.tag !== 'crashed')
    .map(({ dyno, slot }) => [dyno, slot.volumes] as const);
  return [...formation, ...state.oneOffMounts]
    .map(([dyno, mounts]) => ({ dyno, bidders: biddersOf(mounts) }))
    .filter(({ bidders }) => bidders.length > 0);
}

export function tendGuards(work: Work, writers: readonly Writer[]): void {
  const { state, now } = work;
  for (const writer of writers) tendGuard(work, writer);
  for (const [dyno, { until }] of state.guards) {
    const hasKilled = uptimeOf(now) >= until + PROMISE_MS - LEASE_MS;
    if (hasKilled && !writers.some((each) => each.dyno === dyno)) dropGuard(work, dyno);
  }
}

export function isGuarded({ guards }: PeerState, { dyno }: Bidder): boolean {
  return guards.values().some(({ leases }) => leases.includes(dyno));
}

/** The dyno must not be running. */
export function dropGuard({ state }: Work, dyno: DynoId): void {
  if (state.guards.has(dyno)) state.guards = withoutEntry(state.guards, dyno);
}

/** A dyno that still runs proves that the last agent did not release its leases, so they last at least `until`. */
export function adoptGuard(
  { state, now }: Work,
  dyno: DynoId,
  mounts: readonly Mount[],
  until: number,
): void {
  const bidders = biddersOf(mounts);
  if (bidders.length === 0) return;
  state.guards = withEntry(state.guards, dyno, { leases: leasesOf(state, { dyno, bidders }), until });
  for (const bidder of bidders) {
    const known = state.leases.get(bidder.dyno);
    if (until <= (known?.until ?? 0)) continue;
    const token = Math.max(state.voter.fences[bidder.slot] ?? 0, known?.token ?? 0, Math.floor(now.wall)) + 1;
    state.leases = withEntry(state.leases, bidder.dyno, newLease({ ...bidder, token }, until));
  }
}

export function onOneOffMounts(work: Work, event: PeerEvent & { tag: 'mounted' | 'unmounted' }): void {
  const { state } = work;
  if (event.tag === 'mounted') {
    state.oneOffMounts = withEntry(state.oneOffMounts, event.dyno, event.mounts);
    if (event.leasedUntil !== undefined) adoptGuard(work, event.dyno, event.mounts, event.leasedUntil);
  } else {
    state.oneOffMounts = withoutEntry(state.oneOffMounts, event.dyno);
    if (event.hasExited) dropGuard(work, event.dyno);
  }
}

function tendGuard(work: Work, writer: Writer): void {
  const { state } = work;
  const { dyno, bidders } = writer;
  const now = uptimeOf(work.now);
  const guard = state.guards.get(dyno);
  const leases = leasesOf(state, writer);
  const endOf = (lease: DynoId): number => state.leases.get(lease)?.until ?? -Infinity;
  const until = Math.min(...leases.map(endOf));
  const replaced = bidders.find((bidder) => isReplaced(state.fold, bidder));
  if (replaced === undefined && until > (guard?.until ?? now + LEFT_MS_MIN)) {
    const token = state.leases.get(dyno)?.token;
    state.guards = withEntry(state.guards, dyno, { ...guard, leases, until });
    tell(work, dyno, { tag: 'leased', until, ...(token !== undefined && { token }) });
  } else if (guard === undefined) {
    const why = whyUnleased(state, bidders);
    if (why !== null) onDyno(work, dyno, { tag: 'leaseDenied', why });
  } else if (guard.isEnding !== true) {
    const ending = replaced ?? bidders.find((bidder) => now >= endOf(bidder.dyno) - WARNING_MS);
    if (ending === undefined) return;
    state.guards = withEntry(state.guards, dyno, { ...guard, isEnding: true });
    tell(work, dyno, { tag: 'leaseEnding', why: explainEnd(state, ending) });
  }
}

/** Why the last bid for one of these leases failed. */
export function whyUnleased({ leases }: PeerState, bidders: readonly Bidder[]): LeaseWait | null {
  return bidders.flatMap(({ dyno }) => leases.get(dyno)?.why ?? [])[0] ?? null;
}

function leasesOf({ dynos }: PeerState, { dyno, bidders }: Writer): readonly DynoId[] {
  return [...bidders.map((each) => each.dyno), ...(dynos.get(dyno)?.slot.singleton === true ? [dyno] : [])];
}

function tell(work: Work, dyno: DynoId, event: LeaseEvent): void {
  if (work.state.oneOffMounts.has(dyno)) work.effects.push({ tag: 'oneOffLease', dyno, event });
  else onDyno(work, dyno, event);
}
