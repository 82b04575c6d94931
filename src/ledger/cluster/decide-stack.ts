import type { Command } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';

/** Sets an architecture's stack image. The previous blob may then be garbage-collected. */
export function setStack(
  { view, state }: Fold,
  { name, arch, blob, bytes }: Extract<Command, { type: 'stack.set' }>,
): readonly OpDraft[] {
  const known = view.stacks.get(arch);
  if (known?.blob === blob && known.name === name) return [];
  return [{ parents: headsOf(state.stacks.get(arch)), body: { kind: 'stack.set', name, arch, blob, bytes } }];
}

export function orderStack(
  { view, state }: Fold,
  { order }: Extract<Command, { type: 'stack.order' }>,
): readonly OpDraft[] {
  if (view.stackOrder?.id === order?.id) return [];
  return [{ parents: headsOf(state.stackOrder), body: { kind: 'stack.order', order } }];
}
