import type { RestoredVolume } from '../data/volumes/restored-volumes.ts';
import type { Exchange } from '../hosts/deltas/exchange.ts';
import type { ErrorRecord } from '../errors.ts';
import type { DynoLife } from '../dynos/life/types.ts';
import type { DiskFact, OneOffFact, PeerFacts, Reach, TookOneOff, UnsentFact } from '../facts.ts';
import type { AppId, BlobId, ClusterId, DynoId, Epoch, OpId, PeerId, ReleaseId, VolumeId } from '../ids.ts';
import type { AuthorLogs, Vector } from '../ledger/author-logs.ts';
import type { Command, CommandContext } from '../ledger/command.ts';
import type { Duty } from '../ledger/duty.ts';
import type { Fold } from '../ledger/fold-state.ts';
import type { StoredOp } from '../ledger/op.ts';
import type { Hlc } from '../ledger/hlc.ts';
import type { Release } from '../ledger/releases/release-types.ts';
import type { Signer } from '../ledger/signing.ts';
import type { FloatingState } from '../network/floating/floating-state.ts';
import type { Watch } from '../dynos/health/watch.ts';
import type { MembershipState } from '../hosts/membership/membership.ts';
import type { PlacementState } from '../dynos/placement/plan.ts';
import type { Unplaced, WantedSlot } from '../dynos/placement/types.ts';
import type { View } from '../ledger/view.ts';
import type { Takeovers, TwinEnd } from '../lib/reports/twins.ts';
import type { LinkEnd } from '../interfaces/mesh.ts';
import type { AddressBook } from './address-book.ts';
import type { Electorate } from '../dynos/leases/electorate.ts';
import type { Guard, Lease } from '../dynos/leases/lease.ts';
import type { Mount } from '../dynos/leases/volume-lease.ts';
import type { Voter } from '../dynos/leases/voter.ts';
import type { Sleeper } from '../dynos/life/sleeper.ts';
import type { NapFact, Naps } from '../lib/reports/nap.ts';
import type { NearnessState } from '../hosts/nearness/nearness-state.ts';
import type { Pledge } from '../data/live-copies/pledge.ts';
import type { StopOrder } from '../network/routing/stop-request.ts';

/** What a peer knows about itself at startup. Only its addresses and isolation change while the agent runs. */
export type PeerIdentity = {
  readonly signer: Signer;
  readonly cluster: ClusterId;
  /** Incremented at each start. The shell persists it before starting the state machine. */
  readonly incarnation: number;
  /** The simulator announces other formats than this agent's. */
  readonly format?: number;
  /** A unique id for this run of the agent. */
  readonly run: string;
  readonly stacks?: readonly string[];
  /** See `Runtime.takesDefaultStack`. */
  readonly takesDefaultStack?: boolean;
} & Reach &
  Pick<
    PeerFacts,
    | 'name'
    | 'version'
    | 'oldInstallation'
    | 'arch'
    | 'runtime'
    | 'isolation'
    | 'gpus'
    | 'closesPorts'
    | 'hasStrangers'
    | 'docker'
    | 'labels'
    | 'capacity'
  >;

/** A write that could conflict with others of its key. `attempt` counts the requests for a turn that failed. */
export type Write = {
  readonly id: string;
  readonly command: Command;
  readonly context: CommandContext;
  readonly key: string;
  readonly attempt: number;
};

/** A write in progress. The deadline is in mono ms. */
export type PendingCommand = { readonly deadline: number } & (
  | (Pick<Write, 'id' | 'command' | 'context'> & {
      /** This peer has just started and does not know yet whether it was removed. */
      readonly tag: 'early';
    })
  /** This peer has just stalled, or has given the key's turn to another peer. */
  | (Write & { readonly tag: 'waiting' })
  | (Write & { readonly tag: 'sent'; readonly home: PeerId })
  /** This peer has the turn, and writes once it has the home's ops. */
  | (Write & { readonly tag: 'granted'; readonly home: PeerId; readonly until: Vector })
);

/** Another peer's request for the turn to write. */
export type TurnAsk = {
  readonly peer: PeerId;
  readonly id: string;
  readonly key: string;
  readonly vector: Vector;
  readonly extraMs: number;
};

/** A turn that this peer has granted. */
export type Turn = {
  readonly peer: PeerId;
  /** Mono ms. */
  readonly until: number;
  /** The holder's ops, once it has ended the turn. */
  readonly wrote: Vector | null;
};

/** One round of asking the other peers whether this one may start a release command. */
export type ReleaseRound = {
  readonly attempt: OpId | undefined;
  /** Matches answers to the round. */
  readonly n: number;
  /** How many rounds the attempt has had. */
  readonly count: number;
  /** Mono ms. */
  readonly until: number;
  readonly asked: readonly PeerId[];
  readonly consents: ReadonlySet<PeerId>;
  readonly isVoid: boolean;
};

/** A release that is waiting for its release command. */
export type DueRelease = { readonly app: AppId; readonly release: Release };

