import type { FoldOp } from '../fold-op.ts';
import { type Register, writtenBy } from '../register.ts';
import type { StepMark } from './upgrade-types.ts';

export function markStep(isStep: true | undefined, register: Register<unknown> | undefined): StepMark {
  return isStep ? { stepAfter: register?.[0]?.hlc.ms ?? 0 } : {};
}

/**
 * A host that is cut off may repeat a step after an admin has changed its setting. So a step's write counts as made just
 * after the one that it replaces, and loses to each later choice that its host had not seen.
 */
export function settingWrittenBy<T>(
  op: FoldOp,
  { stepAfter }: StepMark,
  register: Register<T> | undefined,
  value: T,
): Register<T> {
  const hlc = stepAfter === undefined ? op.hlc : { ms: stepAfter + 1, n: 0 };
  return writtenBy({ id: op.id, parents: op.parents, hlc }, register, value);
}
