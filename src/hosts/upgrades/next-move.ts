/*
 * The duty that applies ordered steps decides each move from the ledger, so any host can continue after a kill. Every
 * order ends: with success once its step is not found, or with a failure that an admin can answer with a new order.
 */
import type { Command, CommandOf } from '../../ledger/command.ts';
import { SERVER_STEPS } from './server-steps.ts';
import { whyCutOff } from './step-notes.ts';
import type { StepSight, UpgradeStep } from './step-types.ts';
import { findSteps, type FoundStep, type OpenOrder, openOrders, UPGRADE_STEPS } from './upgrade-steps.ts';

export type Move =
  | { readonly tag: 'rest' | 'wait' | 'cut-off' }
  | { readonly tag: 'end'; readonly order: OpenOrder; readonly failure: string | null }
  | { readonly tag: 'write'; readonly order: OpenOrder; readonly command: Command }
  | { readonly tag: 'perform'; readonly order: OpenOrder; readonly step: FoundStep };

/** Enough for a follower to catch up after the step before, or for an agent to restart. */
export const BLOCKED_MS_MAX = 2 * 60_000;

/**
 * @param idleMs the time since this host took the duty, applied a step or was cut off
 * @param zone this host's time zone
 */
export function nextMove(sight: StepSight, idleMs: number, zone: string): Move {
  const [order] = openOrders(sight.view);
  if (order === undefined) return { tag: 'rest' };
  if (whyCutOff(sight) !== null) return { tag: 'cut-off' };
  // The order may come from a host with other settings.
  const step = findSteps({ ...sight, foundsWithPolicy: undefined }).find(({ id }) => id === order.id);
  if (step === undefined) return { tag: 'end', order, failure: null };
  if (step.state === 'blocked')
    return idleMs < BLOCKED_MS_MAX
      ? { tag: 'wait' }
      : { tag: 'end', order, failure: step.note ?? 'It was blocked' };
  const undoesChoice = step.state === 'declined' && order.overrules !== true;
  if (undoesChoice || step.state === 'manual' || (step.target ?? '') !== order.target)
    return { tag: 'end', order, failure: 'The step has changed since it was confirmed' };
  const { write }: UpgradeStep = UPGRADE_STEPS[step.kind];
  return write === undefined
    ? { tag: 'perform', order, step }
    : { tag: 'write', order, command: write(sight.view, zone) };
}

/**
 * The failed orders whose servers have finished the work since.
 * @param copied the ids of the steps whose history has its first copy, which the ledger does not show
 */
export function lateSuccesses(sight: StepSight, copied: readonly string[]): readonly CommandOf<'step.end'>[] {
  if (whyCutOff(sight) !== null) return [];
  return Object.entries(SERVER_STEPS).flatMap(([kind, { find }]) => {
    const left = find(sight).map(({ subject }) => `${kind}:${subject}`);
    return [...(sight.view.steps ?? [])].flatMap(([id, record]) =>
      record.tag === 'failed' && id.startsWith(`${kind}:`) && (copied.includes(id) || !left.includes(id))
        ? endOrder({ id, order: record.order }, null)
        : [],
    );
  });
}

export function endOrder(
  { id, order }: Pick<OpenOrder, 'id' | 'order'>,
  failure: string | null,
): CommandOf<'step.end'> {
  return { type: 'step.end', step: id, order, failure };
}
