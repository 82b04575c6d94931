/* Checks whether the address of a distant holder answers on this host's network; see `networks.ts`. */
import { dequal } from 'dequal';
import type { Claim } from './holders.ts';

const LOOK_EVERY_MS = 30_000;

/** The distant claims that are being watched, and the time of the next check in mono ms. */
export type Lookout = { readonly claims: readonly Claim[]; readonly dueAt: number };

export const NO_LOOKOUT: Lookout = { claims: [], dueAt: Infinity };

/** @param delayMs the wait before the first check of new claims */
export function tendLookout(
  before: Lookout,
  claims: readonly Claim[],
  delayMs: number,
  now: number,
): { readonly lookout: Lookout; readonly isDue: boolean } {
  if (claims.length === 0) return { lookout: NO_LOOKOUT, isDue: false };
  const dueAt = dequal(claims, before.claims) ? before.dueAt : Math.min(before.dueAt, now + delayMs);
  const isDue = now >= dueAt;
  return { lookout: { claims, dueAt: isDue ? now + LOOK_EVERY_MS : dueAt }, isDue };
}
