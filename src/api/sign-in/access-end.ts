import type { View } from '../../ledger/view.ts';
import type { Caller } from '../access.ts';

/** The `session` of a token that `kith dashboard` made from another token. */
export const LINK_SESSION = 'link';
const FRESH_MS = 15 * 60_000;

/**
 * When the access that the caller has proven ends, or null for never. What the caller creates must not last longer.
 * A fresh session stands for its password or passkey, unless another token has regenerated it.
 */
export function accessEnd({ tokens }: View, caller: Caller, now: number): number | null {
  const token = caller.token === null ? undefined : tokens.get(caller.token);
  if (token === undefined) return null;
  const { session, isRegenerated = false, createdAt, expiresAt } = token;
  const isProven = session !== undefined && session !== LINK_SESSION && !isRegenerated;
  return isProven && now - createdAt < FRESH_MS ? null : expiresAt;
}
