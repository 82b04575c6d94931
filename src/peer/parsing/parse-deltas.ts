import {
  collect,
  COLLECTIONS,
  HEAD_FIELDS,
  isMap,
  itemsOf,
  type Edit,
  type FactsDelta,
  type FactsVersion,
} from '../../hosts/deltas/delta.ts';
import type { FactsMessage } from '../../hosts/deltas/exchange.ts';
import type { Piece } from '../../hosts/deltas/pages.ts';
import type { PeerId } from '../../ids.ts';
import { parseFact } from './parse-facts.ts';
import { choiceIn, countIn, fieldsOf, Flaw, listIn, textIn, type Fields } from './read-fields.ts';

const ITEMS_MAX = 100_000;

/** These check only what a delta changes. */
export const FACTS_READERS: {
  readonly [T in FactsMessage['t']]: (fields: Fields) => FactsMessage & { t: T };
} = {
  'facts-delta': ({ delta }) => ({ t: 'facts-delta', delta: readDelta(delta) }),
  'facts-changed': ({ version }) => ({ t: 'facts-changed', version: readVersion(version) }),
  'facts-ask': (fields) => ({
    t: 'facts-ask',
    id: countIn(fields, 'id'),
    held: mapIn(fields, 'held', (_, version) => (version === null ? null : readVersion(version))),
    ...('ledger' in fields ? { ledger: textIn(fields, 'ledger', 64) } : {}),
  }),
  'facts-page': (fields) => ({
    t: 'facts-page',
    id: countIn(fields, 'id'),
    n: countIn(fields, 'n'),
    pieces: listIn(fields, 'pieces', ITEMS_MAX, readPiece),
    more: choiceIn(fields, 'more', [true, false]),
  }),
  'facts-next': (fields) => ({ t: 'facts-next', id: countIn(fields, 'id'), n: countIn(fields, 'n') }),
};

function readPiece(value: unknown): Piece {
  return 'field' in fieldsOf(value, 'piece') ? readEdit(value) : readDelta(value);
}

function readVersion(value: unknown): FactsVersion {
  const fields = fieldsOf(value, 'version');
  return {
    incarnation: countIn(fields, 'incarnation'),
    counter: countIn(fields, 'counter'),
    series: textIn(fields, 'series', 64),
  };
}

function readDelta(value: unknown): FactsDelta {
  const fields = fieldsOf(value, 'delta');
  return {
    peer: textIn(fields, 'peer', 128) as PeerId,
    ...readVersion(fields),
    base: fields['base'] === null ? null : countIn(fields, 'base'),
    set: mapIn(fields, 'set', (field, fact) => parseFact(readName(field), fact)),
    unset: listIn(fields, 'unset', ITEMS_MAX, readName),
    edits: listIn(fields, 'edits', ITEMS_MAX, readEdit),
  };
}

function readEdit(value: unknown): Edit {
  const fields = fieldsOf(value, 'edit');
  const field = choiceIn(fields, 'field', COLLECTIONS);
  const items = listIn(fields, 'put', ITEMS_MAX, (item) => (isMap(field) ? readEntry(item) : item));
  const put = itemsOf(parseFact(field, collect(field, items)));
  return { field, put, drop: listIn(fields, 'drop', ITEMS_MAX, readKey) };
}

function readEntry(item: unknown): readonly [string, unknown] {
  if (!Array.isArray(item)) throw new Flaw('put: must be a list of pairs');
  return [readKey(item[0]), item[1]];
}

function readName(value: unknown): string {
  const name = readKey(value);
  if (HEAD_FIELDS.has(name) || name === '__proto__') throw new Flaw(`${name}: cannot be changed`);
  return name;
}

function readKey(key: unknown): string {
  return textIn({ key }, 'key', 300);
}

function mapIn<Value>(
  fields: Fields,
  key: string,
  read: (name: string, value: unknown) => Value,
): Record<string, Value> {
  const entries = Object.entries(fieldsOf(fields[key], key));
  return Object.fromEntries(entries.map(([name, value]) => [name, read(name, value)]));
}
