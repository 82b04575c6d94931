import { remembered } from '../../lib/collections/remembered.ts';
import type { OpId } from '../../ids.ts';
import type { Register } from '../register.ts';
import type { View } from '../view.ts';
import { isRetiredStep } from './retired-steps.ts';
import type { StepChoice, StepRecord } from './upgrade-types.ts';

export type StepsState = {
  readonly choices: ReadonlyMap<string, Register<StepChoice>>;
  /** By order: its failure, or null for success. Two hosts may both end an order. */
  readonly ends: ReadonlyMap<OpId, Register<string | null>>;
};

export const toSteps = remembered(({ choices, ends }: StepsState): Pick<View, 'steps'> => {
  const steps = new Map<string, StepRecord>();
  for (const [step, writes] of choices) {
    const record = recordOf(writes, ends);
    if (record !== null && (record.tag === 'declined' || !isRetiredStep(step))) steps.set(step, record);
  }
  return steps.size === 0 ? {} : { steps };
});

export function isDeclined(writes: Register<StepChoice> = []): boolean {
  return writes.some(({ value }) => value.tag === 'declined');
}

/** After a split, a refusal beats an order, and a success beats a failure. */
function recordOf(writes: Register<StepChoice>, ends: StepsState['ends']): StepRecord | null {
  if (isDeclined(writes)) return { tag: 'declined' };
  const [latest] = writes;
  if (latest?.value.tag !== 'ordered') return null;
  const { target } = latest.value;
  const failures = (ends.get(latest.id) ?? []).map(({ value }) => value);
  const [failure] = failures;
  if (failure === undefined) return { ...latest.value, order: latest.id };
  return failure === null || failures.includes(null)
    ? null
    : { tag: 'failed', target, failure, order: latest.id };
}
