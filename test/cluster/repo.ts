import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { must, run, type Ran } from '../../scripts/lib/kith.ts';
import type { Peer } from './peer.ts';

const PUSH_MS = 300_000;
const AS_SOMEBODY = ['-c', 'user.name=Ada', '-c', 'user.email=ada@example.com'];
// A credential helper keeps the token out of command lines and files.
const AS_KITH = [
  '-c',
  'credential.helper=',
  '-c',
  'credential.helper=!f() { echo username=kith; echo "password=$KITH_TOKEN"; }; f',
];

/** A developer's git repository. */
export class Repo {
  readonly dir: string;

  private constructor(dir: string) {
    this.dir = dir;
  }

  /** Creates a repository with one commit on `main`: `files`, on top of the contents of `from` if given. */
  static async create(dir: string, files: Readonly<Record<string, string>>, from?: string): Promise<Repo> {
    const repo = new Repo(dir);
    if (from !== undefined)
      cpSync(from, dir, { recursive: true, filter: (path) => !path.includes('node_modules') });
    mkdirSync(dir, { recursive: true });
    await repo.git('init', '-q', '-b', 'main');
    await repo.commit(files);
    return repo;
  }

  /** Writes files, or removes those that are null, and commits everything. @returns the commit */
  async commit(files: Readonly<Record<string, string | null>>): Promise<string> {
    for (const [name, content] of Object.entries(files)) {
      const path = join(this.dir, name);
      mkdirSync(dirname(path), { recursive: true });
      if (content === null) rmSync(path);
      else writeFileSync(path, content);
    }
    await this.git('add', '-A');
    await this.git(...AS_SOMEBODY, 'commit', '-q', '-m', 'A change');
    return (await this.git('rev-parse', 'HEAD')).trim();
  }

  async git(...args: readonly string[]): Promise<string> {
    return must(await run('git', args, { cwd: this.dir })).stdout;
  }

  /**
   * Pushes to this peer. A rejected push does not throw (see `must`). The output of git and the peer is in `stderr`.
   */
  push(peer: Peer, app: string, refspec = 'HEAD:main'): Promise<Ran> {
    return run('git', [...AS_KITH, 'push', `${peer.api}/${app}.git`, refspec], {
      cwd: this.dir,
      env: this.#env(peer),
      withinMs: PUSH_MS,
    });
  }

  /** Pushes and streams the output line by line. @returns the full output */
  async startPush(
    peer: Peer,
    app: string,
    onLine: (line: string, interrupt: () => void) => void,
    { token } = { token: peer.token },
  ): Promise<string> {
    const push = spawn('git', [...AS_KITH, 'push', `${peer.api}/${app}.git`, 'HEAD:main'], {
      cwd: this.dir,
      env: { ...process.env, ...this.#env({ token }) },
      stdio: ['ignore', 'ignore', 'pipe'],
      signal: AbortSignal.timeout(PUSH_MS),
      detached: true,
    });
    // Like Ctrl-C, this also reaches git's helper for HTTP.
    const interrupt = (): void => void (push.pid !== undefined && process.kill(-push.pid, 'SIGINT'));
    const said: string[] = [];
    createInterface({ input: push.stderr }).on('line', (line) => {
      said.push(line);
      onLine(line, interrupt);
    });
    await once(push, 'close');
    return said.join('\n');
  }

  /** The app's git refs on this peer, one per line. */
  async refsAt(peer: Peer, app: string): Promise<string> {
    const args = [...AS_KITH, 'ls-remote', `${peer.api}/${app}.git`];
    return must(await run('git', args, { cwd: this.dir, env: this.#env(peer) })).stdout;
  }

  #env(peer: Pick<Peer, 'token'>): Readonly<Record<string, string>> {
    return { KITH_TOKEN: peer.token, GIT_TERMINAL_PROMPT: '0' };
  }
}
