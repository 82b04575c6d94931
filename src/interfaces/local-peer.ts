import type { Duplex, Readable } from 'node:stream';
import type { AddonId, AppId, DynoId, OpId, PeerId, PipelineId, ReleaseId } from '../ids.ts';
import type { FactsRank } from '../hosts/deltas/delta.ts';
import type { DynoUsage } from '../lib/reports/dyno-usage.ts';
import type { PeerFacts, Verdict } from '../facts.ts';
import type { AddressCheck } from '../network/floating/must-be-free.ts';
import type { FolderCheck } from './host-folders.ts';
import type { Command, CommandContext } from '../ledger/command.ts';
import type { Op } from '../ledger/op.ts';
import type { View } from '../ledger/view.ts';
import type { DynoPort, DynoSpec, ExecSpec } from './runtime.ts';
import type { When } from './when.ts';
import type { Unplaced } from '../dynos/placement/types.ts';
import type { Examination, Focus } from '../monitoring/problems/problem-types.ts';
import type { SpaceResource } from '../api/hosts/space.ts';
import type { OldHosts } from './old-hosts.ts';

/** The owner of a sealed value. Unsealing fails with any other owner. */
export type SealOwner = AppId | AddonId | PipelineId | 'cluster';

/** A peer's status as seen by this peer. */
export type PeerStatus = {
  /** Another member's name in the ledger, for messages about a peer without facts. */
  readonly name?: string;
  readonly peer: PeerId;
  readonly verdict: Verdict;
  readonly facts: PeerFacts | null;
  /** Its agent is silent, but its router answers. */
  readonly isRouterOn?: true;
  /** It is `restarting`, although its agent has not been seen to exit. */
  readonly isStalled?: true;
  /** When this agent last heard a peer that is now silent, in mono ms. */
  readonly heardAt?: number;
  /** What a member without facts announced before this agent started. */
  readonly remembered?: Pick<PeerFacts, 'peer' | 'name' | 'format'>;
};

/** The details that a user needs to find an agent's host. */
type AgentPlace = { readonly name: string; readonly api: string };

export type Twins = {
  readonly pairs: readonly (readonly [AgentPlace, AgentPlace])[];
  /** The original agent, if this host is the copy and has therefore stopped. */
  readonly copyOf: AgentPlace | null;
};

/** The blobs that garbage collection removed and kept. */
export type Collected = {
  readonly removed: number;
  readonly bytes: number;
  readonly kept: number;
  readonly keptBytes: number;
};

export type OneOffRequest = {
  readonly app: AppId;
  /** Retries of a client request use the same id, so the dyno runs only once. Defaults to a new id. */
  readonly dyno?: DynoId;
  readonly command: string;
  readonly env: Readonly<Record<string, string>>;
  readonly size: string | null;
  /** Null for a detached run, whose output goes to the log. */
  readonly attach: DynoSpec['attach'];
  /** The peers to try, in order. Defaults to all, by free memory. */
  readonly peers?: readonly PeerId[];
  /** Defaults to the current release. */
  readonly release?: ReleaseId;
  /** The prefix of the dyno's name. Defaults to `run`. */
  readonly type?: string;
  /** The dyno is stopped after this time. Defaults to one day. */
  readonly ttlMs?: number;
  /** Many entrypoints start the image's server for any command. With the app's volumes, that would be a second writer. */
  readonly skipsEntrypoint?: true;
  /** See `Borrower.isTool`. */
  readonly isTool?: true;
  /** See `OneOffFact.isJob`. */
  readonly isJob?: true;
  /** Runs on this database server's slug, without any volumes or container settings. */
  readonly server?: AppId;
};

/** A running dyno and its peer, according to that peer's facts. */
export type DynoPlace = Pick<OneOff, 'dyno' | 'name' | 'peer'> & { readonly app: AppId };

export type OneOff = {
  readonly dyno: DynoId;
  readonly name: string;
  readonly peer: PeerId;
  readonly release: ReleaseId;
  /** Null unless the request asked to attach. See `src/api/dynos/attach-frames.ts` for the protocol. */
  readonly attach: Duplex | null;
  /** The version of its peer's facts when the dyno had started. */
  readonly factsVersion?: FactsRank;
};

/**
 * The running peer as seen by API, git and CLI handlers. Reads are cheap and synchronous. Writes are commands, which
 * resolve once this peer's state includes the result.
 */
