import { spawn, type ChildProcess, type StdioOptions } from 'node:child_process';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { PlatformError } from '../../src/errors.ts';
import { killWhenStuck } from '../lib/processes/kill-when-stuck.ts';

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

/**
 * Starts git on a repository, isolated from the agent's environment and from system and user configuration.
 * @param quarantine gives access to the objects of a push that is not yet accepted
 */
export function spawnGit(
  repo: string,
  args: readonly string[],
  { quarantine, env = {}, stdio = 'pipe', isGroup = false }: GitOptions = {},
): ChildProcess {
  return spawn('git', ['--git-dir', repo, ...MEMORY_LIMITS, ...SYNC_REFS, ...args], {
    cwd: '/',
    detached: isGroup,
    stdio,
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
  });
}

export type GitOptions = {
  readonly quarantine?: Quarantine;
  readonly env?: Readonly<Record<string, string>>;
  readonly stdio?: StdioOptions;
  /** Starts git in a new process group, so that its children can be killed with it. */
  readonly isGroup?: boolean;
};

/** Runs git and returns its output, or null if it exits with a non-zero status. */
export async function tryGit(
  repo: string,
  args: readonly string[],
  quarantine?: Quarantine,
): Promise<string | null> {
  const child = spawnGit(repo, args, {
    stdio: ['ignore', 'pipe', 'ignore'],
    ...(quarantine === undefined ? {} : { quarantine }),
  });
  killWhenStuck(child);
  const status = exitStatus(child);
  const output = child.stdout === null ? '' : await text(child.stdout);
  return (await status) === 0 ? output.trim() : null;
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

/**
 * Streams git's output, and fails if git fails. Git starts on the first read, because Node discards the output of a
 * process that exits before it has a reader.
 */
export function outputOf(
  repo: string,
  args: readonly string[],
  quarantine: Quarantine,
  { header = '', input = '' } = {},
): Readable {
  const run = async function* (): AsyncGenerator<Buffer> {
    if (header !== '') yield Buffer.from(header);
    const git = spawnGit(repo, args, { quarantine, stdio: ['pipe', 'pipe', 'ignore'] });
    const status = exitStatus(git);
    try {
      git.stdin?.on('error', () => undefined).end(input);
      if (git.stdout !== null) yield* git.stdout;
      if ((await status) !== 0)
        throw new PlatformError('internal', `git ${args[0] ?? ''} failed in "${repo}"`);
    } finally {
      git.kill('SIGKILL');
    }
  };
  return Readable.from(run(), { objectMode: false });
}
