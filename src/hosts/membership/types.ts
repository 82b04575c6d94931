import type { PeerId } from '../../ids.ts';
import type { Verdict } from '../../facts.ts';

/** A rumour about a peer, piggybacked on probes. The higher incarnation wins, then the more severe state. */
export type Rumour = {
  readonly peer: PeerId;
  readonly incarnation: number;
  readonly state: 'alive' | 'suspect' | 'down' | 'left';
  /** The rumour's origin. Each distinct accuser shortens the suspicion timeout. */
  readonly by: PeerId;
};

/** One observer's check of a host's ports. Such evidence bypasses the suspicion timeout. */
export type Evidence = {
  readonly peer: PeerId;
  readonly by: PeerId;
  readonly incarnation: number;
  /** `gone`: agent and router refused; `agentOnly`: agent refused, router's port open. */
  readonly found: 'gone' | 'agentOnly';
};

export type SwimMessage =
  | {
      readonly t: 'ping';
      readonly n: number;
      readonly rumours: readonly Rumour[];
      readonly evidence: readonly Evidence[];
      /** The round trip that the sender last measured on this link, in ms. */
      readonly rtt?: number;
      /** Stands for the sender's `alive` rumour about itself. */
      readonly incarnation?: number;
    }
  | {
      readonly t: 'ack';
      readonly n: number;
      readonly incarnation: number;
      readonly rumours: readonly Rumour[];
      readonly evidence: readonly Evidence[];
    }
  | {
      readonly t: 'pingReq';
      readonly n: number;
      readonly target: PeerId;
      readonly rumours: readonly Rumour[];
    }
  /** The response to a pingReq. `ok: false` is a nack, which distinguishes a silent target from a silent helper. */
  | {
      readonly t: 'indirect';
      readonly n: number;
      readonly target: PeerId;
      readonly ok: boolean;
      readonly incarnation: number;
    };

export type PortState = 'open' | 'refused' | 'timeout';

/** `on`: the router has the peer's key, but does not vouch for its host. Its disk hangs, or it is too old to tell. */
export type RouterState = 'serving' | 'on' | 'silent';

export type MembershipEvent =
  | { readonly tag: 'tick' }
  | { readonly tag: 'message'; readonly from: PeerId; readonly message: SwimMessage }
  | { readonly tag: 'connected'; readonly peer: PeerId }
  /** The current connection stays within this host's network, so only load can make it slow. */
  | { readonly tag: 'onLan'; readonly peer: PeerId }
  | { readonly tag: 'disconnected'; readonly peer: PeerId }
  | { readonly tag: 'ports'; readonly peer: PeerId; readonly agent: PortState; readonly router: PortState }
  | { readonly tag: 'router'; readonly peer: PeerId; readonly found: RouterState }
  /** The ledger's member list, self included. */
  | { readonly tag: 'members'; readonly peers: readonly PeerId[] }
  /** Other peers hold facts that we published in this incarnation but have no record of: our disk was rolled back. */
  | { readonly tag: 'forgotten'; readonly incarnation: number }
  /** Another peer forwarded a member's facts from this incarnation. */
  | { readonly tag: 'hearsay'; readonly peer: PeerId; readonly incarnation: number }
  /** Probes a peer ahead of its turn. */
  | { readonly tag: 'probe'; readonly peer: PeerId }
  /** This agent's own event loop stalled. */
  | { readonly tag: 'lag'; readonly ms: number }
  /** Announces that this peer is leaving. The others mark it `gone` at once. */
  | { readonly tag: 'leave' };

export type MembershipEffect =
  | { readonly tag: 'send'; readonly to: PeerId; readonly message: SwimMessage }
  | { readonly tag: 'probePorts'; readonly peer: PeerId }
  | { readonly tag: 'askRouter'; readonly peer: PeerId }
  /** Other peers can reach this peer but we cannot, so our link to it may be broken. */
  | { readonly tag: 'challenge'; readonly peer: PeerId }
  /** A peer's distance changed; see `round-trips.ts`. */
  | { readonly tag: 'distance'; readonly peer: PeerId; readonly ms: number }
  /** A peer's verdict changed. */
  | { readonly tag: 'verdict'; readonly peer: PeerId; readonly verdict: Verdict }
  /**
   * We raised our incarnation to refute a rumour or supersede a forgotten run. Persist it before sending the messages
   * that follow.
   */
  | { readonly tag: 'incarnation'; readonly incarnation: number };
