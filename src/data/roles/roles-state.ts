import type { DynoPhase } from '../../facts.ts';
import type { DynoId, PeerId } from '../../ids.ts';
import type { Seat, Roles } from '../../ledger/volumes/roles-types.ts';
import type { ReplicaFact, ServerFault } from '../../lib/reports/replica.ts';
import type { Votes } from './ballot.ts';
import type { Observation, Order } from './replica-types.ts';
import type { VoterEffect, VoterEvent, VoterState, VoterTurn, VoterWorld } from './voting.ts';
import type { HomeWorld } from './due-home.ts';

/** The dyno of a seat. For another peer's seat, this may be out of date. */
export type SeatDyno = {
  readonly dyno: DynoId;
  readonly phase: DynoPhase;
  readonly crashes: number;
  /** `stack`: its replacement may convert the data, which a follower cannot do. */
  readonly outdated: 'no' | 'yes' | 'stack';
  readonly replica?: ReplicaFact | undefined;
};

/** What this peer knows about one volume and the cluster. */
export type RolesWorld = VoterWorld &
  HomeWorld & {
    /** The volume is held, or its type is scaled to 0. */
    readonly isStopped: boolean;
    readonly wantsFollower: boolean;
    /** Whether a follower on this host may take its disk's reserve. */
    readonly mayUseReserve: boolean;
    /** The host that a user named, and the op of that wish. */
    readonly preferred: { readonly peer: PeerId; readonly wish: string } | null;
    /** How much later an answer from a distant peer may come. */
    readonly travelMs: (peer: PeerId) => number;
    /** The peer's agent stalls, and now its router has missed an answer too. */
    readonly isRouterLate: (peer: PeerId) => boolean;
    readonly isDraining: (peer: PeerId) => boolean;
    /** `tight`: it still takes writes, but too few to relieve a full one. */
    readonly diskOf: (peer: PeerId) => 'sound' | 'tight' | 'bad';
    readonly dynoOf: (seat: Seat) => SeatDyno | null;
  };

/** The server in this peer's dyno. */
export type Server = {
  readonly dyno: DynoId | null;
  /** Keeps its identity until it changes. */
  readonly order: Order | null;
  /** The last observation that was not `unknown`. */
  readonly seen: Observation;
  /** The order under which `seen` was made. */
  readonly seenUnder: Order | null;
  readonly isAnswering: boolean;
  readonly problem: string | undefined;
  readonly fault: ServerFault | undefined;
  /** It has been in sync since it started, so no disk can have dropped writes behind its back. */
  readonly isWhole: boolean;
  /** `joining`: it waits for a follower that is not in sync yet. The last two lead to a switch. */
  readonly stage: 'passive' | 'leading' | 'joining' | 'fenced' | 'flushing' | 'yielding';
};

/** One peer's part in one database server's roles. */
export type RolesState = VoterState & {
  readonly server: Server;
  /** Since this agent started, it has seen that the other copy was not promoted by force. */
  readonly isConfirmed: boolean;
  /** The roles under which a user told this primary not to wait for its follower. */
  readonly forcedUnder?: Roles;
  /** This primary has let no client in since the other copy had this position, so it may still hand over. */
  readonly unopened: { readonly confirmed: number } | null;
  /** This copy was in sync when the current epoch began, so it acknowledged nothing alone. */
  readonly wasInSync: boolean;
  /** When this server last began to hand over because clients could not write. */
  readonly failedAt: number | null;
  /** The peer that a user wants as the primary. */
  readonly target: PeerId | null;
  /** Until when each host on which a follower failed is passed over. */
  readonly avoided: ReadonlyMap<PeerId, number>;
  /** The roles under which this primary last found its follower silent for too long. */
  readonly silentUnder?: Roles;
  /** How often this primary has dropped a follower's copy for slowness, and when it last did. */
  readonly drops?: { readonly copy: string; readonly count: number; readonly at: number };
  /** The roles under which commits are waiting for a silent follower. */
  readonly stalledUnder?: Roles | undefined;
  /** How often a follower on this host has held up commits, whether or not it was dropped, and when it last did. */
  readonly stalls?: { readonly peer: PeerId; readonly count: number; readonly at: number };
  readonly fact: ReplicaFact | null;
};

export type RolesEvent =
  | VoterEvent
  | {
      readonly tag: 'observed';
      readonly dyno: DynoId;
      readonly order: Order | null;
      readonly observation: Observation;
    }
  | { readonly tag: 'target'; readonly peer: PeerId | null }
  | { readonly tag: 'force' };

/** If a step changes `votes`, store them before you perform its effects, give its order or report its fact. */
export type RolesEffect =
  | VoterEffect
  /** The follower is gone and none is wanted, so the volume needs no roles. */
  | { readonly tag: 'end' };

export type Turn = VoterTurn<RolesState, RolesWorld, RolesEffect>;

export function newServer(dyno: DynoId | null): Server {
  const seen = { tag: 'unknown' } as const;
  return {
    dyno,
    order: null,
    seen,
    seenUnder: null,
    isAnswering: false,
    problem: undefined,
    fault: undefined,
    isWhole: false,
    stage: 'passive',
  };
}

export function restoreRoles(votes: Votes, now: number): RolesState {
  return {
    votes,
    server: newServer(null),
    isConfirmed: false,
    unopened: null,
    wasInSync: false,
    failedAt: null,
    target: null,
    avoided: new Map(),
    spans: new Map(),
    fact: null,
    steppedAt: now,
  };
}

export function isRunning(dyno: SeatDyno | null): boolean {
  return dyno?.phase === 'starting' || dyno?.phase === 'up';
}

export function hasData({ seen, isAnswering }: Server): boolean {
  return isAnswering && seen.tag !== 'empty';
}

export function leads({ stage }: Server): boolean {
  return stage === 'leading' || stage === 'joining' || stage === 'flushing';
}
