import { mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf, PlatformError } from '../../../src/errors.ts';
import type { AppId, BlobId, PeerId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { deployedPush } from '../../../src/ledger/releases/latest-push.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import { AppLocks } from './app-lock.ts';
import { ensureRepo, refreshRepo, sweepRepo } from './app-repo.ts';
import { tryGit } from './git-process.ts';
import { writeHooks } from './push-hook.ts';
import { isInTrash } from '../../../src/ledger/apps/trash/trashed-apps.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';

/**
 * A root agent may find repositories that it created while running as another user. Git serves those only with
 * `safe.directory`, which old versions read only from a file.
 */
const CONFIG = '[safe]\n\tdirectory = *\n';

export type AppReposOptions = {
  /** The peer's data directory. Repositories are in its `git` folder. */
  readonly dir: string;
  readonly localPeer: Pick<LocalPeer, 'view'>;
  readonly blobs: Blobs;
  /** Peers that may hold this blob, the likeliest first. */
  readonly gitHolders: (blob: BlobId) => readonly PeerId[];
};

/** This peer's bare repositories, one per app, and their locks. */
export class AppRepos {
  readonly locks = new AppLocks();
  /** The hooks folder that all repositories share. */
  readonly hooks: string;
  /** The environment for git processes that serve a repository. */
  readonly env: Readonly<Record<string, string>>;
  readonly #root: string;
  readonly #options: AppReposOptions;
  readonly #ensuring = new Map<AppId, Promise<void>>();
  /** Repositories that this agent has checked, and in which git has not failed since. */
  readonly #trusted = new Set<AppId>();

  private constructor(options: AppReposOptions, root: string) {
    this.#options = options;
    this.#root = root;
    this.hooks = join(root, 'hooks');
    this.env = { GIT_CONFIG_GLOBAL: join(root, 'config') };
  }

  static async open(options: AppReposOptions): Promise<AppRepos> {
    const root = join(options.dir, 'git');
    await mkdir(root, { recursive: true, mode: 0o700 });
    const repos = new AppRepos(options, root);
    await writeHooks(repos.hooks);
    await writeFile(join(root, 'config'), CONFIG);
    return repos;
  }

  /** Creates the app's repository if necessary, and returns its path. */
  async ensure({ id }: App): Promise<string> {
    const repo = this.#path(id);
    const ensuring = this.#ensuring.get(id) ?? ensureRepo(repo).finally(() => this.#ensuring.delete(id));
    this.#ensuring.set(id, ensuring);
    await ensuring;
    return repo;
  }

  /** Makes the next refresh check the whole repository. */
  doubt({ id }: App): void {
    this.#trusted.delete(id);
  }

  /**
   * Updates the repository to the latest push on any peer. The caller must hold the app's lock. Throws if that history
   * is unavailable, because a push onto stale history could undo another peer's release.
   */
  async refresh(app: App): Promise<void> {
    const { blobs, gitHolders } = this.#options;
    const branch = deployedPush(app);
    const fetch = (bundle: BlobId): Promise<void> => blobs.fetch(bundle, gitHolders(bundle));
    try {
      await refreshRepo({ repo: this.#path(app.id), blobs }, branch, fetch, !this.#trusted.has(app.id));
      this.#trusted.add(app.id);
    } catch (cause) {
      if (this.#trusted.delete(app.id)) return this.refresh(app);
      const reason = messageOf(cause);
      const commit = branch?.commit.slice(0, 8);
      const orPush = commit === undefined ? '' : `, or push a main branch that contains commit ${commit}`;
      throw new PlatformError(
        'unavailable',
        `Cannot bring the history of "${app.name}" up to date: ${reason}`,
        { cause, hint: `Try again when a peer that has the history is back online${orPush}` },
      );
    }
  }

  /** Like `refresh`, but takes the lock. Does nothing while a push holds it. */
  async refreshIfIdle(app: App): Promise<void> {
    if (this.locks.isHeld(app.id)) return;
    using _ = await this.locks.acquire(app.id);
    await this.refresh(app);
  }

  /** Removes the repositories of apps that have left the trash and tidies the others, except those that are in use. */
  async collect(apps: Iterable<App>, now: number): Promise<void> {
    const names = new Set(await readdir(this.#root));
    for (const app of apps) {
      const { id } = app;
      const isGone = app.destroyed && !isInTrash(app, now);
      if (!names.has(`${id}.git`) || this.locks.isHeld(id)) continue;
      if (!isGone && !(await sweepRepo(this.#path(id))).needsGc) continue;
      // Git may collect only under the app's lock: see `forgetLocks`.
      using _ = await this.locks.acquire(id);
      if (isGone) {
        await rm(this.#path(id), { recursive: true, force: true });
        this.#trusted.delete(id);
      } else await tryGit(this.#path(id), ['gc', '--quiet']);
    }
  }

  #path(app: AppId): string {
    return join(this.#root, `${app}.git`);
  }
}