/** The inputs to the last assignment of duties. The assignment is reused until one of them changes. */
export type DutiesFrom = {
  readonly parts: readonly unknown[];
  readonly facts: PeerState['facts'];
  /** Peers that are being drained give their duties away. */
  readonly draining: ReadonlySet<PeerId>;
  /** Peers whose disks are full or read-only. */
  readonly troubled: ReadonlySet<PeerId>;
  readonly cramped: ReadonlySet<PeerId>;
  /** Peers with older agents than ours, and their format versions. */
  readonly older: ReadonlyMap<PeerId, number>;
};

/** This peer's share in putting apps to sleep; see `src/lib/reports/nap.ts`. */
export type SleepState = {
  /** The apps that may sleep according to `view`. */
  readonly sleepers: ReadonlyMap<AppId, Sleeper>;
  readonly view: View | null;
  /** As last saved, and as published. */
  readonly naps: Naps;
  readonly facts: Readonly<Record<string, NapFact>>;
  /** Nothing is decided again until these inputs change, or until `dueAt` (mono ms). */
  readonly from: readonly unknown[];
  /** The parts of `from` that concern sleep. They change less often, but take longer to compare. */
  readonly inputs: readonly unknown[];
  readonly dueAt: number;
};

/**
 * A peer's complete state. It is immutable; `stepPeer` returns the next one. It can safely be discarded, because all of
 * it can be rebuilt from the store, the runtime and other peers.
 */
