/*
 * Tokens, sessions, invites, links, passwords and passkeys are all passes: each lets its holder in. A pass is known by
 * the op that set its secret, and names the pass that was shown to get it. Passes thus form trees.
 *
 * Ending a pass leaves what it has issued alone, as far as the ending peer has seen that. The op `issued.end` records
 * how far that is. Any other child was issued across a split, and ends with its descendants once a peer knows both.
 */
import type { OpId, PeerId } from '../../ids.ts';
import type { UserEmail } from '../values.ts';

/** `pass` is null for a host's socket, and for Kith itself. */
export type Issuer = { readonly user: UserEmail; readonly pass: OpId | null };

export type Pass = {
  readonly op: OpId;
  /** A `host-token` is the one in a host's data directory. */
  readonly type: 'token' | 'host-token' | 'session' | 'invite' | 'link' | 'password' | 'passkey';
  /** The id of the token, invite or credential. */
  readonly id: string;
  /** Null before format 14. */
  readonly by: Issuer | null;
  /** In lower case. Null for an invite, and for the new secret of a regenerated token. */
  readonly user: UserEmail | null;
  readonly host: PeerId;
  /** The op's place: `author/epoch`, and its number there. */
  readonly log: string;
  readonly seq: number;
  readonly createdAt: number;
};

/** A pass that is neither revoked, replaced nor used up. It may have expired. */
export type OpenPass = Pass & { readonly description: string; readonly expiresAt: number | null };

/** The last op that was seen in each log. */
export type Seen = Readonly<Record<string, number>>;

/** Ends invites by itself. Other passes also get the op that older agents obey. */
export type IssuedBody = {
  readonly kind: 'issued.end';
  readonly passes: readonly OpId[];
  readonly seen: Seen;
};

/** `also` has further passes that a stolen host may hold. */
export type Source =
  | { readonly host: PeerId; readonly isStolen?: boolean; readonly also?: readonly OpId[] }
  | { readonly user: UserEmail };

export type IssuedCommand =
  /** `keep` has ids of tokens. */
  | ({ readonly type: 'issued.end'; readonly keep: readonly string[] } & Source)
  | { readonly type: 'invite.revoke'; readonly invite: string }
  /** Ends the passes that an ended pass has issued across a split. */
  | { readonly type: 'issued.sweep' };
