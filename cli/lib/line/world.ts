import type { Readable, Writable } from 'node:stream';
import type { WarningTopic } from '../../../src/api/install-messages.ts';
import type { InstallQuestion } from '../../../src/api/install.ts';

export type InputStream = Readable & { isTTY?: boolean; setRawMode?: (isRaw: boolean) => unknown };
export type OutputStream = Writable & { isTTY?: boolean; columns?: number; rows?: number };

/** The process environment that a command runs in. Tests supply a fake one. */
export type World = {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly cwd: string;
  readonly stdin: InputStream;
  readonly stdout: OutputStream;
  readonly stderr: OutputStream;
  /** Wall-clock time in ms, for texts such as "3m ago". */
  readonly now: () => number;
  /** Polling interval for long-running operations. */
  readonly pollMs: number;
  /** How long a hint waits for the cluster, if not for the usual time. */
  readonly hintMs?: number;
  /** Set if an agent does the work for a user of the dashboard. */
  readonly remoteUser?: {
    readonly ask: (question: InstallQuestion) => Promise<boolean>;
    /** Names the revision of a project that the run has begun to apply. */
    readonly noteRevision?: (id: string) => void;
    readonly warn: (text: string, topic?: WarningTopic) => void;
  };
};

export function processWorld(): World {
  const { env, stdout, stderr } = process;
  return {
    env,
    cwd: process.cwd(),
    // Node opens the stream on first use, and few commands read it.
    get stdin() {
      return process.stdin;
    },
    stdout,
    stderr,
    now: Date.now,
    pollMs: 1_000,
  };
}