export interface LocalPeer {
  readonly self: PeerId;
  /** An id that changes each time the agent starts. */
  readonly run: string;
  view(): View;
  /** The view still includes ops that a removal has undone, so its tokens and rights prove nothing. */
  readonly hasUndoneOps: boolean;
  readonly when: When;
  readonly oldHosts: OldHosts;
  peers(): readonly PeerStatus[];
  /**
   * Asks the live peers how far they are, and waits for their ops and facts. After a split, links return before the news.
   * @returns like `peers`, but only those that have answered are `alive`
   */
  catchUp(signal: AbortSignal): Promise<readonly PeerStatus[]>;
  /** Slots that no peer can run now, and why. */
  unplaced(): readonly Unplaced[];
  /** Pairs of agents that run as the same peer because a data directory was copied. */
  twins(): Twins;
  /** Throws PlatformError. Resolves with the ops that hold the result. */
  command(command: Command, context: CommandContext): Promise<readonly OpId[]>;
  /** Reads an op from the store, for `releases:verify`. */
  op(id: OpId): Promise<Op | null>;
  /** Checks every hash, signature and chain link of an app's releases back to v1. */
  verify(app: AppId): Promise<{ readonly checked: number; readonly problems: readonly string[] }>;
  /** Makes a new data key the current one. */
  rotateKey(context: CommandContext): Promise<void>;
  /** Encrypts a config value for use in an op. `open` decrypts it. Both throw `unavailable` if the key is missing. */
  seal(owner: SealOwner, key: string, value: string): Uint8Array;
  open(owner: SealOwner, key: string, sealed: Uint8Array): string;
  /** Starts a one-off dyno on a peer that has room. Waits briefly until `peers` lists a new, detached dyno. */
  runOneOff(request: OneOffRequest, context: CommandContext): Promise<OneOff>;
  /** Runs a command in a running dyno on any peer. Resolves with the command's attach stream. */
  execIn(place: DynoPlace, spec: ExecSpec, context: CommandContext): Promise<Duplex>;
  /** Streams a file or folder from a running dyno as a tar archive. Rejects with `not_found` if it is missing. */
  copyFrom(place: DynoPlace, path: string, context: CommandContext): Promise<Readable>;
  /** Connects to a TCP port of a running dyno on any peer. Rejects with `not_found` if it does not listen there. */
  connectTo(place: DynoPlace, port: DynoPort): Promise<Duplex>;
  /** The current resource usage of the app's dynos. Omits peers that time out. */
  usage(app: AppId): Promise<readonly DynoUsage[]>;
  /** Stops a dyno on any peer. A formation dyno is then restarted; a one-off dyno is not. */
  stopDyno(app: AppId, name: string): Promise<void>;
  /** A pasteable token that lets one host join. */
  invite(context: CommandContext, ttlMs: number, pass?: OpId | null): Promise<string>;
  /** Joins the token's cluster. This peer must be alone and have no apps, unless it is rejoining its former cluster. */
  join(token: string, options: JoinOptions): Promise<Joined>;
  /** Runs health checks on all live hosts. Omits peers that time out. */
  examine(focus?: Focus): Promise<readonly Examination[]>;
  /** Asks all live hosts whether they could hold an address, and whether it is in use. Omits peers that time out. */
  checkAddress(address: string): Promise<readonly AddressCheck[]>;
  /** Asks a host what it has at a path. */
  checkFolder(peer: PeerId, path: string): Promise<FolderCheck>;
  /** The wall time by which this peer empties the trash. A wrong clock cannot advance it. */
  trashTime(): number;
  /** Frees a peer's disk of blobs that no release within rollback range needs. */
  collect(peer: PeerId): Promise<Collected>;
  /** What fills a peer's disks. The peer begins to measure if its figures are old. */
  space(peer: PeerId): Promise<SpaceResource>;
  /**
   * Moves a peer's work to other peers, starting each replacement first. For this peer, resolves when its dynos have
   * moved. For another peer, resolves when the drain has begun.
   */
  drain(peer: PeerId, on: boolean): Promise<void>;
}

export type JoinOptions = {
  /** The request came with an API token. */
  readonly hasLogin: boolean;
  readonly isConnected: (site: string) => boolean;
};

/** A host that takes fresh keys restarts its agent first. */
export type Joined = { readonly takesFreshKeys: boolean };
