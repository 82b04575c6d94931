import type { DynoLife } from '../../dynos/life/types.ts';
import type { DynoId, PeerId } from '../../ids.ts';
import { LEASE_MS, newLease, RENEW_MS, RETRY_MS, ROUND_MS, WARNING_MS } from '../../dynos/leases/lease.ts';
import type { Lease, LeaseAsk, LeaseMessage, LeaseVote, Round } from '../../dynos/leases/lease.ts';
import { releasePromise } from '../../dynos/leases/voter.ts';
import type { WantedSlot } from '../../dynos/placement/types.ts';
import { uptimeOf } from '../../step.ts';
import { busyDynos } from '../dynos/busy-dynos.ts';
import { onDyno } from '../dynos/dynos-part.ts';
import { dropGuard, isGuarded, localWriters, tendGuards } from './guards-part.ts';
import { awaitsLease } from './leased-writers.ts';
import type { PeerState } from '../state.ts';
import { explainDefeat, leaseObstacle } from './lease-obstacle.ts';
import { COUNT_MAX } from '../parsing/read-fields.ts';
import { answerAsk, followElectorate, releaseBid, tellVoters } from './voter-part.ts';
import { isMadeFrom, random, withEntry, withoutEntry, type Work } from '../work.ts';
import type { LeaseWait } from '../../lib/limits/lease-waits.ts';
import { distanceMs } from '../../hosts/membership/round-trips.ts';
import { travelMs } from '../../hosts/membership/timing.ts';
import { verdictOf } from '../../hosts/membership/membership.ts';
import { hasGuard } from '../../lib/limits/needs-lease.ts';
import { askForPledges } from './pledges-part.ts';

/** The resolution of /proc/uptime. */
const UPTIME_STEP_MS = 10;

/** Obtains and renews the leases of this peer's singleton dynos and volumes; see `src/dynos/leases/lease.ts`. */
export function tendLeases(work: Work): void {
  const { state, now } = work;
  followElectorate(work);
  const { fold, dynos, oneOffMounts, leases, pledges, guards, stopping, facts, own, formats } = state;
  const from = [fold, dynos, oneOffMounts, leases, pledges, guards, stopping, facts, own, formats];
  const uptime = uptimeOf(now);
  if (
    state.leasesRest === null ||
    uptime >= state.leasesRest.until ||
    !isMadeFrom(state.leasesRest.from, from)
  )
    state.leasesRest = { from, until: tendAll(work) };
  const restMs = state.leasesRest.until - uptime;
  state.leaseAt = now.mono + (restMs > 0 ? restMs + UPTIME_STEP_MS : RETRY_MS);
}

/** Returns the uptime before which time alone changes nothing. Only pledged leases rest: others need every step. */
function tendAll(work: Work): number {
  const { state } = work;
  const writers = localWriters(state);
  for (const lease of state.leases.values()) {
    if (state.dynos.has(lease.dyno) || isGuarded(state, lease.dyno)) continue;
    // A singleton that was started, and whose exit nobody saw, may still run. Its lease must run out.
    if (lease.until === null) releaseBid(work, lease);
    state.leases = withoutEntry(state.leases, lease.dyno);
  }
  const renewAt = askForPledges(work);
  let mayRest = true;
  for (const life of busyDynos(state).leased) {
    if (life.slot.singleton !== true || life.state.tag === 'fetching' || life.state.tag === 'crashed')
      continue;
    tendSingleton(work, life, state.leases.get(life.dyno) ?? firstLease(work, life));
    mayRest = false;
  }
  const warnAt = tendGuards(work, writers);
  return mayRest ? Math.min(renewAt, warnAt) : -Infinity;
}

/** Lets the next dyno start without waiting for the lease to run out. */
export function releaseExited(work: Work, dyno: DynoId): void {
  dropGuard(work, dyno);
  const lease = work.state.leases.get(dyno);
  if (lease === undefined || lease.until === null) return;
  work.state.leases = withoutEntry(work.state.leases, dyno);
  releaseBid(work, lease);
}

export function onLeaseMessage(work: Work, from: PeerId, message: LeaseMessage): void {
  if (message.t === 'lease-vote') return onVote(work, from, message);
  if (message.t === 'lease-release') work.state.voter = releasePromise(work.state.voter, message);
  else work.effects.push({ tag: 'send', to: from, message: answerAsk(work, message) });
}

/** An adopted dyno already has a token. If only its guard knows when its lease ends, `until` is an upper bound. */
function firstLease({ state, now }: Work, { dyno, slot, token }: DynoLife): Lease {
  const until = token === undefined ? null : (state.guards.get(dyno)?.until ?? uptimeOf(now) + LEASE_MS);
  return newLease({ slot: slot.slot, dyno, token: token ?? 0 }, until);
}

