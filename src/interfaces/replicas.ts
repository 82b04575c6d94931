import type { PeerId } from '../ids.ts';
import type { CommandContext } from '../ledger/command.ts';
import type { Replication } from '../ledger/volumes/roles-types.ts';
import type { Observation, Order } from '../data/roles/replica-types.ts';
import type { DynoAddress, ExecSession, ExecSpec } from './runtime.ts';
import type { VolumeRef } from './volumes.ts';

/** A running local dyno that serves one copy of a replicated volume. */
export type ReplicaDyno = {
  /** Where the agent reaches the dyno's $PORT. */
  readonly address: () => DynoAddress | null;
  /** Where dyno and agent reach the server that leads, also while that is closed to clients. Connections wait if none does. */
  readonly upstream: DynoAddress;
  /** The dyno's config vars. Those of the other copy may be older or newer. */
  readonly env: Readonly<Record<string, string>>;
  /** The same for both copies. Consists of hex digits. It changes after a theft. */
  readonly secret: string;
  /** A copy that has missed the change still has one of these. */
  readonly formerSecrets?: readonly string[];
  readonly exec: (spec: ExecSpec) => Promise<ExecSession>;
};

/** Drives the server in one dyno. Disposing of it leaves the server as it is, and the next agent makes a new driver. */
export interface ReplicaDriver extends AsyncDisposable {
  /**
   * Moves the server towards the order, and reports its state. Called up to 20 times a second, never concurrently.
   * Long work goes on in the dyno, so a step ends within about 3 s. An earlier order never takes effect after a later one.
   * @param order null only observes
   * @throws if the server does not answer, which counts as `unknown`
   */
  step(order: Order | null): Promise<Observation>;
  /** Whether steps may be rarer while this server streams from an open primary. */
  mayRest?(): boolean;
  /** Looks for lost files and pages now. Resolves to true if this copy is damaged, which later steps also report. */
  checkFiles?(withinMs: number): Promise<boolean>;
}

/** Followers and their promotion. Works on any peer. */
export interface Replicas {
  /** Records the wish. The follower is built once there is a suitable host. */
  replicate(ref: VolumeRef, wish: Omit<Replication, 'secret'>, context: CommandContext): Promise<void>;
  /**
   * Makes `to` the primary without loss, after building the follower there if necessary. Resolves once it is open.
   * @param mustBeDue on the primary's peer, may call the switch off after the follower has checked its files
   */
  switchTo(ref: VolumeRef, to: PeerId, mustBeDue?: () => Promise<void>): Promise<void>;
  /** Makes the copy on `peer` the primary without a vote, which may lose writes. Resolves once it is open. */
  force(ref: VolumeRef, peer: PeerId): Promise<void>;
}
