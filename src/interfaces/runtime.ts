import type { Duplex, Readable, Writable } from 'node:stream';
import type { DynoSize } from '../dyno-sizes.ts';
import type { ContainerRules } from '../ledger/containers/container-of.ts';
import type { FileAccess } from '../ledger/containers/container-types.ts';
import type { AppId, DynoId } from '../ids.ts';
import type { Freezer, FreezerTurns } from './freezer.ts';
import type { GroupNetwork } from './group-network.ts';
import type { SlugFiles } from './slug-files.ts';
import type { Problem } from '../monitoring/problems/problem-types.ts';
import type { FileScan } from '../lib/reports/unkept-data.ts';
import type { DynoRank } from '../lib/limits/give-way.ts';

/** Everything that a runtime needs to run one dyno. */
export type DynoSpec = {
  readonly dyno: DynoId;
  readonly app: AppId;
  /** `web.1`, `run.1234`. */
  readonly name: string;
  /** Run with `bash -c` in `/app` or its equivalent, after sourcing `.profile.d/*.sh` and `.profile`. */
  readonly command: string;
  readonly slug: SlugFiles;
  /** Config vars and platform vars, except PORT. They must never appear in argv. */
  readonly env: Readonly<Record<string, string>>;
  /** Whether the runtime assigns $PORT and reports `listening`. */
  readonly web: boolean;
  /** A slug's $PORT, instead of a random one. */
  readonly port?: number;
  /** The dyno may listen only on localhost. */
  readonly isLoopback?: true;
  /** $PORT accepts no connections, so the runtime reports `listening` once the dyno has run briefly. */
  readonly isUdpOnly?: true;
  /** Further web ports of an image. A dyno that opens only one of these is up too. */
  readonly otherPorts?: readonly number[];
  /** Determines the memory, CPU and process limits. */
  readonly size: DynoSize;
  /** `app` by default. */
  readonly rank?: DynoRank;
  /** Set for an image that was pulled or has container settings. */
  readonly container?: DynoContainer;
  /** Sidecars may join the dyno's network. One of them may be what opens $PORT, so the runtime does not wait for that. */
  readonly isLender?: true;
  /** The dyno whose network this sidecar joins. See `TunnelFacts`. */
  readonly lender?: { readonly dyno: DynoId; readonly isChecked: boolean };
  /** Folders that outlive the dyno. */
  readonly volumes: readonly VolumeMount[];
  /** Devices of the host, or folders of them, that the dyno may open under the same paths. */
  readonly devices?: readonly string[];
  /**
   * A file with the end of the dyno's lease, as the host's uptime in ms. The number appears twice on one line, which
   * reveals a half-finished write. The runtime kills the dyno at that time, even if no agent is running.
   * A later line `origin MS` says when that uptime was 0 by the kernel's clock, if the two differ.
   */
  readonly leaseFile?: string;
  /** Set for an attached one-off dyno, whose stdio goes to `attach` instead of the log. `tty` requests a terminal. */
  readonly attach:
    | null
    | (SplitOutput & {
        readonly tty: null | { readonly columns: number; readonly rows: number; readonly term: string };
      });
  /** Stored with the dyno and returned by `list` after an agent restart. */
  readonly labels: Readonly<Record<string, string>>;
};

/**
 * A client without a terminal can request separate stdout and stderr. The output then consists of frames
 * (src/api/dynos/attach-frames.ts) instead of raw bytes.
 */
export type SplitOutput = { readonly splitsOutput?: boolean };

export type DynoFile = FileAccess & { readonly path: string; readonly content: Uint8Array };
export type DynoContainer = ContainerRules & { readonly files: readonly DynoFile[] };

/** Mounts the host folder `source` at `path` in the dyno. */
export type VolumeMount = {
  readonly source: string;
  readonly path: string;
  /** Other users write to it, so the files keep their owners. Only for Docker, like `isReadOnly`. */
  readonly hasOtherWriters?: boolean;
  readonly isReadOnly?: true | undefined;
  /** Paths in the dyno that become links to the volume's files of the same names. */
  readonly links?: readonly string[];
};

/** Packs a file of an exited dyno under its name, or a folder as `.`. Null if the dyno does not have it. */
export type LeftFiles = (path: string, kind: 'file' | 'folder') => Promise<Readable | null>;

/** Where this peer's router finds a web dyno. */
export type DynoAddress = { readonly host: string; readonly port: number };

/** `PORT` stands for the dyno's $PORT, which changes at each start. */
export type DynoPort = number | 'PORT';

/** Ports on which the router serves clients. `host` is the address that it listens on, such as `::`. */
export type RouterPort = {
  readonly host: string;
  readonly protocol: 'tcp' | 'udp';
  readonly port: number;
  /** The end of a range. */
  readonly lastPort?: number;
};

type DynoExit = {
  readonly status: number | null;
  readonly signal: string | null;
  /** The kernel killed the dyno for lack of memory. */
  readonly outOfMemory: boolean;
  /** The host is known to have run out, while the dyno was within its limit. */
  readonly isHostFull?: true;
};

