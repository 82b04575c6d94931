/* A dyno's part in trying a new stack image. `src/peer/patches/step-patches.ts` explains the whole. */
import type { BlobId } from '../../ids.ts';
import type { Now } from '../../step.ts';
import { log, stay, type LifeStep } from './life-step.ts';
import { crash, terminate } from './transitions.ts';
import type { DynoLife } from './types.ts';

export type StackTrial = {
  readonly image: BlobId;
  /**
   * - `trying`: the dyno runs on the image
   * - `watched`: it has passed, but a crash still counts against the image
   * - `comparing`: its predecessor failed on the image, and it runs on the former one
   */
  readonly stage: 'trying' | 'watched' | 'comparing';
  /** Another dyno serves the slot, so this one counts as starting. */
  readonly isHidden?: boolean;
  /** How the predecessor failed. Absent if the slot was failing already. */
  readonly failure?: string;
  readonly failedAfterMs?: number;
};

export type TrialEvent =
  /** Null ends the trial. */
  | { readonly tag: 'trial'; readonly trial: StackTrial | null }
  /** The dyno runs, but does not work. */
  | { readonly tag: 'unfit'; readonly why: string }
  /** The dyno stays after all, because no replacement works. */
  | { readonly tag: 'uncycle' };

export function onTrialEvent(life: DynoLife, event: TrialEvent, now: Now): LifeStep {
  if (event.tag === 'uncycle') return stay({ ...life, isCycling: false });
  if (life.state.tag !== 'up' && life.state.tag !== 'starting') return stay(life);
  if (event.tag === 'trial') return stay({ ...life, trial: event.trial ?? undefined });
  const cause = { kind: 'health', text: 'did not work', detail: event.why } as const;
  const crashed = crash(life, now, cause, [log(`Process does not work on the new stack (${event.why})`)]);
  const { state, effects } = terminate(crashed.state, now, { isUnhealthy: true });
  return { state, effects: [...crashed.effects, ...effects] };
}
