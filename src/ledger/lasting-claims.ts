import { compareHlc, compareStamps, type Hlc } from './hlc.ts';
import type { Write } from './register.ts';

/** A holder's claim to a value that must be unique. `until` is when the claim ended, or null if it is still active. */
export type LastingClaim<Value> = Write<Value> & { readonly holder: string; readonly until: Hlc | null };

/**
 * Resolves claims to values, oldest first. If two claims overlap, the earlier wins and the later gets a substitute. It
 * keeps the substitute even if the wanted value becomes free, because users and programs rely on it by then.
 * @param giveWay picks the substitute; returns null if none is available
 */
export function settleClaims<Value, Of>(
  claims: readonly (LastingClaim<Value> & Of)[],
  giveWay: (claim: LastingClaim<Value> & Of, isTaken: (value: Value) => boolean) => Value | null,
): ReadonlyMap<LastingClaim<Value> & Of, Value> {
  const settled = new Map<LastingClaim<Value> & Of, Value>();
  const latest = new Map<Value, LastingClaim<Value>>();
  for (const claim of claims.toSorted(compareStamps)) {
    const isTaken = (value: Value): boolean => {
      const other = latest.get(value);
      if (other === undefined || other.holder === claim.holder) return false;
      return other.until === null || compareHlc(claim.hlc, other.until) < 0;
    };
    const value = isTaken(claim.value) ? giveWay(claim, isTaken) : claim.value;
    if (value === null) continue;
    latest.set(value, claim);
    settled.set(claim, value);
  }
  return settled;
}

/** A register's writes in time order, ending with the winning write. */
export function oneAfterAnother<Value>(
  writes: readonly Write<Value>[],
  last: Write<Value>,
): readonly Write<Value>[] {
  // Drop writes with a later time than the winner. They came from a fast clock, and have been replaced.
  return [...writes.filter((each) => compareStamps(each, last) < 0).sort(compareStamps), last];
}
