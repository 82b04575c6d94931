import { RUNTIME_GRACE_MS } from '../../dynos/life/timeouts.ts';
import type { PeerFacts } from '../../facts.ts';
import { ChunkedMap } from '../../lib/collections/chunked-map.ts';
import type { PeerState } from '../state.ts';
import type { Work } from '../work.ts';

/**
 * Handles the runtime becoming unavailable or available. During an outage, dynos may keep running, so their routes
 * stay. The peer claims no slots and does not restart crashed dynos.
 */
export function onRuntime(work: Work, on: boolean, reason: string): void {
  const { state, now } = work;
  work.replan = true;
  if (!on) {
    const { since, isLost } = state.runtimeDown ?? { since: now.mono, isLost: false };
    state.runtimeDown = { since, reason, isLost };
    excuseTrials(state);
    return;
  }
  if (state.runtimeDown === null) return;
  state.runtimeDown = null;
  // Resend the signals that could not be delivered during the outage.
  for (const life of state.dynos.values()) {
    const isGoing = life.state.tag === 'stopping' && !life.state.killed;
    if (!isGoing && life.state.tag !== 'stopping' && life.state.tag !== 'crashed') continue;
    const signal = isGoing ? 'SIGTERM' : 'SIGKILL';
    work.effects.push({ tag: 'dyno', life, effect: { tag: 'signal', signal } });
  }
}

/** A dyno's exit may be reported before the outage that caused it, or after. */
function excuseTrials(state: Work['state']): void {
  for (const life of state.dynos.values()) {
    if (life.trial === undefined) continue;
    const trial = { ...life.trial, isExcused: true } as const;
    state.dynos = ChunkedMap.from(state.dynos).with(life.dyno, { ...life, trial });
  }
}

/**
 * Marks the dynos as lost once the runtime's grace period is over. They are handed over as if the peer were draining: a
 * dyno that still runs serves until its replacement is up, and is stopped when the runtime returns.
 */
export function loseDynos(work: Work): void {
  const { state, now } = work;
  if (state.runtimeDown === null || now.mono < lossAt(state)) return;
  state.runtimeDown = { ...state.runtimeDown, isLost: true };
  work.replan = true;
}

/** When this peer's dynos will count as lost, in mono ms; Infinity if the runtime is up or they are already lost. */
export function lossAt({ runtimeDown }: PeerState): number {
  if (runtimeDown === null || runtimeDown.isLost) return Infinity;
  return runtimeDown.since + RUNTIME_GRACE_MS;
}

/** The runtime's status as published to other peers. */
export function runtimeFacts({ runtimeDown }: PeerState): Pick<PeerFacts, 'runtimeDown' | 'dynosLost'> {
  if (runtimeDown === null) return {};
  const { reason, isLost } = runtimeDown;
  return { runtimeDown: reason.slice(0, 500), ...(isLost ? { dynosLost: true as const } : {}) };
}
