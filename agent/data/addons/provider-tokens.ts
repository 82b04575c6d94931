import { z } from 'zod';
import { PlatformError } from '../../../src/errors.ts';
import type { AddonId } from '../../../src/ids.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';

/** Grant codes are exchanged immediately. Access tokens last as long as Heroku's. */
const LIFE_MS = { code: 5 * 60_000, access: 8 * 60 * 60_000, refresh: 10 * 365 * 86_400_000 } as const;
type Kind = keyof typeof LIFE_MS;
const KEY = 'addon token';

const content = z.object({
  kind: z.enum(['code', 'access', 'refresh']),
  addon: z.string(),
  until: z.number(),
});

/**
 * Tokens that authenticate a provider for one add-on. A token consists of its claims, sealed with the cluster's data
 * key: any peer can read it, outsiders cannot forge it, and nothing is stored. It stops working when the add-on is
 * deprovisioned.
 */
export class ProviderTokens {
  readonly #localPeer: LocalPeer;

  constructor(localPeer: LocalPeer) {
    this.#localPeer = localPeer;
  }

  make(kind: Kind, addon: AddonId, now: number): { readonly text: string; readonly until: number } {
    const until = now + LIFE_MS[kind];
    const sealed = this.#localPeer.seal('cluster', KEY, JSON.stringify({ kind, addon, until }));
    return { text: Buffer.from(sealed).toString('base64url'), until };
  }

  /**
   * Returns the token's add-on, or null if the token is invalid, expired or of another kind.
   *
   * A removed host still has the old data keys and could forge tokens with them. Access tokens need no client secret,
   * so they are valid only under the current key. After a key change, the provider uses its refresh token to get a new
   * one.
   */
  read(kind: Kind, text: string, now: number): AddonId | null {
    if (text.length > 1_000 || !/^[A-Za-z0-9_-]+$/.test(text)) return null;
    const said = this.#open(text);
    if (said === null || said.kind !== kind || said.until <= now) return null;
    return kind !== 'access' || said.isOfThisKey ? (said.addon as AddonId) : null;
  }

  #open(text: string): (z.infer<typeof content> & { readonly isOfThisKey: boolean }) | null {
    try {
      const sealed = Buffer.from(text, 'base64url');
      const opened = this.#localPeer.open('cluster', KEY, sealed);
      // Sealing is deterministic: the same key and plaintext give the same bytes.
      const isOfThisKey = sealed.equals(this.#localPeer.seal('cluster', KEY, opened));
      return { ...content.parse(JSON.parse(opened)), isOfThisKey };
    } catch (error) {
      // Not a token that this cluster issued.
      if (error instanceof PlatformError || error instanceof z.ZodError || error instanceof SyntaxError)
        return null;
      throw error;
    }
  }
}

export const ACCESS_SECONDS = LIFE_MS.access / 1_000;
