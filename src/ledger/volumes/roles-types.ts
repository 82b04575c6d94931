import type { PeerId } from '../../ids.ts';
import type { Sealed } from '../values.ts';

/** One of the two copies of a replicated volume. Its dyno keeps the number `slot` when the roles change. */
export type Seat = { readonly peer: PeerId; readonly copy: string; readonly slot: 1 | 2 };

/**
 * Who writes to a volume, and which follower has every acknowledged write. Voters choose each version
 * (`src/data/roles/ballot.ts`). The ledger only spreads what they chose.
 */
export type Roles = {
  /** Counts forced promotions. A higher term beats any version of a lower one. */
  readonly term: number;
  /** The copy that began the term. It decides between two promotions that were forced during a split. */
  readonly founder: string;
  readonly version: number;
  /** Rises with each new primary. */
  readonly epoch: number;
  /** How the epoch began. After a `switch`, the previous primary had stopped first. */
  readonly cause: 'start' | 'switch' | 'failover' | 'forced';
  readonly primary: Seat;
  readonly follower: Seat | null;
  /** The primary acknowledges no write that the follower lacks. */
  readonly isInSync: boolean;
  /** The third voter, which needs no data. Null unless `isInSync`. */
  readonly witness: PeerId | null;
  /**
   * Present until a new follower is complete: the last follower that was, or null if there is none. Its host keeps that
   * copy, but runs nothing on it.
   */
  readonly former?: Pick<Seat, 'peer' | 'copy'> | null;
  /** Copies that may hold writes that the primary lacks. Once such a copy has no seat, it is set aside for the user. */
  readonly overruled: readonly string[];
  /** Equals `version` if a mirror's writer wanted to leave sync, but could not hold a vote. */
  readonly lapsedVersion?: number;
  /** How long the voters of a mirror pledge to allow no takeover. Absent in roles from before format 17. */
  readonly waitMs?: number;
  /** The mirror claimed the volume without that wait, so the writer's dynos may still run. */
  readonly isEarly?: boolean;
  /** The op of a wish whose host could not run the follower. That host is not preferred until the user asks again. */
  readonly failedWish?: string;
};

export type Engine = 'postgresql' | 'redis';

/** The name under which `Replication.secret` is sealed. */
export const SECRET_KEY = 'replication secret';

/** A user's wish for a follower. */
export type Replication = {
  readonly engine: Engine;
  readonly isOn: boolean;
  /** A host that should have one of the two copies. Null lets Kith choose. */
  readonly peer: PeerId | null;
  /** The password with which one copy logs in to the other. */
  readonly secret: Sealed;
};
