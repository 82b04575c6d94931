import type { AddonId, LogDrainId } from '../../ids.ts';
import { assertNever } from '../../step.ts';
import type { FoldOp } from '../fold-op.ts';
import type { Sealed } from '../values.ts';
import { writtenBy, type Register } from '../register.ts';
import type { LogDrain, LogDrainBody } from './drain-types.ts';

/** A log drain's state. Removal is permanent: a concurrent update does not restore the drain. */
export type LogDrainState = {
  readonly added: Register<{
    readonly token: string;
    readonly url: Sealed;
    readonly addon: AddonId | null;
    readonly hasRules: boolean;
  }>;
  /** Wall ms of the drain's first op. Changing the URL does not reset it. */
  readonly createdAt: number;
  readonly removed: boolean;
};

const NEW: LogDrainState = { added: [], createdAt: Infinity, removed: false };

export function applyLogDrain(state: LogDrainState = NEW, op: FoldOp, body: LogDrainBody): LogDrainState {
  switch (body.kind) {
    case 'drain.add': {
      const { token, url, addon, hasRules = false } = body;
      const value = { token, url, addon, hasRules };
      const added = writtenBy(op, state.added, value);
      return { ...state, added, createdAt: Math.min(state.createdAt, op.hlc.ms) };
    }
    case 'drain.remove':
      return { ...state, removed: true };
    default:
      return assertNever(body);
  }
}

/** Builds the view of the log drains, without removed ones. */
export function toLogDrains(
  states: ReadonlyMap<LogDrainId, LogDrainState>,
): ReadonlyMap<LogDrainId, LogDrain> {
  const shown = new Map<LogDrainId, LogDrain>();
  for (const [id, { added, createdAt, removed }] of states) {
    const [latest] = added;
    if (removed || latest === undefined) continue;
    shown.set(id, { id, ...latest.value, createdAt, updatedAt: latest.hlc.ms });
  }
  return shown;
}
