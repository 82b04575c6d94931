/* Asks for pledges and gives them; see `src/leases/pledge.ts`. */
import type { ErrorRecord } from '../../errors.ts';
import type { PeerId } from '../../ids.ts';
import { RENEWALS_MAX, RETRY_MS } from '../../leases/lease.ts';
import { pledgeFrom, type Pledge, type PledgeMessage } from '../../leases/pledge.ts';
import type { Command } from '../../ledger/command.ts';
import { isPledged } from '../../ledger/volumes/roles.ts';
import { leaseMsOf } from '../../mirrors/failover-wait.ts';
import { votersOf } from '../../roles/ballot.ts';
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

/** Renews the leases of all of this peer's volumes once the first is due. Returns whether it has any. */
export function askForPledges(work: Work): boolean {
  const { state } = work;
  const now = uptimeOf(work.now);
  const led = openPledges(state, state.self);
  // Dynos on a hung disk may never exit, so only the lease's end lets the mirror take over.
  const isHung = state.resources?.disk.isStalled === true || state.resources?.disk.trouble === 'hung';
  if (led.some((pledge) => now >= state.pledgesAskedAt + renewMs(pledge, now))) {
    state.pledgesAskedAt = now;
    for (const pledge of led) if (pledge.isUntold === true) renew(work, pledge, now);
    for (const to of isHung ? [] : state.connected) {
      const keys = led.flatMap(({ roles, key }) => (votersOf(roles).includes(to) ? key : []));
      const ask = { t: 'pledge-ask', run: state.own.series ?? '', askedAt: Math.floor(now) } as const;
      while (keys.length > 0)
        work.effects.push({ tag: 'send', to, message: { ...ask, keys: keys.splice(0, RENEWALS_MAX) } });
    }
  }
  return led.length > 0;
}

export function onPledgeMessage(work: Work, from: PeerId, message: PledgeMessage): void {
  const { state } = work;
  const now = uptimeOf(work.now);
  const [writer, voter] = message.t === 'pledge' ? [state.self, from] : [from, state.self];
  const meant = openPledges(state, writer).filter(
    ({ key, roles }) => message.keys.includes(key) && votersOf(roles).includes(voter),
  );
  if (message.t === 'pledge') {
    if (message.run === state.own.series && message.askedAt <= now)
      for (const pledge of meant) renew(work, pledge, message.askedAt);
    return;
  }
  // A voter whose disk went back may have forgotten a takeover, so it first hears the others.
  if (state.placeFrom !== null || meant.length === 0) return;
  for (const pledge of meant) keep(work, { ...pledge, until: now + (pledge.roles.waitMs ?? 0) });
  const keys = meant.map(({ key }) => key);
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

/** A lease that has missed a renewal asks more often. */
function renewMs({ roles: { waitMs = 0 }, until }: Pledge, now: number): number {
  const ms = Math.min(waitMs / RENEWALS_PER_WAIT, RENEW_MS_MAX);
  return until - now < leaseMsOf(waitMs) - 2 * ms ? RETRY_MS : ms;
}

function renew(work: Work, pledge: Pledge, askedAt: number): void {
  const until = askedAt + leaseMsOf(pledge.roles.waitMs ?? 0);
  // Placement keeps a volume's dynos until their successors can start.
  if (pledge.until <= uptimeOf(work.now)) work.replan = true;
  if (until > pledge.until) keep(work, { ...pledge, until });
}

function keep({ state }: Work, pledge: Pledge): void {
  state.pledges = withEntry(state.pledges, pledge.volume, pledge);
}
