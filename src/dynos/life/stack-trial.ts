/* A dyno's part in trying a new stack image. `src/peer/patches/step-patches.ts` explains the whole. */
import type { Now } from '../../step.ts';
import { log, stay, type LifeStep } from './life-step.ts';
import { crash, terminate } from './transitions.ts';
import type { DynoLife, TrialEvent } from './types.ts';

export function onTrialEvent(life: DynoLife, event: TrialEvent, now: Now): LifeStep {
  if (event.tag === 'uncycle') return stay({ ...life, isCycling: false });
  if (life.state.tag !== 'up' && life.state.tag !== 'starting') return stay(life);
  if (event.tag === 'trial') return stay({ ...life, trial: event.trial ?? undefined });
  const cause = { kind: 'health', text: 'did not work', detail: event.why } as const;
  const crashed = crash(life, now, cause, [log(`Process does not work on the new stack (${event.why})`)]);
  const { state, effects } = terminate(crashed.state, now, { isUnhealthy: true });
  return { state, effects: [...crashed.effects, ...effects] };
}
