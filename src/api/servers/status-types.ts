import type { DatabaseEngine } from '../../lib/databases/engines.ts';
import type { Roles } from '../../ledger/volumes/roles-types.ts';
import type { Doubt, ReplicaFact } from '../../lib/reports/replica.ts';
import type { PeerRef } from '../peer-names.ts';
import type { LiveCopyResource } from '../survival/live-copy-types.ts';

export type CopyStatus = {
  readonly peer: PeerRef;
  /** `stopped` describes its dyno, and `unreachable` its host. */
  readonly state: ReplicaFact['state'] | 'stopped' | 'unreachable';
  readonly problem: string | null;
  /** The kind of `problem`, if it is a `ServerFault`. */
  readonly fault?: string;
  /** Only while the roles call the copies in sync. */
  readonly doubt?: Doubt;
};

export type FollowerStatus = CopyStatus & {
  /** According to the latest record that has reached this peer. */
  readonly in_sync: boolean;
  readonly lag_bytes: number | null;
};

/** A database server that Kith runs, as the responding peer sees it. */
export type ServerStatus = {
  readonly app: { readonly id: string; readonly name: string };
  readonly engine: DatabaseEngine;
  /** It was started for one add-on, beside its provider's server. */
  readonly extra?: true;
  readonly accepts_writes: boolean;
  /** Clients reach the primary, but its fault makes their writes fail. */
  readonly rejects_writes?: true;
  readonly why_down: string | null;
  /** Whether it should have a follower. */
  readonly follows: boolean;
  /** Its scripts are too old for a follower. Adding one restarts it once. */
  readonly needs_update: boolean;
  /** Rises with each new primary. Null, like `cause`, until it has had a follower. */
  readonly epoch: number | null;
  readonly cause: Roles['cause'] | null;
  /** The host to which the primary returns after a failover, a drain or a restart. */
  readonly home: PeerRef;
  readonly primary: CopyStatus;
  readonly follower: FollowerStatus | null;
  /** Only for an engine that has no followers. Null if its volume has no live copy. */
  readonly live_copy?: LiveCopyResource | null;
  /** The host of the last complete follower, until the new one is complete. */
  readonly former?: { readonly peer: PeerRef; readonly alive: boolean };
  readonly witness: { readonly peer: PeerRef; readonly alive: boolean } | null;
  /** Whether it would survive the loss of any one host now: by itself, after a command, or not at all. */
  readonly survives: 'automatic' | 'manual' | 'no';
  /** Why `survives` is not `automatic`. */
  readonly reason: string | null;
  /** Why no host can take the follower that it lacks. It completes "because …". */
  readonly obstacle: string | null;
  /** Present if the cluster has no other host. */
  readonly only_host?: boolean;
};

/** A server, and the apps that its add-ons are attached to. */
export type UsedServer = { readonly status: ServerStatus; readonly users: readonly ServerStatus['app'][] };
