/*
 * Tells the guards of dynos on volumes when to kill them: at the end of the first of their leases, or never. A dyno that
 * has a guard may be running, so its leases are not released.
 */
import type { LeaseEvent } from '../../dynos/life/types.ts';
import type { DynoId } from '../../ids.ts';
import { LEASE_MS, WARNING_MS, type Guard } from '../../dynos/leases/lease.ts';
import { isReplaced, leaseKeyOf, type Mount } from '../../dynos/leases/volume-lease.ts';
import { failsOver } from '../../ledger/volumes/holders.ts';
import { PROMISE_MS, type LeaseWait } from '../../lib/limits/lease-waits.ts';
import { hasGuard } from '../../lib/limits/needs-lease.ts';
import { uptimeOf } from '../../step.ts';
import { busyDynos } from '../dynos/busy-dynos.ts';
import { onDyno } from '../dynos/dynos-part.ts';
import type { PeerEvent } from '../events.ts';
import type { PeerState } from '../state.ts';
import { withEntry, withoutEntry, type Work } from '../work.ts';
import {
  awaitsFormerWriter,
  isYielded,
  leaseEndOf,
  mirroredAt,
  pledgeOf,
  whyNoLease,
} from './volume-terms.ts';

/** A local dyno that runs on volumes under a guard, or is ready to. */
export type Writer = { readonly dyno: DynoId; readonly mounts: readonly Mount[] };

/** A dyno does not start on a lease that is about to end. */
const LEFT_MS_MIN = 2 * WARNING_MS;
/** How long a dyno may go on if its peer finds that it should have had a lease, because its disk has lost a vote. */
const GRACE_MS = 10_000;

export function localWriters(state: PeerState): readonly Writer[] {
  const formation = busyDynos(state)
    .leased.filter((life) => life.state.tag !== 'fetching' && life.state.tag !== 'crashed')
    .map(({ dyno, slot }) => [dyno, slot.volumes] as const);
  return [...formation, ...state.oneOffMounts].flatMap(([dyno, mounts]) =>
    mounts.some(hasGuard) ? { dyno, mounts } : [],
  );
}

/** Returns the uptime from which a guard needs care again. */
export function tendGuards(work: Work, writers: readonly Writer[]): number {
  const { state } = work;
  const now = uptimeOf(work.now);
  for (const writer of writers) tendGuard(work, writer);
  const running = new Set(writers.map(({ dyno }) => dyno));
  for (const [dyno, guard] of state.guards) {
    if (running.has(dyno)) continue;
    if (now >= guard.until + PROMISE_MS - LEASE_MS) dropGuard(work, dyno);
    // Nobody saw this dyno exit, and its guard would not hear of a later lease.
    else if (guard.until > now + LEASE_MS) setGuard(work, dyno, { ...guard, until: now });
  }
  if (writers.some(({ dyno }) => !state.guards.has(dyno))) return now;
  return Math.min(...state.guards.values().map(({ until }) => until - WARNING_MS));
}

export function isGuarded({ guards }: PeerState, key: DynoId): boolean {
  return guards.values().some(({ leases }) => leases.includes(key));
}

/** The dyno must not be running. */
export function dropGuard({ state }: Work, dyno: DynoId): void {
  if (state.guards.has(dyno)) state.guards = withoutEntry(state.guards, dyno);
}

export function adoptGuard({ state }: Work, dyno: DynoId, mounts: readonly Mount[], until: number): void {
  if (!mounts.some(hasGuard)) return;
  state.guards = withEntry(state.guards, dyno, { leases: leasesOf(state, { dyno, mounts }), until });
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

/** Why one of these mounts has no lease. */
export function whyUnleased(state: PeerState, mounts: readonly Mount[]): LeaseWait | null {
  return mounts.flatMap((mount) => whyNoLease(state, mount) ?? [])[0] ?? null;
}

function tendGuard(work: Work, writer: Writer): void {
  const { state } = work;
  const { dyno, mounts } = writer;
  const now = uptimeOf(work.now);
  const guard = state.guards.get(dyno);
  const ends = mounts.map((mount) => endFor(work, mount, guard));
  const own = state.leases.get(dyno)?.until ?? guard?.until ?? -Infinity;
  const until = Math.min(...ends, isSingleton(state, dyno) ? own : Infinity);
  if (guard === undefined) {
    if (mounts.some((mount) => awaitsFormerWriter(state, mount, now))) return;
    if (until > now + LEFT_MS_MIN) return setGuard(work, dyno, { leases: leasesOf(state, writer), until });
    const why = whyUnleased(state, mounts);
    if (why !== null) onDyno(work, dyno, { tag: 'leaseDenied', why });
    return;
  }
  // The guard has killed its dyno, or its file is lost. Either way, it obeys no new end.
  const isDeaf = now >= guard.until;
  const taken = mounts.find((mount) => isReplaced(state.fold, mount) || isYielded(state, mount));
  const ending =
    taken ??
    mounts.find((mount, at) => now >= (ends[at] ?? 0) - WARNING_MS || (isDeaf && mayFailOver(state, mount)));
  if (until !== guard.until && !isDeaf) setGuard(work, dyno, { ...guard, until });
  if (ending === undefined || guard.isEnding === true) return;
  state.guards = withEntry(state.guards, dyno, { ...guard, ...state.guards.get(dyno), isEnding: true });
  tell(work, dyno, { tag: 'leaseEnding', why: explainEnd(state, ending, taken !== undefined) });
}

function explainEnd(state: PeerState, mount: Mount, isTakenOver: boolean): string {
  const volume = mirroredAt(state, mount)?.volume;
  const lease = `the lease of ${volume === undefined ? 'a volume' : `volume "${volume.name}"`}`;
  return isTakenOver ? `Another copy takes over ${lease}` : `Too few hosts renewed ${lease}`;
}

/** Without a new lease, a guard keeps the end that it has. */
function endFor({ state, now }: Work, mount: Mount, guard: Guard | undefined): number {
  const end = leaseEndOf(state, mount);
  if (guard === undefined || end > uptimeOf(now)) return end;
  const volume = mirroredAt(state, mount)?.volume;
  const roles = volume && pledgeOf(state, volume)?.roles;
  const isBound = roles?.isInSync === true || isYielded(state, mount);
  return guard.until === Infinity && isBound ? uptimeOf(now) + GRACE_MS : guard.until;
}

function mayFailOver(state: PeerState, mount: Mount): boolean {
  const volume = mirroredAt(state, mount)?.volume;
  return volume !== undefined && failsOver(volume);
}

function setGuard(work: Work, dyno: DynoId, guard: Guard): void {
  const { state } = work;
  const token = state.leases.get(dyno)?.token;
  state.guards = withEntry(state.guards, dyno, guard);
  tell(work, dyno, { tag: 'leased', until: guard.until, ...(token !== undefined && { token }) });
}

function leasesOf(state: PeerState, { dyno, mounts }: Writer): readonly DynoId[] {
  return [...mounts.map(leaseKeyOf), ...(isSingleton(state, dyno) ? [dyno] : [])];
}

function isSingleton({ dynos }: PeerState, dyno: DynoId): boolean {
  return dynos.get(dyno)?.slot.singleton === true;
}

function tell(work: Work, dyno: DynoId, event: LeaseEvent): void {
  if (work.state.oneOffMounts.has(dyno)) work.effects.push({ tag: 'oneOffLease', dyno, event });
  else onDyno(work, dyno, event);
}
