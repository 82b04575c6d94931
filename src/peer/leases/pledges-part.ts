/* Asks for pledges and gives them; see `src/data/live-copies/pledge.ts`. */
import type { ErrorRecord } from '../../errors.ts';
import type { PeerId } from '../../ids.ts';
import { RETRY_MS } from '../../dynos/leases/lease.ts';
import {
  jointKey,
  PLEDGE_KEYS_MAX,
  pledgeFrom,
  type Pledge,
  type PledgeMessage,
} from '../../data/live-copies/pledge.ts';
import type { Command } from '../../ledger/command.ts';
import { isPledged } from '../../ledger/volumes/roles.ts';
import { leaseMsOf } from '../../data/live-copies/failover-wait.ts';
import { votersOf } from '../../data/roles/ballot.ts';
import { uptimeOf } from '../../step.ts';
import type { PeerEvent } from '../events.ts';
import type { PeerState } from '../state.ts';
import { withEntry, type Work } from '../work.ts';
import { mirroredAt, pledgeOf } from './volume-terms.ts';

const RENEWALS_PER_WAIT = 10;
const RENEW_MS_MAX = 10_000;

export function onStance(work: Work, { volume, base, stance }: PeerEvent & { tag: 'stance' }): void {
  const { state } = work;
  const isCurrent = (each: Pledge): boolean => mirroredAt(state, each)?.volume.mirror?.base === each.base;
  const here = { isWriter: stance.roles.primary.peer === state.self, now: uptimeOf(work.now) };
  const pledge = pledgeFrom(state.pledges.get(volume), { ...stance, volume, base }, here);
  if (!isCurrent(pledge)) return;
  state.pledges = new Map([...state.pledges].filter(([, each]) => isCurrent(each))).set(volume, pledge);
  work.replan = true;
}

/** Renews the leases of all of this peer's volumes once the first is due. Returns the uptime of the next renewal. */
export function askForPledges(work: Work): number {
  const { state } = work;
  const now = uptimeOf(work.now);
  const led = openPledges(state, state.self);
  const dueAt = (): number => Math.min(...led.map((pledge) => renewAt(pledge, state.pledgesAskedAt)));
  if (now < dueAt()) return dueAt();
  // Dynos on a hung disk may never exit, so only the lease's end lets the mirror take over.
  const isHung = state.resources?.disk.isStalled === true || state.resources?.disk.trouble === 'hung';
  const untold = led.filter(({ isUntold }) => isUntold === true);
  renew(work, untold, now);
  for (const to of isHung ? [] : state.connected) {
    const keys = keysFor(state, to, votedOnBy(led, to));
    const ask = { t: 'pledge-ask', run: state.own.series, askedAt: Math.floor(now) } as const;
    while (keys.length > 0)
      work.effects.push({ tag: 'send', to, message: { ...ask, keys: keys.splice(0, PLEDGE_KEYS_MAX) } });
  }
  state.pledgesAskedAt = now;
  state.pledgedBy = new Map();
  return dueAt();
}

export function onPledgeMessage(work: Work, from: PeerId, message: PledgeMessage): void {
  const { state } = work;
  const now = uptimeOf(work.now);
  const [writer, voter] = message.t === 'pledge' ? [state.self, from] : [from, state.self];
  const shared = votedOnBy(openPledges(state, writer), voter);
  const joint = jointKey(shared);
  const isJoint = message.keys.includes(joint);
  const meant = isJoint ? shared : shared.filter(({ key }) => message.keys.includes(key));
  if (meant.length === 0) return;
  if (message.t === 'pledge') {
    if (message.run !== state.own.series || message.askedAt > now) return;
    if (meant.length === shared.length) state.pledgedBy = withEntry(state.pledgedBy, from, joint);
    return renew(work, meant, message.askedAt);
  }
  // A voter whose disk went back may have forgotten a takeover, so it first hears the others.
  if (state.placeFrom !== null) return;
  extend(work, meant, (waitMs) => now + waitMs);
  const keys = isJoint ? [joint] : meant.map(({ key }) => key);
  work.effects.push({ tag: 'send', to: from, message: { ...message, t: 'pledge', keys } });
}

/** The command of a takeover can be late. The holder may have handed the roles back by then. */
export function takeoverRefusal(state: PeerState, command: Command): ErrorRecord | null {
  if (command.type !== 'volume.handOver') return null;
  const isStale = command.parts.some(
    (part) => 'isFenced' in part.handover && !hasFenced(state, { volume: part.volume }),
  );
  return isStale ? { code: 'conflict', message: 'The live copy may no longer take over' } : null;
}

export function hasFenced(state: PeerState, ref: Pick<Pledge, 'volume'>): boolean {
  const volume = mirroredAt(state, ref)?.volume;
  const pledge = volume && pledgeOf(state, volume);
  return pledge?.isFenced === true && pledge.hasYielded !== true;
}

/** The volumes of this writer whose leases may be renewed. */
function openPledges(state: PeerState, writer: PeerId): readonly Pledge[] {
  return [...state.pledges.values()].filter((pledge) => {
    if (pledge.roles.primary.peer !== writer || !isPledged(pledge.roles) || pledge.hasYielded) return false;
    const volume = mirroredAt(state, pledge)?.volume;
    return volume !== undefined && pledgeOf(state, volume) === pledge;
  });
}

function votedOnBy(pledges: readonly Pledge[], voter: PeerId): readonly Pledge[] {
  return pledges.filter(({ roles }) => votersOf(roles).includes(voter));
}

/** Only a voter that has just granted exactly these leases gets the joint key. So one volume cannot hold up the rest. */
function keysFor(state: PeerState, voter: PeerId, shared: readonly Pledge[]): string[] {
  const granted = state.pledgedBy.get(voter);
  return shared.length > 1 && granted === jointKey(shared) ? [granted] : shared.map(({ key }) => key);
}

/** A lease that has missed a renewal asks more often. */
function renewAt({ roles: { waitMs = 0 }, until }: Pledge, askedAt: number): number {
  const ms = Math.min(waitMs / RENEWALS_PER_WAIT, RENEW_MS_MAX);
  const missedAt = until - leaseMsOf(waitMs) + 2 * ms;
  return Math.min(askedAt + ms, Math.max(missedAt, askedAt + RETRY_MS));
}

function renew(work: Work, pledges: readonly Pledge[], askedAt: number): void {
  // Placement keeps a volume's dynos until their successors can start.
  if (pledges.some(({ until }) => until <= uptimeOf(work.now))) work.replan = true;
  extend(work, pledges, (waitMs) => askedAt + leaseMsOf(waitMs));
}

function extend({ state }: Work, pledges: readonly Pledge[], endOf: (waitMs: number) => number): void {
  const longer = pledges.flatMap((pledge) => {
    const until = endOf(pledge.roles.waitMs ?? 0);
    return until > pledge.until ? [[pledge.volume, { ...pledge, until }] as const] : [];
  });
  if (longer.length > 0) state.pledges = new Map([...state.pledges, ...longer]);
}
