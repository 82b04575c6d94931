import { spawn, type ChildProcess, type StdioOptions } from 'node:child_process';
import { Readable } from 'node:stream';
import {
  NO_DEADLINE,
  run,
  RunError,
  streamOutput,
  UNTIL_STUCK,
  type RunOptions,
} from '../../../outside/run.ts';
import { PlatformError } from '../../../src/errors.ts';

/** Where a push's objects are before it is accepted. */
export type Quarantine = { readonly objects: string; readonly alternates: string };

/** By default, git maps whole packs into memory and loads files of up to 512 MiB, once per core. */
const MEMORY_LIMITS = [
  'core.packedGitWindowSize=8m',
  'core.packedGitLimit=64m',
  'core.deltaBaseCacheLimit=32m',
  'core.bigFileThreshold=16m',
  'pack.windowMemory=32m',
  'pack.deltaCacheSize=32m',
  'pack.threads=1',
].flatMap((setting) => ['-c', setting]);

/** Git does not sync refs by default, even when `gc` moves them all into one file. This adds to its defaults. */
const SYNC_REFS = ['-c', 'core.fsync=reference'];

/** Enough for a million refs. */
const OUTPUT_BYTES_MAX = 128 * 2 ** 20;

type GitOptions = {
  /** Gives access to the objects of a push that is not yet accepted. */
  readonly quarantine?: Quarantine | undefined;
  readonly env?: Readonly<Record<string, string>>;
};

/** A call of git on a repository, isolated from the agent's environment and from system and user configuration. */
function gitCall<Options extends GitOptions>(
  repo: string,
  args: readonly string[],
  options: Options,
): [string, string[], Options] {
  const { quarantine, env } = options;
  const isolation = {
    cwd: '/',
    env: {
      PATH: process.env['PATH'] ?? '/usr/bin:/bin',
      HOME: '/nonexistent',
      LC_ALL: 'C.UTF-8',
      GIT_CONFIG_NOSYSTEM: '1',
      GIT_CONFIG_GLOBAL: '/dev/null',
      // Bundles and the repair of refs rely on these, and Git 3 changes both defaults.
      GIT_DEFAULT_HASH: 'sha1',
      GIT_DEFAULT_REF_FORMAT: 'files',
      ...(quarantine === undefined
        ? {}
        : {
            GIT_OBJECT_DIRECTORY: quarantine.objects,
            GIT_ALTERNATE_OBJECT_DIRECTORIES: quarantine.alternates,
          }),
      ...env,
    },
  };
  return ['git', ['--git-dir', repo, ...MEMORY_LIMITS, ...SYNC_REFS, ...args], { ...options, ...isolation }];
}

/** Starts a git that talks to a client for as long as that stays connected. */
export function spawnGit(
  repo: string,
  args: readonly string[],
  options: GitOptions & { readonly stdio: StdioOptions },
): ChildProcess {
  return spawn(...gitCall(repo, args, options));
}

export function runGit(
  repo: string,
  args: readonly string[],
  options: GitOptions & RunOptions,
): Promise<string> {
  return run(...gitCall(repo, args, { bytesMax: OUTPUT_BYTES_MAX, ...options }));
}

/** Runs git and returns its output, or null if it exits with a non-zero status. */
export async function tryGit(
  repo: string,
  args: readonly string[],
  quarantine?: Quarantine,
): Promise<string | null> {
  try {
    return (await runGit(repo, args, { ...UNTIL_STUCK, quarantine })).trim();
  } catch (error) {
    if (error instanceof RunError && (error.tag === 'failed' || error.tag === 'timeout')) return null;
    throw error;
  }
}

/** Like `tryGit`, but throws. For commands that fail only if the repository is broken. */
export async function mustGit(
  repo: string,
  args: readonly string[],
  quarantine?: Quarantine,
): Promise<string> {
  const output = await tryGit(repo, args, quarantine);
  if (output !== null) return output;
  throw new PlatformError('internal', `git ${args[0] ?? ''} failed in "${repo}"`);
}

/** Resolves once the process has exited and its pipes are closed. Null means that a signal killed it. */
export function exitStatus(child: ChildProcess): Promise<number | null> {
  const { promise, resolve, reject } = Promise.withResolvers<number | null>();
  child.once('error', reject).once('close', resolve);
  // Avoid an unhandled rejection if the caller has not awaited the promise yet.
  promise.catch(() => undefined);
  return promise;
}

/** Streams git's output, and fails if git fails. */
export function outputOf(
  repo: string,
  args: readonly string[],
  quarantine: Quarantine,
  { header = '', input = '' } = {},
): Readable {
  const chunks = async function* (): AsyncGenerator<Buffer> {
    if (header !== '') yield Buffer.from(header);
    try {
      yield* streamOutput(...gitCall(repo, args, { ...NO_DEADLINE, quarantine, input }));
    } catch (cause) {
      if (!(cause instanceof RunError) || cause.tag !== 'failed') throw cause;
      throw new PlatformError('internal', `git ${args[0] ?? ''} failed in "${repo}"`, { cause });
    }
  };
  return Readable.from(chunks(), { objectMode: false });
}
