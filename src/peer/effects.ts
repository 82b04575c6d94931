/*
 * The order of effects is part of the contract: persist, then send, then answer. Effects that follow a `persist` wait
 * until the store has fsynced it, and effects of later steps queue behind them.
 *
 * Effects that promise nothing about the ledger, such as probes, digests and dyno effects, may skip the queue if their
 * own step persists nothing. If a write fails (on a full disk, for example), it is retried every 500 ms and the queue
 * stays blocked, except for facts, routes and the like. `agent/peer/peer-loop.ts` implements these rules.
 */

import type { AppId, DynoId, OpId, PeerId, ReleaseId } from '../ids.ts';
import type { LogRange } from '../ledger/author-logs.ts';
import type { CommandResult } from '../ledger/command.ts';
import type { Duty } from '../ledger/duty.ts';
import type { StoredOp } from '../ledger/op.ts';
import type { DynoEffect, DynoLife, LeaseEvent } from '../dynos/life/types.ts';
import type { SeatEffect } from '../network/floating/seat.ts';
import type { FormerHolders } from '../interfaces/address-holder.ts';
import type { WantedSlot } from '../dynos/placement/types.ts';
import type { GossipMessage, PeerMessage, ProbeTarget } from './messages.ts';
import type { Naps } from '../lib/reports/nap.ts';

/** An action for the shell to perform. An effect may run only once any earlier `persist` of its step is durable. */
export type PeerEffect =
  | {
      readonly tag: 'persist';
      readonly ops: readonly StoredOp[];
      readonly records: Readonly<Record<string, unknown>>;
    }
  | { readonly tag: 'send'; readonly to: PeerId; readonly message: PeerMessage }
  /** Read these ranges from the store and send them as `ops` messages. */
  | { readonly tag: 'sendOps'; readonly to: PeerId; readonly ranges: readonly LogRange[] }
  | { readonly tag: 'gossip'; readonly message: GossipMessage }
  | { readonly tag: 'answer'; readonly id: string; readonly result: CommandResult }
  | { readonly tag: 'probePorts'; readonly target: ProbeTarget }
  | { readonly tag: 'askRouter'; readonly peer: PeerId }
  /** Close the link to this peer unless it responds, so that the mesh looks for another path. */
  | { readonly tag: 'challenge'; readonly peer: PeerId }
  /** The peers to stay connected to, with their known addresses. Peers not listed are no longer accepted. */
  | {
      readonly tag: 'members';
      readonly members: readonly { readonly peer: PeerId; readonly addrs: readonly string[] }[];
    }
  | { readonly tag: 'dyno'; readonly life: DynoLife; readonly effect: DynoEffect }
  | { readonly tag: 'oneOffLease'; readonly dyno: DynoId; readonly event: LeaseEvent }
  /** The dyno has finished, so the runtime may remove it. */
  | { readonly tag: 'removeDyno'; readonly dyno: DynoId }
  /** Fetch and unpack the slot's slug, ready for a takeover. */
  | { readonly tag: 'warm'; readonly slot: WantedSlot }
  /** Run the release command here, or resume following it. Report the outcome with `release.settle`. */
  | { readonly tag: 'release'; readonly app: AppId; readonly release: ReleaseId; readonly attempt: OpId }
  /** The full list of this peer's duties. A duty that is no longer listed is finished or belongs to another peer. */
  | { readonly tag: 'duties'; readonly duties: readonly Duty[] }
  /** Save which apps sleep. Unlike `persist`, this delays nothing: a wake must not wait for a slow or full disk. */
  | { readonly tag: 'saveNaps'; readonly naps: Naps }
  /** The floating addresses that this host should have. Report on each with `held`. */
  | {
      readonly tag: 'holdAddresses';
      readonly addresses: readonly string[];
      readonly formerHolders: FormerHolders;
    }
  /** Check a floating address and report with `checked`, or announce it to the network again. */
  | { readonly tag: 'address'; readonly action: SeatEffect; readonly address: string }
  /** The route table that `routeTable(state)` gives has changed. */
  | { readonly tag: 'routes' }
  /** A warning for the agent's log and `kith doctor`. */
  | { readonly tag: 'alarm'; readonly text: string; readonly fields: Readonly<Record<string, unknown>> };
