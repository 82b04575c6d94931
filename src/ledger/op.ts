import type { ClusterId, Epoch, OpId, PeerId } from '../ids.ts';
import type { Areas } from './area-types.ts';
import type { Hlc } from './hlc.ts';

/**
 * A signed ledger entry. `prev` chains an author's ops within an epoch (null at seq 0). `parents` lists the ops, by any
 * author, whose effect this op replaces. Causality is explicit and never inferred from clocks.
 */
export type Op = {
  readonly v: 1;
  readonly cluster: ClusterId;
  readonly author: PeerId;
  readonly epoch: Epoch;
  readonly seq: number;
  readonly prev: OpId | null;
  readonly hlc: Hlc;
  readonly parents: readonly OpId[];
  /** Known kinds are those of `OpBody`; an unknown kind is kept, synced and skipped. */
  readonly kind: string;
  readonly body: unknown;
  /** Ed25519 over the domain-separated id. */
  readonly sig: Uint8Array;
};

/** An op with its id and the exact bytes that are sent and stored. */
export type StoredOp = { readonly id: OpId; readonly op: Op; readonly bytes: Uint8Array };

/** The bodies of all op kinds. A `request` field holds the client's Request-Id, which makes retries idempotent. */
export type OpBody = Areas[keyof Areas]['body'];

export type OpKind = OpBody['kind'];
export type OpBodyOf<Kind extends OpKind> = Extract<OpBody, { kind: Kind }>;

/**
 * An op before `appendDrafts` adds its author, position and signature. `stamp` identifies the client's request and
 * command, so that any peer can detect a retry. `actor` is the user, and `act` identifies what they did.
 * All three are stored as extra fields of the body.
 */
export type OpDraft = {
  readonly parents: readonly OpId[];
  readonly body: OpBody;
  readonly stamp?: string;
  readonly actor?: string;
  readonly act?: string;
};
