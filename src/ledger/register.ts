import type { OpId } from '../ids.ts';
import { compareStamps, type Hlc } from './hlc.ts';

export type Write<T> = { readonly id: OpId; readonly hlc: Hlc; readonly value: T };

/**
 * A replicated value: the writes that no other write has replaced, latest first. The first one wins. The others are
 * concurrent writes that lost on time and id, and the next write lists them all as parents. A write therefore always
 * beats its ancestors, even if their clocks were far ahead.
 */
export type Register<T> = readonly Write<T>[];

/** Adds a write and removes its `parents` from the register. Parents must be added before their children. */
export function writeRegister<T>(
  register: Register<T> | undefined,
  write: Write<T>,
  parents: readonly OpId[],
): Register<T> {
  if (register === undefined || register.length === 0) return [write];
  const unseen = register.filter((other) => !parents.includes(other.id));
  return [...unseen, write].sort((a, b) => compareStamps(b, a));
}

/** Returns the register after the op has written `value` to it. */
export function writtenBy<T>(
  { id, hlc, parents }: Omit<Write<T>, 'value'> & { readonly parents: readonly OpId[] },
  register: Register<T> | undefined,
  value: T,
): Register<T> {
  return writeRegister(register, { id, hlc, value }, parents);
}

/** The parents for the next write to a register. */
export function headsOf(register: Register<unknown> | undefined): readonly OpId[] {
  return (register ?? []).map((write) => write.id);
}
