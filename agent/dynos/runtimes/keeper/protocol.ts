import type { Containment } from '../../../lib/processes/process-tree.ts';

/**
 * The agent and the keeper exchange newline-delimited JSON on DIR/keeper/keeper.sock. A keeper keeps running across
 * agent upgrades, so records may only gain optional fields.
 */
export const KEEPER_PROTOCOL = 1;

/** How long a busy host may take to set up a dyno's sandbox. */
export const SET_UP_MS_MAX = 180_000;

/** Paths of a dyno's cgroup files. A path is null if its controller is unavailable. */
export type CgroupFiles = {
  /** One `cgroup.procs` file per hierarchy. Writing a pid to it moves that process into the cgroup. */
  readonly procs: readonly string[];
  /** Contains `oom_kill N`, the number of processes that the kernel killed for lack of memory. */
  readonly oom: string | null;
  readonly pidsMax: string | null;
};

/** A dyno that is ready to run. The agent makes all decisions, so the keeper stays small and old keepers still work. */
export type Launch = {
  readonly dyno: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly argv: readonly [string, ...string[]];
  readonly cwd: string;
  /** Environment for argv[0] only. Contains no config vars. */
  readonly env: Readonly<Record<string, string>>;
  /** User that argv[0] runs as; null for the keeper's own. */
  readonly uid: number | null;
  /** The dedicated user that the dyno ends up running as. Null if it shares the keeper's user. */
  readonly ownUid: number | null;
  /** Written to file descriptor 4, where the wrapper reads config vars and command; see `lib/launch-text.ts`. */
  readonly secrets: string;
  readonly stdio:
    /** Output goes to the log ring. `outPath` and `inPath` are FIFOs. */
    | { readonly tag: 'log'; readonly outPath: string }
    /** With `errPath`, stderr has a separate FIFO and clients receive attach frames; see `AttachAnswer.isSplit`. */
    | {
        readonly tag: 'pipes';
        readonly outPath: string;
        readonly inPath: string;
        readonly errPath?: string;
      }
    | { readonly tag: 'tty'; readonly columns: number; readonly rows: number };
  readonly containment: Containment;
  /** Polled until it accepts connections. If null, the dyno counts as listening after running briefly. */
  readonly port: number | null;
  /** `port` is not polled. */
  readonly isUdpOnly?: true;
  readonly cgroup?: CgroupFiles | null;
  /** Limit on resident plus swapped memory. Enforced by the kernel if `cgroup.oom` is set, else by the keeper. */
  readonly memoryMiBMax?: number;
};

export type Exit = {
  readonly status: number | null;
  readonly signal: string | null;
  /** Whether the dyno exceeded its memory limit. */
  readonly outOfMemory?: boolean;
};

/** Reason for refusing `exec` in a stopped dyno. Agents of other versions compare this text, so do not change it. */
export const NOT_RUNNING = 'it does not run';

/** A dyno's state, as reported by the keeper. */
export type DynoRecord = {
  readonly dyno: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly pid: number;
  readonly ownUid: number | null;
  readonly containment: Containment;
  readonly port: number | null;
  readonly listening: boolean;
  /** Loopback address on which the port accepts connections. */
  readonly host?: string | null;
  readonly exited: Exit | null;
};

/** What the agent already knows about a dyno, so that each event is sent once. */
export type Told = { readonly seq: number; readonly listening: boolean; readonly exited: boolean };

export type Request =
  | { readonly tag: 'ping' }
  | { readonly tag: 'list' }
  | { readonly tag: 'follow'; readonly told: Readonly<Record<string, Told>> }
  | { readonly tag: 'spawn'; readonly launch: Launch }
  /**
   * Runs `launch` inside `dyno`, with `launch.secrets` appended to the dyno's config vars. The command behaves like a
   * dyno with the id `launch.dyno`: a client must attach within 30 s, and its exit is reported as `exited`.
   */
  | { readonly tag: 'exec'; readonly dyno: string; readonly launch: Launch }
  | { readonly tag: 'signal'; readonly dyno: string; readonly signal: NodeJS.Signals }
  | { readonly tag: 'resize'; readonly dyno: string; readonly columns: number; readonly rows: number }
  | { readonly tag: 'remove'; readonly dyno: string }
  | { readonly tag: 'shutdown' };

/** First line on a connection: the agent's control connection, or the stdio of one dyno. */
export type Greeting =
  | { readonly tag: 'agent'; readonly protocol: number }
  | { readonly tag: 'attach'; readonly dyno: string };

/** Response line to `attach`, sent before the stdio bytes. Older keepers without frame support omit `isSplit`. */
export type AttachAnswer = { readonly reason?: string; readonly isSplit?: boolean };

export type KeeperRecord =
  | { readonly tag: 'reply'; readonly id: number; readonly value: unknown }
  | { readonly tag: 'refused'; readonly id: number; readonly reason: string }
  /** Another agent has taken over. The recipient must not reconnect. */
  | { readonly tag: 'superseded' }
  | { readonly tag: 'started'; readonly dyno: string; readonly port: number | null }
  | { readonly tag: 'listening'; readonly dyno: string; readonly host?: string | null }
  | ({ readonly tag: 'exited'; readonly dyno: string } & Exit)
  | {
      readonly tag: 'output';
      readonly dyno: string;
      readonly lines: readonly (readonly [seq: number, timeUs: number, text: string])[];
    };