export type RuntimeEvent =
  | {
      readonly tag: 'started';
      readonly dyno: DynoId;
      readonly address: DynoAddress | null;
      readonly warnings?: readonly string[];
      /** The image would run as root under `docker run`, but does not here. */
      readonly isRootDenied?: true;
    }
  /** The dyno accepts connections. The address family may differ from the one reported by `started`. */
  | { readonly tag: 'listening'; readonly dyno: DynoId; readonly address: DynoAddress }
  | ({ readonly tag: 'exited'; readonly dyno: DynoId } & DynoExit)
  /** The kernel has killed one of a container's processes for memory, and the others go on. */
  | { readonly tag: 'lostProcess'; readonly dyno: DynoId; readonly isHostFull?: true }
  /** Whether dynos can be started. `on` is false while the Engine is down or the keeper is frozen, and `reason` explains it to users. */
  | { readonly tag: 'available'; readonly on: boolean; readonly reason: string }
  /** The new value of `Runtime.isolation`. */
  | { readonly tag: 'isolation'; readonly sentence: string }
  /** One line of output, in order. `seq` counts per dyno and has gaps only if the ring buffer overflowed. */
  | {
      readonly tag: 'output';
      readonly dyno: DynoId;
      readonly seq: number;
      readonly timeUs: number;
      readonly text: string;
    };

export type DynoRuntimeEvent = Extract<RuntimeEvent, { readonly dyno: DynoId }>;

/** A dyno found at agent startup. It is still running, or exited while the agent was down. */
export type FoundDyno = {
  readonly dyno: DynoId;
  readonly labels: Readonly<Record<string, string>>;
  readonly address: DynoAddress | null;
  readonly listening: boolean;
  readonly exited: DynoExit | null;
};

/**
 * A dyno's current resource usage. As on Heroku, resident memory and swap are counted separately from the page cache.
 */
export type DynoStats = {
  readonly rssMiB: number;
  readonly swapMiB: number;
  readonly cacheMiB: number;
  /** Total CPU time across all cores since the dyno started. */
  readonly cpuSeconds: number;
  readonly processes: number;
};

/** An additional command to run in a dyno, with the dyno's environment, files and user. */
export type ExecSpec = SplitOutput & {
  readonly command: string;
  /** The same command as a program and its arguments. An image runs it without a shell. */
  readonly argv?: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly tty: null | { readonly columns: number; readonly rows: number; readonly term: string };
};

export type ExecSession = {
  /** Ends when the command exits. Destroying the stream stops the command. */
  readonly stdio: Duplex;
  resize(columns: number, rows: number): Promise<void>;
  /** Asks the runtime, which tells a command that hangs from a runtime that does. */
  isRunning(): Promise<boolean>;
  readonly ended: Promise<{ readonly status: number | null; readonly signal: string | null }>;
};

/** Where an isolated script finds its folder. */
export const ISOLATED_PATH = '/kith-data';

export type IsolatedSpec = {
  /** Supplies the programs. Null for the stack. */
  readonly slug: SlugFiles | null;
  /** A disposable folder, whose files change their owner. Temporary files go next to it. */
  readonly folder: string;
  /** For /bin/sh. */
  readonly script: string;
  readonly args: readonly string[];
  readonly memoryMiB: number;
  /** Takes the script's stdout, which may then have any size and is not returned. It is left open. */
  readonly output?: Writable;
};