function tendSingleton(work: Work, { dyno, slot, state }: DynoLife, lease: Lease): void {
  if (lease.until !== null && uptimeOf(work.now) >= lease.until - WARNING_MS)
    onDyno(work, dyno, { tag: 'leaseEnding', why: "Too few hosts renewed the singleton's lease" });
  if (state.tag !== 'leasing') return tend(work, lease, slot);
  // Volumes come first, so that two hosts cannot each hold one of the leases.
  if (slot.volumes.some((mount) => awaitsLease(work.state, mount, work.now))) return;
  tend(work, hasEnded(work, lease) ? newLease(lease) : lease, slot);
}

function tend(work: Work, lease: Lease, slot: WantedSlot): void {
  if (uptimeOf(work.now) < lease.dueAt || hasEnded(work, lease)) return;
  if (lease.until !== null) return ask(work, lease);
  if (lease.round !== null) return lose(work, lease, lease.round);
  const obstacle = leaseObstacle(work, lease, slot);
  if (obstacle === null) ask(work, { ...lease, token: nextToken(work, lease) });
  else wait(work, lease, obstacle);
}

/** Voters make tokens rise. The wall clock is only a floor, for a cluster that was restored without their records. */
function nextToken({ now }: Work, { token, highest }: Lease): number {
  return Math.max(token + 1, highest + 1, Math.floor(now.wall));
}

function ask(work: Work, lease: Lease): void {
  const { slot, dyno, token } = lease;
  const { id: electorate, majority } = work.state.electorate;
  const askedAt = uptimeOf(work.now);
  const isRenewal = lease.until !== null;
  const id = Math.floor(random(work) * COUNT_MAX);
  // An agent that has just started must renew as soon as its links are up.
  const renewMs = work.state.connected.size + 1 < majority ? RETRY_MS : RENEW_MS;
  // A longer round is safe, because the lease counts from its start.
  const dueAt = askedAt + (isRenewal ? renewMs : ROUND_MS) + travelMs(majorityDistanceMs(work.state), 1);
  keep(work, { ...lease, round: { id, askedAt, electorate, votes: new Map() }, dueAt });
  const message: LeaseAsk = { t: 'lease-ask', slot, dyno, token, round: id, electorate, isRenewal };
  // Our own vote is stored before any other can arrive.
  const own = answerAsk(work, message);
  tellVoters(work, message);
  onVote(work, work.state.self, own);
}

/** The distance within which a majority is alive, or 0 if none is. */
function majorityDistanceMs({ electorate, membership }: PeerState): number {
  const alive = electorate.peers.filter((peer) => verdictOf(membership, peer) === 'alive');
  return (
    alive.map((peer) => distanceMs(membership, peer)).sort((a, b) => a - b)[electorate.majority - 1] ?? 0
  );
}

function onVote(work: Work, from: PeerId, { dyno, round: id, vote, highest }: LeaseVote): void {
  const { leases, electorate, connected } = work.state;
  const known = leases.get(dyno);
  if (known?.round?.id !== id || known.round.electorate !== electorate.id) return;
  if (uptimeOf(work.now) >= known.dueAt || hasEnded(work, known)) return;
  const round = { ...known.round, votes: withEntry(known.round.votes, from, vote) };
  const lease = { ...known, round, highest: Math.max(known.highest, highest) };
  const ayes = [...round.votes.values()].filter((each) => each === 'yes').length;
  if (ayes >= electorate.majority) win(work, lease, round);
  else if (lease.until === null && round.votes.size > connected.size) lose(work, lease, round);
  else keep(work, lease);
}

function win(work: Work, lease: Lease, { askedAt }: Round): void {
  const until = askedAt + LEASE_MS;
  keep(work, { ...lease, until, round: null, dueAt: askedAt + RENEW_MS, why: null });
  if (lease.until === null) work.replan = true;
  const life = work.state.dynos.get(lease.dyno);
  if (life !== undefined && !life.slot.volumes.some(hasGuard))
    onDyno(work, lease.dyno, { tag: 'leased', token: lease.token, until });
}

/** Returns the votes, so that two bids cannot block each other. */
function lose(work: Work, lease: Lease, round: Round): void {
  if (!isGuarded(work.state, lease.dyno)) releaseBid(work, lease);
  wait(work, lease, explainDefeat(round));
}

function wait(work: Work, lease: Lease, why: LeaseWait): void {
  keep(work, { ...lease, why, round: null, dueAt: uptimeOf(work.now) + RETRY_MS * (0.5 + 2 * random(work)) });
  onDyno(work, lease.dyno, { tag: 'leaseDenied', why });
}

function hasEnded({ now }: Work, { until }: Lease): boolean {
  return until !== null && uptimeOf(now) >= until;
}

function keep({ state }: Work, lease: Lease): void {
  state.leases = withEntry(state.leases, lease.dyno, lease);
}
