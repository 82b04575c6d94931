import type { AppId, BlobId, DynoId, PeerId, ProcessType, ReleaseId, SlotKey, VolumeId } from './ids.ts';
import type { Hlc } from './ledger/hlc.ts';
import type { NapFact } from './lib/reports/nap.ts';
import type { ReplicaFact, ServerTrouble } from './lib/reports/replica.ts';
import type { MirrorFact } from './lib/reports/mirror.ts';
import type { UnkeptData } from './lib/reports/unkept-data.ts';

/** What a dyno is doing, as peers, routers and `ps` see it. Only `up` is routed. */
export type DynoPhase = 'fetching' | 'starting' | 'up' | 'draining' | 'stopping' | 'crashed';

/**
 * A dyno that a peer runs. Publishing this fact claims the slot. During a rolling restart a slot has two dynos on the
 * same peer: the old generation and its replacement.
 */
export type DynoFact = {
  readonly slot: SlotKey;
  readonly dyno: DynoId;
  readonly app: AppId;
  readonly type: ProcessType;
  readonly index: number;
  readonly release: ReleaseId;
  /** See `generationOf`. A dyno is replaced if its generation differs from the wanted one. */
  readonly generation: string;
  /** When this peer first claimed the slot; kept across generations. The older of two claims wins. */
  readonly claimedAt: Hlc;
  readonly phase: DynoPhase;
  /** Wall ms of the last phase change, for display. */
  readonly since: number;
  readonly size: string;
  readonly command: string;
  /** The TCP port that the local router connects to. Only `up` dynos with a port are routed. */
  readonly port: number | null;
  /** Consecutive crashes of this slot on this peer. */
  readonly crashes: number;
  /** The last of them was an exit with status 0. Absent for web dynos, which must keep running. */
  readonly hasEnded?: true;
  /** The last crash came because a health check did not pass in time. */
  readonly wasOverdue?: true;
  /** This dyno has not passed its health check in time, but keeps running. */
  readonly isOverdue?: true;
  /** The dyno is a day old or on an old stack image, and is being replaced by a new one of the same generation. */
  readonly cycling?: true;
  /** The stack image that it runs on. Absent if the host supplies the system, or the image is unknown. */
  readonly root?: BlobId;
  /** The stage of its `StackTrial`. Newer peers may report other values. */
  readonly trial?: string;
  /** The `StartDelay` of a dyno that is not up yet. Newer peers may report other values. */
  readonly delay?: string;
  /** Why the dyno does not serve, and the cure; see `src/dynos/life/hints.ts`. */
  readonly hint?: string;
  /** Whether a web dyno of an unproven release has answered its host's request for `/` well enough for visitors. */
  readonly answer?: 'good' | 'bad';
  /** The `Excuse` for which it keeps running although it fails its health check. Newer peers may report other values. */
  readonly excuse?: string;
  /** An unsized dyno has these two, and a test dyno reserves nothing; see `src/lib/limits/memory-use.ts`. */
  readonly reservedMiB?: number;
  readonly usedMiB?: number;
  readonly replica?: ReplicaFact;
  readonly trouble?: ServerTrouble;
  /** Data outside its volumes, as of the latest look. */
  readonly unkept?: readonly UnkeptData[];
};

/** A one-off dyno (`run.1234`): shown by `ps`, never placed or moved. */
export type OneOffFact = {
  readonly dyno: DynoId;
  readonly app: AppId;
  readonly name: string;
  readonly release: ReleaseId;
  readonly command: string;
  readonly size: string;
  readonly phase: 'starting' | 'up';
  readonly since: number;
  /** Set on the run of a scheduled job. A copy of its volumes waits for it, instead of failing. */
  readonly isJob?: true;
  /** The volumes that it mounts. Agents before format 24 do not report them. */
  readonly volumes?: readonly VolumeId[];
};

/** A one-off dyno that a peer accepted, under the id given in the request that created it. */
export type TookOneOff = Pick<OneOffFact, 'dyno' | 'name' | 'release'>;

/**
 * Free space on a peer's disk. `trouble` is why the disk accepts no data: `full`, `read-only`, `failing`, `hung` or `missing`.
 * Newer peers may report other values.
 */
