import type { FoldOp } from '../fold-op.ts';
import type { OpBodyOf } from '../op.ts';
import { writtenBy, type Register } from '../register.ts';
import type { Stack, StackCheck, StackOrder } from './cluster-types.ts';

/** The stack image of each architecture, as registers. */
export type StacksState = ReadonlyMap<string, Register<StackBody>>;
export type StackOrderState = Register<StackOrder | null>;
export type StackChecksState = ReadonlyMap<string, Register<StackCheck>>;
type StackBody = OpBodyOf<'stack.set'>;

export function applyStack(state: StacksState, op: FoldOp, body: StackBody): StacksState {
  return new Map(state).set(body.arch, writtenBy(op, state.get(body.arch), body));
}

export function applyCheck(
  state: StackChecksState,
  op: FoldOp,
  { arch, check }: OpBodyOf<'stack.check'>,
): StackChecksState {
  return new Map(state).set(arch, writtenBy(op, state.get(arch), check));
}

export function toStacks(state: StacksState, checks: StackChecksState): ReadonlyMap<string, Stack> {
  const shown = new Map<string, Stack>();
  for (const [arch, writes] of state) {
    // An import beats a renewal that did not know of it.
    const latest = writes.find(({ value }) => value.changes === undefined) ?? writes[0];
    if (latest === undefined) continue;
    const { name, blob, bytes, changes, madeAt, earlier } = latest.value;
    const check = checks.get(arch)?.find(({ value }) => value.blob === blob)?.value;
    shown.set(arch, {
      name,
      arch,
      blob,
      bytes,
      setAt: latest.hlc.ms,
      ...(madeAt !== undefined && { madeAt }),
      ...(changes && { changes }),
      ...(earlier && { earlier }),
      ...(check && { check }),
      ...(check?.succeededAt != null && { checkedAt: check.succeededAt }),
    });
  }
  return shown;
}
