import type { EventResource, EventRow } from '../monitoring/event.ts';

/** The steps that a client must show even while their row is folded. */
export function troublesOf({ steps = [], message }: EventRow): readonly EventResource[] {
  return steps.filter(
    (step) => (step.level === 'warning' || step.level === 'error') && step.message !== message,
  );
}