export type DiskFact = {
  readonly freeMiB: number;
  readonly totalMiB: number;
  readonly trouble?: string;
  /** Present if the volumes are on a separate disk. */
  readonly volumesFreeMiB?: number;
  readonly volumesTotalMiB?: number;
  /** Only that disk has the trouble. */
  readonly isVolumesOnly?: boolean;
  /** A disk has not answered for some seconds. It may soon count as hung. */
  readonly isStalled?: boolean;
  /** What takes the most space on a disk that is filling up, largest first. */
  readonly uses?: readonly DiskUse[];
};

export type DiskUse = {
  /** `data` or `volumes`. */
  readonly disk: string;
  /** A `UseKind`; newer peers may add others. */
  readonly kind: string;
  /** For people, as in `the volume "photos" of "immich"`. */
  readonly name: string;
  readonly mib: number;
};

/** A message that could not be sent. `reason` is `too_large`, `queue_full` or `invalid`; newer peers may add others. */
export type UnsentFact = {
  readonly to: PeerId;
  readonly kind: string;
  readonly reason: string;
  readonly bytes: number;
};

/** A peer's part in one floating address. With no field set, the peer is ready to take it. */
export type FloatingFact = {
  /** Present while the peer holds the address. Each takeover raises it; see `src/network/floating/holders.ts`. */
  readonly term?: number;
  /** Why the peer cannot hold the address; see `src/network/floating/obstacles.ts`. Newer peers may report other values. */
  readonly obstacle?: string;
  /** No live peer holds the address, but it answers: at a host whose agent is away, or at another device. */
  readonly isAnswered?: true;
  /** The address was silent on this peer's network while a distant peer held it; see `src/network/floating/networks.ts`. */
  readonly isApart?: true;
  /** The MAC address of that network's gateway. */
  readonly gateway?: string;
};

/** How many web ports and published ranges a router has tried to open, and how many of them it cannot serve. */
export type PortTally = { readonly tried: number; readonly closed: number };

