import type { FactsMessage, FactsNews } from '../hosts/deltas/exchange.ts';
import type { AppId, OpId, PeerId, ReleaseId } from '../ids.ts';
import type { Vector } from '../ledger/author-logs.ts';
import type { CommandResult } from '../ledger/command.ts';
import type { SwimMessage } from '../hosts/membership/types.ts';
import type { Place } from '../place.ts';
import type { LeaseMessage } from '../dynos/leases/lease.ts';
import type { PledgeMessage } from '../data/live-copies/pledge.ts';

/** Versions of the facts that a peer holds: (incarnation, counter) by peer. */
export type FactVersions = Readonly<Record<string, readonly [number, number]>>;

/** A message on the control stream between two peers. Delivered in order, but lost if the connection breaks. */
export type PeerMessage =
  | LeaseMessage
  | PledgeMessage
  | FactsMessage
  | { readonly t: 'swim'; readonly message: SwimMessage }
  /** Anti-entropy, cheap round: answered only by a peer whose digest differs. */
  | { readonly t: 'digest'; readonly digest: string }
  /** Anti-entropy, full round: the receiver sends what the sender lacks, and (unless `final`) its own vector back. */
  | {
      readonly t: 'vector';
      readonly vector: Vector;
      readonly facts: FactVersions;
      readonly final: boolean;
    }
  | { readonly t: 'ops'; readonly ops: readonly Uint8Array[] }
  /** Asks a write's home peer for the turn. `vector` lists the ops that the requester has. */
  | {
      readonly t: 'command';
      readonly id: string;
      readonly vector: Vector;
      readonly key: string;
      /** A distant requester asks for a turn that is this much longer. */
      readonly extraMs?: number;
    }
  /** The requester may make these writes once it has all the ops in `vector`. */
  | { readonly t: 'turn'; readonly key: string; readonly ids: readonly string[]; readonly vector: Vector }
  /** The home may grant the next turn once it has all the ops in `vector`. */
  | { readonly t: 'turn-end'; readonly key: string; readonly vector: Vector }
  /** The home grants no turn. */
  | { readonly t: 'result'; readonly id: string; readonly result: CommandResult & { readonly ok: false } }
  /** Asks for consent to start a release command. `attempts` lists those that the sender knows. */
  | {
      readonly t: 'release-ask';
      readonly app: AppId;
      readonly release: ReleaseId;
      readonly attempts: readonly OpId[];
      readonly n: number;
    }
  | {
      readonly t: 'release-answer';
      readonly release: ReleaseId;
      readonly n: number;
      readonly objects: boolean;
    };

/** A message broadcast to all peers. Anti-entropy repairs any losses. */
export type GossipMessage = FactsNews | { readonly t: 'ops'; readonly ops: readonly Uint8Array[] };

/** A peer's agent and router ports. If both refuse connections, the peer is gone. */
export type ProbeTarget = { readonly peer: PeerId; readonly agent: Place; readonly router: Place };
