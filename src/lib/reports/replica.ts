/** A longer `problem` makes peers reject the whole record. */
export const PROBLEM_LENGTH_MAX = 500;

/**
 * What is wrong with a running server. With `damaged`, some pages fail their checksums. With each of the others, a new
 * client cannot write.
 */
export type ServerFault = 'disk' | 'refuses' | 'too_many_clients' | 'memory_full' | 'damaged';

/**
 * Why a copy may lack acknowledged writes. `restarted`: it has not been in sync since its server or agent started.
 * `behind`: it has less than it once confirmed.
 */
export type Doubt = 'restarted' | 'behind';

/** The fault of a server without roles. `fault` is a `ServerFault`, but newer peers may report other values. */
export type ServerTrouble = { readonly fault: string; readonly problem: string };

/** What a peer reports about a dyno that serves one copy of a replicated volume. */
export type ReplicaFact = {
  readonly role: 'primary' | 'follower';
  readonly epoch: number;
  /** The tag of an `Observation`, or `streaming` for a follower that is connected. */
  readonly state: 'unknown' | 'empty' | 'idle' | 'following' | 'streaming' | 'leading';
  /** Routers may send clients to it. */
  readonly isOpen: boolean;
  /** Present only while it stands still, so that writes cause no news. */
  readonly position?: number;
  /** On a primary whose follower streams. Renewed every few seconds. */
  readonly lagBytes?: number;
  /** On an outdated primary whose follower cannot take over: placement may replace the dyno. */
  readonly mayRestart?: true;
  /** On a primary that was asked to hand over to its follower. */
  readonly isSwitching?: true;
  /** On a primary whose commits have lately waited for a follower on this peer, again and again. */
  readonly slowFollower?: { readonly peer: string; readonly stalls: number };
  readonly doubt?: Doubt;
  /** It has recently handed over because clients could not write. */
  readonly hasFailed?: true;
  readonly problem?: string;
  /** A `ServerFault`. Newer peers may report other values. */
  readonly fault?: string;
};
