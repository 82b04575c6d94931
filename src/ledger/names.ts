import type { AppId } from '../ids.ts';
import { compareStamps, type Hlc } from './hlc.ts';

/** A claim to a name or hostname, e.g. by an app or a pipeline. `hlc` is when the claim was made. */
export type Claim<Name extends string, Id extends string = AppId> = {
  readonly id: Id;
  readonly wanted: Name;
  readonly hlc: Hlc;
};

const NAME_LENGTH_MAX = 30;

/** Assigns each name to its oldest claim by (hlc, id). */
export function assignOldest<Name extends string, Id extends string>(
  claims: readonly Claim<Name, Id>[],
): ReadonlyMap<Name, Id> {
  const holders = new Map<Name, Id>();
  for (const { wanted, id } of claims.toSorted(compareStamps)) {
    if (!holders.has(wanted)) holders.set(wanted, id);
  }
  return holders;
}

/**
 * Assigns each claim a unique name. If both sides of a partition assigned the same name, the older claim keeps it and
 * the later becomes `name-xxxx`.
 */
export function assignNames<Name extends string, Id extends string>(
  claims: readonly Claim<Name, Id>[],
): ReadonlyMap<Name, Id> {
  const names = new Map(assignOldest(claims));
  for (const { wanted, id } of claims.toSorted(compareStamps)) {
    if (names.get(wanted) === id) continue;
    names.set(
      freeName(wanted, id, (name) => names.has(name), NAME_LENGTH_MAX),
      id,
    );
  }
  return names;
}

/** Returns `name-xxxx`, with enough of the id to be unique. */
export function freeName<Name extends string>(
  wanted: Name,
  id: string,
  isTaken: (name: Name) => boolean,
  lengthMax: number,
): Name {
  const digits = id.replaceAll('-', '');
  for (let length = 4; ; length += 4) {
    const suffix = digits.slice(0, length);
    const stem = wanted.slice(0, Math.max(1, lengthMax - 1 - suffix.length));
    const name = `${stem}-${suffix}` as Name;
    // Stop once the whole id is used: ids are unique, and there is nothing more to add.
    if (!isTaken(name) || length > digits.length) return name;
  }
}
