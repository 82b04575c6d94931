/*
 * The difference between two versions of a peer's facts. Fields that grow with the cluster change item by item, and all
 * others as a whole. The order of items has no meaning: a changed item keeps its place and a new one goes last.
 */

import { dequal } from 'dequal';
import type { DynoFact, PeerFacts } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';
import { listChanges } from '../../lib/collections/list-changes.ts';
import { editList } from './edit-list.ts';

/** These names are part of the protocol. Agents refuse item changes of other fields, so a new field goes in `set`. */
const LISTS = ['dynos', 'oneOffs', 'blobs', 'shy'] as const;
const MAPS = ['ends', 'waits', 'sleep', 'relayed'] as const;
export const COLLECTIONS = [...LISTS, ...MAPS] as const;
export type Collection = (typeof COLLECTIONS)[number];

/** An id, a dyno, or an entry of a map. */
export type Item = string | Pick<DynoFact, 'dyno'> | readonly [string, unknown];

export type FactsVersion = Pick<PeerFacts, 'incarnation' | 'counter' | 'series'>;

/** Orders two versions, even of different series. */
export type FactsRank = Pick<PeerFacts, 'incarnation' | 'counter'>;

export type Edit = {
  readonly field: Collection;
  readonly put: readonly Item[];
  readonly drop: readonly string[];
};

export type FactsDelta = FactsVersion & {
  readonly peer: PeerId;
  /** The counter of the facts that this changes, in the same series. Null if it holds the whole facts. */
  readonly base: number | null;
  readonly set: Readonly<Record<string, unknown>>;
  readonly unset: readonly string[];
  readonly edits: readonly Edit[];
};

type Fields = Record<string, unknown>;

export const HEAD_FIELDS: ReadonlySet<string> = new Set(['peer', 'incarnation', 'counter', 'series']);

export function versionOf({ incarnation, counter, series }: FactsVersion): FactsVersion {
  return { incarnation, counter, series };
}

export function isNewer(a: FactsRank, b: FactsRank): boolean {
  return a.incarnation > b.incarnation || (a.incarnation === b.incarnation && a.counter > b.counter);
}

/** Whether `a` is news to a peer that holds `b`, or nothing. */
export function supersedes(a: FactsRank, b: FactsRank | null | undefined): boolean {
  return b === null || b === undefined || isNewer(a, b);
}

/** Whether a copy of a peer's facts would keep others from taking its `own`. A restored disk reuses versions. */
export function blocks(copy: FactsVersion, own: FactsVersion): boolean {
  return copy.series === own.series ? isNewer(copy, own) : !isNewer(own, copy);
}

export function deltaBetween(before: PeerFacts | null, after: PeerFacts): FactsDelta {
  const old: Fields = before ?? {};
  const set: Fields = {};
  const edits: Edit[] = [];
  for (const [field, value] of Object.entries(after)) {
    if (value === old[field] || HEAD_FIELDS.has(field)) continue;
    if (isCollection(field)) {
      if (old[field] === undefined) set[field] = collect(field, []);
      const edit = editBetween(field, itemsOf(old[field]), itemsOf(value));
      if (edit.put.length + edit.drop.length > 0) edits.push(edit);
    } else if (!dequal(value, old[field])) set[field] = value;
  }
  const unset = Object.keys(old).filter((field) => !Object.hasOwn(after, field));
  return { peer: after.peer, ...versionOf(after), base: before?.counter ?? null, set, unset, edits };
}

function editBetween(field: Collection, before: readonly Item[], after: readonly Item[]): Edit {
  const { removed, added } = listChanges(before, after);
  const left = new Map(removed.map((item) => [keyOf(item), item]));
  const put: Item[] = [];
  for (const item of added) {
    if (!dequal(left.get(keyOf(item)), item)) put.push(item);
    left.delete(keyOf(item));
  }
  return { field, put, drop: [...left.keys()] };
}

/** Whether the delta was made from these facts. */
export function follows(delta: FactsDelta, held: FactsVersion): boolean {
  return held.series === delta.series && held.counter === delta.base;
}

/** Fields and items that the delta does not name keep their identity, so readers can find changes with `===`. */
export function applyDelta(before: PeerFacts | null, delta: FactsDelta): PeerFacts {
  const after: Fields = { ...before, ...delta.set, peer: delta.peer, ...versionOf(delta) };
  for (const field of delta.unset) delete after[field];
  for (const [field, edits] of Map.groupBy(delta.edits, (edit) => edit.field))
    after[field] = collect(field, edited(itemsOf(after[field]), edits));
  return after as PeerFacts;
}

function edited(items: readonly Item[], edits: readonly Edit[]): readonly Item[] {
  const [put, drop] = [edits.flatMap((edit) => edit.put), edits.flatMap((edit) => edit.drop)];
  return editList(items, { put, drop }, keyOf);
}

/** Facts equal to `after` that share all unchanged fields and items with `before`. */
export function sharingWith(before: PeerFacts | undefined, after: PeerFacts): PeerFacts {
  return before === undefined ? after : applyDelta(before, deltaBetween(before, after));
}

/** The value of a field that has these items. */
export function collect(field: Collection, items: readonly unknown[]): unknown {
  return isMap(field) ? Object.fromEntries(items as readonly [string, unknown][]) : items;
}

export function itemsOf(value: unknown): readonly Item[] {
  return Array.isArray(value) ? (value as Item[]) : Object.entries(value ?? {});
}

export function isMap(field: Collection): boolean {
  return (MAPS as readonly string[]).includes(field);
}

function isCollection(field: string): field is Collection {
  return (COLLECTIONS as readonly string[]).includes(field);
}

function keyOf(item: Item): string {
  if (typeof item === 'string') return item;
  return 'dyno' in item ? item.dyno : item[0];
}
