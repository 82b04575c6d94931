import type { Now } from '../../step.ts';
import { enter, stay, type LifeStep } from './life-step.ts';
import { DRAIN_MS_MIN, DRAIN_TIMEOUT_MS } from './timeouts.ts';
import { terminate } from './transitions.ts';
import type { DynoEffect, DynoLife, Replacement } from './types.ts';

const DRAIN_URGENTLY: DynoEffect = { tag: 'drain', isUrgent: true };

/** Only web dynos wait for open requests. Connections to an internal port may never close, so they are not awaited. */
export function leaveRoutes(life: DynoLife, now: Now): LifeStep {
  if (!life.slot.listens) return terminate(life, now);
  const effects: readonly DynoEffect[] = life.slot.type === 'web' ? [{ tag: 'drain' }] : [];
  return enter(life, { tag: 'draining', deadline: drainDeadline(life, now) }, now, effects);
}

/**
 * Stops a dyno whose replacement cannot start until it has exited. To keep that gap short, its streams are not awaited.
 * A server with a follower is exempt: it needs its connections to hand over.
 */
export function makeWayFor({ slot: next }: Replacement, life: DynoLife, now: Now): LifeStep {
  if (next.isSeat === true) return leaveRoutes(life, now);
  if (life.slot.listens)
    return enter(life, { tag: 'draining', deadline: drainDeadline(life, now), isUrgent: true }, now, [
      DRAIN_URGENTLY,
    ]);
  // It may still have connections on a service's port or a fixed one.
  const { state, effects } = terminate(life, now);
  return { state, effects: [...effects, DRAIN_URGENTLY] };
}

export function onDrained(life: DynoLife, now: Now): LifeStep {
  if (life.state.tag !== 'draining') return stay(life);
  if (life.state.isUrgent === true) return terminate(life, now);
  // The deadline has already been shortened, or is about to pass.
  if (life.state.deadline - now.mono <= DRAIN_MS_MIN) return stay(life);
  const earliest = life.state.deadline - DRAIN_TIMEOUT_MS + DRAIN_MS_MIN;
  if (now.mono >= earliest) return terminate(life, now);
  return stay({ ...life, state: { tag: 'draining', deadline: earliest } });
}

function drainDeadline({ slot }: DynoLife, now: Now): number {
  return now.mono + (slot.type === 'web' ? DRAIN_TIMEOUT_MS : DRAIN_MS_MIN);
}