export type PeerState = {
  readonly identity: PeerIdentity;
  readonly self: PeerId;
  readonly epoch: Epoch;
  readonly hlc: Hlc;
  readonly prng: number;
  readonly logs: AuthorLogs;
  /** Stored ops that follow a gap in their log. They are already folded, and join `logs` once the gap is filled. */
  readonly stranded: readonly StoredOp[];
  readonly fold: Fold;
  readonly membership: MembershipState;
  /** The number of times a verdict on another peer has changed. */
  readonly verdictChanges: number;
  readonly connected: ReadonlySet<PeerId>;
  /** Connected peers that have only a relayed link, each mapped to its relay. */
  readonly relayed: Readonly<Record<PeerId, PeerId>>;
  /** The latest facts of each other peer. */
  readonly facts: ReadonlyMap<PeerId, PeerFacts>;
  readonly exchange: Exchange;
  /** The alarm for a message that could not be sent. Times are in mono ms. */
  readonly unsent: { readonly fact: UnsentFact; readonly until: number; readonly loggedAt: number } | null;
  /** Also stored on disk. */
  readonly addresses: AddressBook;
  /** The format that each peer announced last. Stored with the addresses, so that a host that is off still counts. */
  readonly formats: Readonly<Record<PeerId, number>>;
  /** The members below the floor that the mesh has a link to, and when to ask for their format, in mono ms. */
  readonly unlinked: ReadonlyMap<PeerId, number>;
  /** When to raise the cluster's format, in mono ms. Null if it is current, or a member lacks it. */
  readonly formatAt: number | null;
  /** See `routerPortOf`. Stored with `formats`. */
  readonly routerPorts: Readonly<Record<PeerId, number>>;
  /** When to store new formats and the address book's new dates, in mono ms. Null if there are none. */
  readonly saveDatesAt: number | null;
  /** The remote end of the latest link to each member, even if that link has closed. */
  readonly linkEnds: ReadonlyMap<PeerId, LinkEnd>;
  readonly nearness: NearnessState;
  readonly placement: PlacementState;
  /** When to plan for news that could wait, in mono ms; see `routine-news.ts`. */
  readonly routineAt: number;
  readonly unplaced: readonly Unplaced[];
  readonly dynos: ReadonlyMap<DynoId, DynoLife>;
  readonly dynosMade: number;
  /** The health checks of the `checked` dynos, and when the next probe is due in mono ms. */
  readonly health: {
    readonly checked: readonly DynoLife[];
    readonly watches: ReadonlyMap<DynoId, readonly Watch[]>;
    readonly dueAt: number;
  };
  readonly sleep: SleepState;
  readonly floating: FloatingState;
  readonly electorate: Electorate;
  readonly voter: Voter;
  /** The leases of local singletons and volumes, by bidder. `leaseAt` is when to check them next, in mono ms. */
  readonly leases: ReadonlyMap<DynoId, Lease>;
  readonly leaseAt: number;
  /** Leases and guards need no care before this uptime, unless one of these inputs changes. */
  readonly leasesRest: { readonly from: readonly unknown[]; readonly until: number } | null;
  readonly pledges: ReadonlyMap<VolumeId, Pledge>;
  /** By the uptime. */
  readonly pledgesAskedAt: number;
  /** The `jointKey` of what each voter has pledged since then. */
  readonly pledgedBy: ReadonlyMap<PeerId, string>;
  readonly guards: ReadonlyMap<DynoId, Guard>;
  /** The volumes of the one-off dynos that run or are about to. */
  readonly oneOffMounts: ReadonlyMap<DynoId, readonly Mount[]>;
  readonly stopOrders: readonly StopOrder[];
  readonly oneOffs: readonly OneOffFact[];
  readonly tookOneOffs: readonly TookOneOff[];
  readonly blobs: readonly BlobId[];
  readonly load: number;
  /** The host's disk and memory as last measured; null before that. */
  readonly resources: { readonly disk: DiskFact; readonly memoryUsedMiB: number } | null;
  readonly mirrors: PeerFacts['mirrors'];
  readonly folders: PeerFacts['folders'];
  readonly draining: boolean;
  /** The current runtime outage: its start (mono ms), its cause, and whether the dynos count as lost. Null if none. */
  readonly runtimeDown: {
    readonly since: number;
    readonly reason: string;
    readonly isLost: boolean;
  } | null;
  /** When to check next for dynos that are due to cycle, in mono ms. */
  readonly cycleAt: number;
  /** The slots whose dyno was stopped for a replacement that has yet to start. */
  readonly replacing: ReadonlySet<string>;
  /** Why nothing more can be stored here; null while the disk has room. */
  readonly storage: ErrorRecord | null;
  /** The agent is shutting down: all local dynos stop, and no new ones start. */
  readonly stopping: boolean;
  /** See `PeerFacts.closing`. */
  readonly closing?: 'shutdown' | 'restart';
  readonly pending: ReadonlyMap<string, PendingCommand>;
  /** As a home peer: the granted turns by key, and the requests that wait, oldest first. */
  readonly turns: ReadonlyMap<string, Turn>;
  readonly turnAsks: readonly TurnAsk[];
  /** Set just after a stall, with the peers that were reachable before it; see `stall-part.ts`. Times are in mono ms. */
  readonly resuming: {
    readonly peers: readonly PeerId[];
    readonly until: number;
    readonly latest: number;
  } | null;
  /** Our last published facts. `publishAt` is when the next version is due. */
  readonly own: PeerFacts;
  readonly publishAt: number | null;
  readonly publishedAt: number;
  readonly syncAt: number;
  /** The cached anti-entropy digest and its inputs. */
  readonly digest: { readonly from: readonly unknown[]; readonly text: string };
  /** When each peer was last asked for missing ops. Limits the request rate, since gaps come in bursts. */
  readonly askedAt: ReadonlyMap<PeerId, number>;
  readonly bootedAt: number;
  /** When this agent first connected to another peer, in mono ms. */
  readonly firstLinkAt: number | null;
  /** When this agent found that it had started from an old backup, in wall ms; see `restore-part.ts`. */
  readonly restoredAt: number | null;
  /** The volumes whose files may come from that backup, as of `view`. Null until the next look for them. */
  readonly restored: { readonly view: View; readonly volumes: readonly RestoredVolume[] } | null;
  /** Evidence that two agents are running as the same peer; see `twins-part.ts`. */
  readonly takeovers: ReadonlyMap<PeerId, Takeovers>;
  readonly elders: readonly string[];
  /** If our data directory is a copy: the agent that was already running from the original. */
  readonly copyOf: TwinEnd | null;
  /** When to check `hasBooted` again, in mono ms; null once this peer may take slots and duties. */
  readonly placeFrom: number | null;
  /** Members that could not be reached at any address. Used only while booting. */
  readonly missed: ReadonlySet<PeerId>;
  /** The member list last passed to the failure detector and the mesh. */
  readonly membersTold: View['members'];
  readonly mergeAt: number | null;
  /** The last view in which no app had more than one head. */
  readonly unforked: View | null;
  /** Releases whose commands are due, cached per view. `releaseAt` is when to check them next. */
  readonly releasesDue: { readonly view: View; readonly due: readonly DueRelease[] };
  readonly releaseAt: number | null;
  /** Until when the view may be a stage of old history, in mono ms. */
  readonly replayUntil: number;
  /** Many ops that another peer has and we lack. `until` ends the wait for them, in mono ms; null once it has ended. */
  readonly backlog: { readonly goal: Vector; readonly missing: number; readonly until: number | null } | null;
  /** The pending releases whose commands this agent has passed to the shell. */
  readonly releasesRun: ReadonlyMap<ReleaseId, { readonly app: AppId; readonly slug: BlobId }>;
  readonly releaseRounds: ReadonlyMap<ReleaseId, ReleaseRound>;
  /** When each release began waiting for a peer that can run its command, in mono ms. */
  readonly releasesStuck: ReadonlyMap<ReleaseId, number>;
  /** The cluster-wide tasks assigned to this peer. `dutyHomes` has the owner of every duty. */
  readonly duties: readonly Duty[];
  readonly dutyHomes: ReadonlyMap<string, PeerId>;
  readonly dutiesFrom: DutiesFrom;
  /** The wanted slots, cached per view and naps. */
  readonly wanted: {
    readonly view: View;
    readonly naps: Naps;
    readonly slots: readonly WantedSlot[];
    readonly awake: readonly WantedSlot[];
    readonly asleep: readonly WantedSlot[];
  };
  /** The last plan, and whether another is owed when the pause after it ends (mono ms). */
  readonly planned: {
    readonly verdictChanges: number;
    readonly pausedUntil: number;
    readonly isOwed: boolean;
  };
  /** The last inputs to the route table and to our facts. Neither is rebuilt until its inputs change. */
  readonly routesFrom: readonly unknown[];
  readonly ownFrom: readonly unknown[];
};
