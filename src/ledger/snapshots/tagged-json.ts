/* JSON for the fold's state. What JSON lacks is written as `{ $: tag, v: content }`. */

import { BucketMap } from '../../lib/collections/bucket-map.ts';

export type Tagged = { readonly $: string; readonly v?: unknown };

/** Encodes instances of other classes. `field` is the name of the property that holds one. */
type Tagger = (value: object, field: string) => Tagged;
type Untagger = (tagged: Tagged) => unknown;
type Fields = Record<string, unknown>;

export function toTaggedJson(value: unknown, tag: Tagger): string {
  return JSON.stringify(pack(value, '', tag));
}

export function fromTaggedJson(text: string, untag: Untagger): unknown {
  const parsed: unknown = JSON.parse(text);
  return text.includes('{"$":') ? unpack(parsed, untag) : parsed;
}

function pack(value: unknown, field: string, tag: Tagger): unknown {
  if (value === undefined) return { $: 'undefined' };
  if (typeof value === 'number' && !Number.isFinite(value)) return { $: 'number', v: String(value) };
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((each) => pack(each, field, tag));
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === Object.prototype || prototype === null) return packFields(value as Fields, tag);
  if (value instanceof Map || value instanceof BucketMap)
    return { $: 'map', v: pack([...value], field, tag) };
  if (value instanceof Set) return { $: 'set', v: pack([...value], field, tag) };
  if (value instanceof Uint8Array) return { $: 'bytes', v: Buffer.from(value).toString('base64') };
  return tag(value, field);
}

/** Copies the object only if a field needs a tag. */
function packFields(fields: Fields, tag: Tagger): unknown {
  let packed = fields;
  for (const field in fields) {
    // Users choose some field names.
    if (field === '$' || field === '__proto__')
      return { $: 'object', v: pack(Object.entries(fields), '', tag) };
    const value = pack(fields[field], field, tag);
    if (value === fields[field]) continue;
    if (packed === fields) packed = { ...fields };
    packed[field] = value;
  }
  return packed;
}

function unpack(value: unknown, untag: Untagger): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((each) => unpack(each, untag));
  const fields = value as Fields;
  for (const field in fields)
    if (typeof fields[field] === 'object') fields[field] = unpack(fields[field], untag);
  return '$' in fields ? revive(fields as Tagged, untag) : fields;
}

function revive(tagged: Tagged, untag: Untagger): unknown {
  switch (tagged.$) {
    case 'undefined':
      return undefined;
    case 'number':
      return Number(tagged.v);
    case 'map':
      return new Map(tagged.v as [unknown, unknown][]);
    case 'set':
      return new Set(tagged.v as unknown[]);
    case 'object':
      return Object.fromEntries(tagged.v as [string, unknown][]);
    case 'bytes':
      return new Uint8Array(Buffer.from(tagged.v as string, 'base64'));
    default:
      return untag(tagged);
  }
}