/** The state that a peer publishes about itself; no other peer writes it. The highest (incarnation, counter) wins. */
export type PeerFacts = {
  readonly peer: PeerId;
  /** Persisted, and incremented each time the agent starts. */
  readonly incarnation: number;
  readonly counter: number;
  /** New at each start. Within a series, the counter identifies the contents, so deltas can build on them. */
  readonly series: string;
  readonly name: string;
  readonly version: string;
  /** Data format version, which determines the op kinds that the peer knows (see `docs/internals/formats.md`). */
  readonly format: number;
  /** An `OldInstallation`, if the installed Kith is older than the agent. Newer peers may report other values. */
  readonly oldInstallation?: string;
  readonly arch: string;
  /** e.g. `process` and `bubblewrap: own files, processes and IPC; shared network`. */
  readonly runtime: string;
  readonly isolation: string;
  /** Non-default stacks that the peer can build and run. */
  readonly stacks: readonly string[];
  readonly docker?: DockerFact;
  /** The NVIDIA GPUs that containers can use. Absent if there are none. */
  readonly gpus?: number;
  /** Its dynos are processes, whose `$PORT` other computers cannot reach. */
  readonly closesPorts?: true;
  /** The host shares its networks with strangers, as a rented server does. */
  readonly hasStrangers?: true;
  /** Why the runtime cannot start dynos now, e.g. because Docker is not responding. Absent while it can. */
  readonly runtimeDown?: string;
  /** The runtime has been down for too long, so this peer's dynos move to other peers. */
  readonly dynosLost?: true;
  readonly labels: Readonly<Record<string, string>>;
  readonly addrs: {
    /** libp2p multiaddrs without the peer id. */
    readonly mesh: readonly string[];
    /** User-facing host:port addresses of the API and the HTTP router. */
    readonly api: string;
    readonly http: string;
    /** host:port of the router's mutual TLS listener for other peers. */
    readonly proxy: string;
  };
  /** Addresses of this host for other peers to try, most likely first, combined with the ports in `addrs`. */
  readonly hosts: readonly string[];
  /** The router's peer port for each address in `hosts` where port forwarding makes it differ from `addrs.proxy`. */
  readonly forwarded?: Readonly<Record<string, number>>;
  /** The ports of `View.webPorts` that the router listens on. */
  readonly webPorts: readonly number[];
  /** Absent until the cluster has such ports. */
  readonly portTally?: PortTally;
  readonly capacity: { readonly memoryMiB: number; readonly cpus: number };
  /** The disk that holds the peer's data, as last measured. */
  readonly disk?: DiskFact;
  /** Memory currently used by all programs on this host. */
  readonly memoryUsedMiB?: number;
  /** The last exit of each crashing dyno, by slot, e.g. `exited with status 1`. */
  readonly ends?: Readonly<Record<SlotKey, string>>;
  /** Why each dyno that this peer has claimed has no lease yet, by slot. */
  readonly waits?: Readonly<Record<SlotKey, string>>;
  /** The slots in `waits` that need no help. */
  readonly normalWaits?: readonly string[];
  /** Dynos that wait for their replacement's slug, and singletons that wait for their own. The text is the latest failure, or empty. */
  readonly slugWaits?: Readonly<Record<DynoId, string>>;
  /** Why a health check of a running dyno does not pass, by dyno. */
  readonly checkProblems?: Readonly<Record<DynoId, string>>;
  /** The apps that may sleep, by id. 0.24.0 omits this beside a router of another version. */
  readonly sleep?: Readonly<Record<string, NapFact>>;
  /** By floating address. An address is missing until the peer has looked at its network. */
  readonly floating?: Readonly<Record<string, FloatingFact>>;
  /** By volume id. */
  readonly mirrors?: Readonly<Record<string, MirrorFact>>;
  /** The `FolderState` of each host folder, by name. Absent while the agent starts, or the cluster has none. */
  readonly folders?: Readonly<Record<string, string>>;
  /** Identifies the members that this peer knows; see `src/dynos/leases/electorate.ts`. */
  readonly electorate?: string;
  /** Members that this peer can reach only through a relay, mapped to that relay. */
  readonly relayed?: Readonly<Record<PeerId, PeerId>>;
  /** A few of the peers near this one. Absent unless it has a far link; see `src/hosts/nearness/places.ts`. */
  readonly near?: readonly PeerId[];
  /** Generated at each agent start. Two concurrent runs with the same peer id indicate a cloned data directory. */
  readonly run: string;
  /** Other runs with this peer id that were seen soon after this run started, and so are older. */
  readonly elders?: readonly string[];
  /** A recent failure to send; see `src/peer/unsent-part.ts`. */
  readonly unsent?: UnsentFact;
  /** 1-minute load average, one decimal; changes under 0.5 are not published. */
  readonly load: number;
  readonly draining: boolean;
  /** The agent is about to exit: for a `shutdown`, or for a `restart` during which its dynos keep running. */
  readonly closing?: string;
  readonly dynos: readonly DynoFact[];
  readonly oneOffs: readonly OneOffFact[];
  /**
   * One-off dynos accepted in the last few minutes, including finished ones, so that a retried request finds its dyno.
   */
  readonly tookOneOffs?: readonly TookOneOff[];
  /** Blobs held: slugs and sources. */
  readonly blobs: readonly BlobId[];
  /** Slots that this peer avoids because they recently failed here three times. The peer ranks last for them. */
  readonly shy: readonly SlotKey[];
};

/** Whether a host can use Docker, and how far its build of a stack is. */
export type DockerFact = {
  /** `off` by its settings, `absent`, `broken` or `usable`. A usable one may be `building`, `failed` or `switching`. */
  readonly state: string;
  /** The reason, or the step of the build. */
  readonly detail: string;
  /** The id of the build's `StackOrder`. */
  readonly order?: string;
  /** When the running build began, in wall-clock ms. */
  readonly since?: number;
  /** How far the host is with installing the finished stack. */
  readonly installing?: string;
  /** The host runs containers on its helper image, and has no stack yet. */
  readonly lacksStack?: boolean;
  /** The id of a `StackOrder` for which it could not make that image. */
  readonly helpersFailedFor?: string;
  /** How far the host is with renewing a stack. Nothing waits for that, so `state` does not show it. */
  readonly renewing?: string;
  /** Stack images that wait for disk space here. `former` is the one that Docker has instead. */
  readonly awaitsRoom?: readonly { readonly image: BlobId; readonly former?: BlobId }[];
  /** Docker's images are not on the disk of the data directory. */
  readonly hasOwnDisk?: boolean;
};

/** A peer's advertised addresses: the facts that change when its host gets a new address. */
export type Reach = Pick<PeerFacts, 'addrs' | 'forwarded' | 'portTally'> &
  Partial<Pick<PeerFacts, 'hosts' | 'webPorts'>>;

/**
 * This peer's opinion of another's liveness. `gone` is a confirmed `down`: its ports refuse connections, or it
 * announced that it was leaving.
 */
export type Verdict = 'alive' | 'unreachable' | 'restarting' | 'down' | 'gone';
