import type { FoldOp } from '../fold-op.ts';
import type { OpBodyOf, OpKind } from '../op.ts';
import type { Deed, EventLevel, EventType, Telling, Word } from './event-types.ts';

/** Null for bookkeeping that would mean nothing to a reader. */
export type Teller<Body> = ((body: Body, op: FoldOp) => Telling | readonly Telling[] | null) | null;
export type Tellers = { readonly [Kind in OpKind]: Teller<OpBodyOf<Kind>> };

type Template = (texts: TemplateStringsArray, ...values: readonly (Word | number)[]) => Telling;

export const WORD_LENGTH_MAX = 300;

/** Returns a template tag for sentences, such as `Moved ${{ volume }} to ${{ host }}`. */
export function tell(type: EventType, level?: EventLevel): Template {
  return (texts, ...values) => ({
    type,
    ...(level !== undefined && { level }),
    words: texts.flatMap((text, at) => [text, toWord(values[at] ?? '')]).filter((word) => word !== ''),
  });
}

export const change = tell('change');
export const forViewers = (telling: Telling): Telling => ({ ...telling, isForViewers: true });
export const did = (deed: Deed, telling: Telling): Telling => ({ ...telling, deed });
export const began = (deed: Deed, telling: Telling): Telling => ({ ...telling, deed, isOpen: true });
export const turned = (isOn: boolean): string => (isOn ? 'Turned on' : 'Turned off');
export const added = (isSet: boolean): string => (isSet ? 'Added' : 'Removed');
export const setOrRemoved = (value: unknown): string => (value === null ? 'Removed' : 'Set');
export const keysOf = (record: object): string => Object.keys(record).toSorted().join(', ');

function toWord(value: Word | number): Word {
  if (typeof value === 'object') return value;
  const text = String(value);
  return text.length > WORD_LENGTH_MAX ? `${text.slice(0, WORD_LENGTH_MAX)}…` : text;
}
