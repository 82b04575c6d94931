import type { FoldOp } from '../fold-op.ts';
import type { OpBodyOf } from '../op.ts';
import { writtenBy, type Register } from '../register.ts';
import type { Stack, StackOrder } from './cluster-types.ts';

/** The stack image of each architecture, as registers. */
export type StacksState = ReadonlyMap<string, Register<StackBody>>;
export type StackOrderState = Register<StackOrder | null>;
type StackBody = OpBodyOf<'stack.set'>;

export function applyStack(state: StacksState, op: FoldOp, body: StackBody): StacksState {
  return new Map(state).set(body.arch, writtenBy(op, state.get(body.arch), body));
}

export function toStacks(state: StacksState): ReadonlyMap<string, Stack> {
  const shown = new Map<string, Stack>();
  for (const [arch, [latest]] of state) {
    if (latest === undefined) continue;
    const { name, blob, bytes } = latest.value;
    shown.set(arch, { name, arch, blob, bytes, setAt: latest.hlc.ms });
  }
  return shown;
}
