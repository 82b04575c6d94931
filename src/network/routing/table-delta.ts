/*
 * The difference between two JSON objects. Arrays are replaced whole, and the order of keys is not kept. Parts that
 * both objects share are skipped unread, and `applyDelta` keeps sharing them, so a delta is cheap to pass on.
 */

import { BucketMap, changedKeys, withEntries } from '../../lib/collections/bucket-map.ts';
import { hostsAsMap, toHosts, type Hosts } from './hosts.ts';

type Fields = Readonly<Record<string, unknown>>;

/** A change with neither `value` nor `within` removes the key. */
type Change = { readonly key: string; readonly value?: unknown; readonly within?: TableDelta };
export type TableDelta = readonly Change[];

export function deltaBetween(before: Fields, after: Fields): TableDelta {
  const changes: Change[] = [];
  for (const key of Object.keys(after)) {
    const old = Object.hasOwn(before, key) ? before[key] : undefined;
    const value = after[key];
    if (old === value) continue;
    if (hasFields(old) && hasFields(value)) {
      const isLarge = old instanceof BucketMap || value instanceof BucketMap;
      const within = isLarge ? hostChanges(old, value) : deltaBetween(old, value);
      if (within.length > 0) changes.push({ key, within });
    } else if (JSON.stringify(old) !== JSON.stringify(value)) changes.push({ key, value });
  }
  for (const key of Object.keys(before)) if (!Object.hasOwn(after, key)) changes.push({ key });
  return changes;
}

/** @param path the keys that lead from the message to `before` */
export function applyDelta(before: Fields, delta: TableDelta, path = ''): Fields {
  const after = { ...before };
  for (const { key, value: given, within } of delta) {
    const old = before[key];
    const inner = `${path}/${key}`;
    const apply = inner === '/table/hosts' ? withHostChanges : applyDelta;
    const value = within !== undefined && hasFields(old) ? apply(old, within, inner) : given;
    if (value === undefined) Reflect.deleteProperty(after, key);
    // An assignment would treat the key `__proto__` specially.
    else Object.defineProperty(after, key, { value, enumerable: true, writable: true, configurable: true });
  }
  return after;
}

function hostChanges(before: Hosts<unknown>, after: Hosts<unknown>): TableDelta {
  const next = hostsAsMap(after);
  return changedKeys(hostsAsMap(before), next).map((key) =>
    next.has(key) ? { key, value: next.get(key) } : { key },
  );
}

function withHostChanges(before: Hosts<unknown>, delta: TableDelta): Hosts<unknown> {
  return toHosts(
    withEntries(
      hostsAsMap(before),
      delta.map(({ key, value }) => [key, value]),
    ),
  );
}

function hasFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