/** Runs dynos. Both `docker` and `process` must pass the contract tests in test/contract/runtime.ts. */
export interface Runtime extends AsyncDisposable {
  readonly kind: 'process' | 'docker';
  /** One sentence for `kith peers` on how dynos are actually isolated. A change emits an `isolation` event. */
  readonly isolation: string;
  /** Dynos share the host's network, but other computers cannot reach their `$PORT`. */
  readonly closesPorts?: boolean;
  /** Slugs of the default stack run on the cluster's image, and not on the host's system or a `--stack-image`. */
  readonly takesDefaultStack?: boolean;
  /** Dynos can see the host's other processes. */
  readonly lacksNamespaces?: boolean;
  /** The address at which dynos reach this peer's router. It replaces `kith.internal` in their environment. */
  readonly internalHost: string;
  /** The networks from which dynos connect to this host. Absent if they share the host's addresses. */
  readonly dynoNetworks?: readonly string[];
  /** Absent if dynos share the host's network, and so cannot have service names. */
  readonly groups?: GroupNetwork;
  readonly freezer: Freezer & FreezerTurns;
  /** How long freezes have paused the dyno in all. */
  pausedMs?(dyno: DynoId): number;
  onEvent(handler: (event: RuntimeEvent) => void): void;
  /**
   * Lists dynos that outlived the last agent. Their output after `lastSeq` is then emitted as events. An `exited` event
   * follows the last line, even if the dyno is already listed as exited.
   */
  list(lastSeq: (dyno: DynoId) => number): Promise<readonly FoundDyno[]>;
  /**
   * Unpacks a slug in advance, so that starting a dyno only has to spawn it. Idempotent.
   * @param mountPaths the volumes' paths, for a dyno without container settings
   */
  prepare(slug: SlugFiles, doubt?: SlugDoubt, mountPaths?: readonly string[]): Promise<void>;
  /** Resolves once the process runs; rejects with PlatformError when it cannot. */
  start(spec: DynoSpec): Promise<void>;
  /**
   * Signals every process of the dyno. Does nothing if the dyno is gone. If its container has a stop signal, SIGTERM
   * sends that to the main process instead.
   */
  signal(dyno: DynoId, signal: 'SIGTERM' | 'SIGKILL' | 'SIGHUP' | 'SIGINT'): Promise<void>;
  /** Returns the stdio of a dyno started with `attach`. The stream ends when the dyno exits. Call once per dyno. */
  attach(dyno: DynoId): Promise<Duplex>;
  resize(dyno: DynoId, columns: number, rows: number): Promise<void>;
  /** Removes an exited dyno and its files. Those of a dyno in `leftDynos` stay, and `leftFiles` still opens them. */
  remove(dyno: DynoId): Promise<void>;
  /** Deletes the files that `remove` has left. */
  removeLeft?(dyno: DynoId): Promise<void>;
  /** Allows the runtime to remove all unpacked slugs except these. */
  collect(keepSlugs: ReadonlySet<string>): Promise<void>;
  /** Absent if the runtime stores nothing outside the data directory. */
  storage?(): Promise<RuntimeStorage>;
  /** Null when the dyno is gone. */
  stats(dyno: DynoId): Promise<DynoStats | null>;
  /** The process from which the dyno's others descend. Null when it is gone, or hidden from this agent. */
  pidOf?(dyno: DynoId): Promise<number | null>;
  /** Runs a command in a dyno. The command cannot outlive it. Rejects with `not_found` if the dyno is gone. */
  exec(dyno: DynoId, spec: ExecSpec): Promise<ExecSession>;
  /**
   * Streams a dyno's file or folder as a tar archive, under its base name. Rejects with `not_found` if it is missing.
   */
  copyOut(dyno: DynoId, path: string): Promise<Readable>;
  /**
   * Connects to a TCP port of a dyno, even on its loopback. In the host's network, the dyno itself must listen there.
   * Rejects with `not_found` if the dyno is gone.
   * @returns null if the dyno does not listen on that port
   */
  connect?(dyno: DynoId, port: DynoPort): Promise<Duplex | null>;
  /** Looks for data in a dyno's own files, in another process and within a time limit. Null if the dyno is gone. */
  scanFiles?(dyno: DynoId): Promise<FileScan | null>;
  /** Opens the files of a dyno that has exited, even under an earlier agent. Null while it runs. */
  leftFiles?(dyno: DynoId): Promise<LeftFiles | null>;
  /**
   * Like `scanFiles`, once `leftFiles` opens the dyno's files.
   * @param known databases that an earlier look has found
   */
  scanLeftFiles?(dyno: DynoId, known: readonly string[]): Promise<FileScan | null>;
  /** Runs a script without network, config vars, volumes or root, and returns its stdout. It cannot outlive the agent. */
  runIsolated(spec: IsolatedSpec, signal: AbortSignal): Promise<string>;
  /**
   * Allows dynos to connect to exactly these TCP ports of `internalHost`, where the router listens, and to
   * `router`. Idempotent; the latest call wins. Rejects with `unavailable` on failure, and the caller should retry.
   */
  allowPorts(numbers: readonly number[], router?: readonly RouterPort[]): Promise<void>;
  /** Whether a sidecar that needs no tunnel has seen one in this dyno's network. Absent without sidecars. */
  hasUnaskedTunnel?(lender: DynoId): Promise<boolean>;
  /** Lets dynos connect to the agent's API. Absent if nothing keeps them from it. */
  allowApi?(place: { readonly host: string; readonly port: number }): void;
  /**
   * Keeps dynos from connecting to other computers, except those in the host's network. Running dynos follow soon, and
   * no new one starts without the block. Absent if dynos share the host's network.
   */
  blockOutbound?(isBlocked: boolean): void;
  /** Makes these hostnames resolve to `address` in dynos. Absent if dynos look up names as the host does. */
  nameApps?(names: readonly string[], address: string): Promise<void>;
  /** Finds problems with the dynos' network or limits, within 2 s. `host` is the name to use in messages. */
  examine?(host: string): Promise<readonly Problem[]>;
  /** The same from the runtime's latest check, without a new one. */
  knownProblems?(host: string): readonly Problem[];
  /** Stops all dynos and the runtime's own processes. Disposing the runtime leaves dynos running for the next agent. */
  shutdown(): Promise<void>;
}

/** A reason to check an unpacked slug for damage. `idle`: no app is down meanwhile, but one will rely on the slug. */
export type SlugDoubt = 'idle' | 'restart' | 'crashing';

export type RuntimeStorage = {
  readonly folder: string;
  /** Adds up its bytes, which can take minutes. */
  readonly count: (signal: AbortSignal) => Promise<number>;
};
