import type { Command } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import type { CheckEvent, Stack, StackCheck } from './cluster-types.ts';

/** Three months of weekly renewals. */
const EARLIER_MAX = 12;
const UNCHECKED: Omit<StackCheck, 'blob'> = {
  state: 'due',
  isAsked: false,
  attempts: 0,
  last: null,
  succeededAt: null,
  held: { count: 0, first: [] },
  tried: [],
  failures: 0,
  cause: null,
};

/** Sets an architecture's stack image. The previous blob may then be garbage-collected. */
export function setStack(
  { view, state }: Fold,
  { name, arch, blob, bytes, madeAt }: Extract<Command, { type: 'stack.set' }>,
): readonly OpDraft[] {
  const known = view.stacks.get(arch);
  if (known?.blob === blob && known.name === name && (madeAt ?? known.madeAt) === known.madeAt) return [];
  const image = { name, arch, blob, bytes, ...(madeAt !== undefined && { madeAt }), ...after(known) };
  return [{ parents: headsOf(state.stacks.get(arch)), body: { kind: 'stack.set', ...image } }];
}

export function orderStack(
  { view, state }: Fold,
  { order }: Extract<Command, { type: 'stack.order' }>,
): readonly OpDraft[] {
  if (view.stackOrder?.id === order?.id) return [];
  return [{ parents: headsOf(state.stackOrder), body: { kind: 'stack.order', order } }];
}

export function checkStack(
  { view, state }: Fold,
  { arch, blob, event }: Extract<Command, { type: 'stack.check' }>,
): readonly OpDraft[] {
  const stack = view.stacks.get(arch);
  if (stack?.blob !== blob) return [];
  const check = stepCheck(stack.check ?? { ...UNCHECKED, blob }, event);
  const checked: OpDraft = {
    parents: headsOf(state.stackChecks.get(arch)),
    body: { kind: 'stack.check', arch, check },
  };
  if (event.tag !== 'changed') return [checked];
  const image = { name: stack.name, arch, blob: event.blob, bytes: event.bytes, changes: event.changes };
  return [
    { parents: headsOf(state.stacks.get(arch)), body: { kind: 'stack.set', ...image, ...after(stack) } },
    checked,
  ];
}

function after(former: Stack | undefined): Pick<Stack, 'earlier'> {
  return former === undefined
    ? {}
    : { earlier: [...new Set([former.blob, ...(former.earlier ?? [])])].slice(0, EARLIER_MAX) };
}

function stepCheck(check: StackCheck, event: CheckEvent): StackCheck {
  if (event.tag === 'asked') return { ...check, state: 'due', isAsked: true, tried: [], cause: null };
  const { peer, at } = event;
  const ended = {
    ...check,
    isAsked: check.isAsked && check.state === 'due',
    attempts: check.attempts + 1,
    last: { peer, at },
    tried: [],
  };
  if (event.tag === 'failed')
    return event.isFinal
      ? { ...ended, state: 'failed', cause: event.cause, failures: check.failures + 1 }
      : { ...ended, state: 'due', cause: event.cause, tried: [...check.tried, peer] };
  const blob = event.tag === 'changed' ? event.blob : check.blob;
  return { ...ended, blob, state: event.tag, succeededAt: at, held: event.held, failures: 0, cause: null };
}
