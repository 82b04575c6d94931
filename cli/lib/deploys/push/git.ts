import type { World } from '../../line/world.ts';

const GIT_MS_MAX = 10_000;
// Enough for the file list of a large repository.
const OUTPUT_BYTES_MAX = 64 * 1024 * 1024;

/**
 * Runs git in the working directory. Returns null on any failure, such as a missing repository, config key or git
 * binary.
 */
export async function git(world: World, ...args: readonly string[]): Promise<string | null> {
  const { run } = await import('../../../../outside/run.ts');
  const limits = { withinMs: GIT_MS_MAX, bytesMax: OUTPUT_BYTES_MAX, killSignal: 'SIGTERM' } as const;
  const output = await run('git', args, { ...limits, cwd: world.cwd, env: world.env }).catch(() => null);
  return output?.trimEnd() ?? null;
}

/** Extracts the app name from a remote's URL. */
export async function remoteApp(world: World, remote: string): Promise<string | null> {
  const url = await git(world, 'config', '--get', `remote.${remote}.url`);
  return url === null ? null : (/\/([^/]+?)(?:\.git)?\/?$/.exec(url)?.[1] ?? null);
}

export async function isGitRepository(world: World): Promise<boolean> {
  return (await git(world, 'rev-parse', '--git-dir')) !== null;
}

/** Sets a remote's URL, adding the remote if needed. */
export async function setRemote(world: World, remote: string, url: string): Promise<void> {
  const added = await git(world, 'remote', 'add', remote, url);
  if (added === null) await git(world, 'remote', 'set-url', remote, url);
}

export interface Remote {
  readonly name: string;
  readonly url: string;
}

export async function listRemotes(world: World): Promise<readonly Remote[]> {
  const listed = (await git(world, 'config', '--get-regexp', String.raw`^remote\..*\.url$`)) ?? '';
  return listed.split('\n').flatMap((row) => {
    const [, name, url] = /^remote\.(.*)\.url (.*)$/.exec(row) ?? [];
    return name !== undefined && url !== undefined ? [{ name, url }] : [];
  });
}
