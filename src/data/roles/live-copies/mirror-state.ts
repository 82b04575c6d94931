import type { OpId, PeerId } from '../../../ids.ts';
import type { Mirror, MirrorWish } from '../../../ledger/volumes/mirror-types.ts';
import type { VolumePlace } from '../../../ledger/volumes/volume-types.ts';
import type { Votes } from '../ballot.ts';
import type { VoterEffect, VoterState, VoterTurn, VoterWorld } from '../voting.ts';
import type { HolderChoices } from './holder-choices.ts';
import type { Roles } from '../../../ledger/volumes/roles-types.ts';
import type { MirrorFact } from '../../../lib/reports/mirror.ts';

export type MirrorWorld = VoterWorld &
  HolderChoices & {
    readonly wish: MirrorWish & Pick<Mirror, 'hasLeaseGap'>;
    /** Where the ledger has the volume. It differs from the primary while the holder takes over. */
    readonly place: VolumePlace;
    /** The hold of a move or a restore. */
    readonly heldBy: OpId | null;
    /** The last writes of the dynos are out of the mirror's reach: this host shuts down, or they are not in the volume yet. */
    readonly isStopping: boolean;
    /** Whether the settings allow a failover to this peer. */
    readonly mayFailOverTo: (peer: PeerId) => boolean;
    /** The wait for the next sync. */
    readonly wantedWaitMs: () => number;
    /** How much longer this voter may accept no takeover of the tied volumes. For the writer, 0 means that nothing can write. */
    readonly pledgedMs: (roles: Roles) => number;
    /** Whether this holder has fenced all tied volumes. */
    readonly hasFenced: () => boolean;
    /** Whether the router of the writer answered at the last try. Ask only while its agent is silent. */
    readonly doesRouterAnswer: () => boolean;
    /** The writer reports a long round that has not failed. */
    readonly isWriterSending: () => boolean;
    /** Whether a lease would bind all of this writer's dynos. */
    readonly areWritersLeased: () => boolean;
    /** The age of the last round that the holder confirmed to this writer. Null if there was none since the agent's start. */
    readonly fedAgeMs: (copy: string) => number | null;
    /** The highest age among this holder's mirrors of the tied volumes. Infinity if one is incomplete, null after a restart. */
    readonly heldAgeMs: () => number | null;
    /** How many rounds with changes the holder has confirmed to this writer. Null like `fedAgeMs`. */
    readonly fedPosition: (copy: string) => number | null;
    /** The same count on this holder's disk. */
    readonly heldPosition: () => number;
    /** The writer has shown this holder a lower count for one of the tied volumes. */
    readonly isWriterBehind: () => boolean;
    /** This holder knows of damage in one of its mirrors of the tied volumes. */
    readonly isHeldDamaged: () => boolean;
    /** Why a live peer's disk takes no writes. */
    readonly troubleOf: (peer: PeerId) => string | undefined;
    /** Whether this peer's disk is far from full. */
    readonly hasRoom: () => boolean;
    /** How far this holder is with all tied volumes. `begun`: it has won another of them, but not this one. */
    readonly claim: () => 'barred' | 'open' | 'begun' | 'won';
    /** Without a majority, this side of a split is probably the one that users cannot reach. */
    readonly hasMajority: () => boolean;
  };

export type MirrorState = VoterState & {
  /** While this hold lasts, the holder cannot take over, so the writer may move the volume. */
  readonly safeUnder: OpId | null;
  /** How often the mirror has recently left sync while all voters were up. */
  readonly lapses: number;
  /** The roles with which this writer last entered sync. */
  readonly entered?: Roles;
  /** The roles under which the holder last claimed that the writer was lost. */
  readonly contested?: Roles;
  /** The roles under which this holder knows that the writer's dynos have stopped. */
  readonly fenced?: Roles;
  /** How far this holder's mirror was behind when the writer fell silent. */
  readonly lagMs?: number;
  /** For how many more ms this holder waits for a silent writer, or that it waits for the agent. */
  readonly waits?: number | 'agent' | undefined;
};

/**
 * `apply`: apply this mirror's journal, which ends its instant if that is damaged.
 * `take`: move the tied volumes to their mirrors on this peer.
 * `keep`: turn this mirror into kept data, if its writer has an older state of the files.
 */
export type MirrorEffect =
  | VoterEffect
  | { readonly tag: 'apply' }
  | { readonly tag: 'take' }
  | { readonly tag: 'keep' };

export type MirrorTurn = VoterTurn<MirrorState, MirrorWorld, MirrorEffect>;

export function restoreMirror(votes: Votes, now: number): MirrorState {
  return { votes, spans: new Map(), steppedAt: now, safeUnder: null, lapses: 0 };
}

/** In steps of ten seconds, so that a wait causes little news. */
export function waitFact({ waits }: MirrorState): Partial<MirrorFact> {
  if (waits === undefined) return {};
  return waits === 'agent' ? { awaitsAgent: true } : { takesOverInSeconds: Math.ceil(waits / 10_000) * 10 };
}
