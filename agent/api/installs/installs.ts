/*
 * An install creates apps for a client that cannot run the CLI, and continues while that client sleeps. A child process
 * (`cli/lib/installs/main.ts`) calls the same functions as the CLI's commands, and sends back events and an outcome.
 *
 * The child calls the API's network port with the user's token, so it has exactly that token's rights. The user's files
 * are untrusted, and two layers keep them from the host. The Compose code treats every path outside the project as
 * absent, and uses neither the environment nor git (`cli/lib/deploys/compose/file/confinement.ts`). Should it miss a place,
 * Node denies the access (`agent/api/installs/child.ts`).
 *
 * Nothing is stored. If the agent stops, the child ends, and a repeat finishes the job.
 */
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Logger } from 'pino';
import type { InstallBody } from '../../../src/api/endpoints/installs.ts';
import type { Entry } from '../../../src/api/people/grant.ts';
import type { InstallAction, InstallState } from '../../../src/api/install.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { UserEmail } from '../../../src/ledger/values.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import type { OpenStreams } from '../open-streams.ts';
import { toPlatformError } from '../respond.ts';
import type { Sources } from '../sources.ts';
import { Install } from './install.ts';
import { makeFolders, writeProject } from './project-files.ts';

type Parts = {
  readonly dir: string;
  readonly apiUrl: () => string;
  readonly sources: Sources;
  readonly openStreams: OpenStreams;
  readonly tasks: Tasks;
  readonly log: Logger;
  readonly closing: AbortSignal;
};

type Asker = { readonly user: UserEmail; readonly token: string; readonly entry: Entry };

/** Each is a Node process, and a host may have only 1 GB of memory. */
const ACTIVE_MAX = 3;
/** One user cannot take all places. */
const ACTIVE_OF_USER_MAX = 2;
const ENDED_MAX = 30;
/** A build can wait behind others and then run for up to two hours. */
const HOURS_MAX = 4;

export class Installs {
  readonly #parts: Parts;
  readonly #all = new Set<Install>();
  /** Removes the files that a killed agent has left. */
  readonly #swept: Promise<void>;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#swept = this.#remove(parts.dir);
  }

  of(user: UserEmail): readonly Install[] {
    return [...this.#all].filter((install) => install.user === user);
  }

  start(asker: Asker, body: InstallBody): Install {
    this.#mustHaveRoom(asker.user, body.name);
    const ended = [...this.#all].filter(({ isActive }) => !isActive);
    for (const old of ended.slice(0, -ENDED_MAX)) this.#all.delete(old);
    const install = new Install(asker.user, body.name, actionOf(body));
    this.#all.add(install);
    this.#parts.tasks.run('install', async () => install.end(await this.#run(install, asker, body)));
    return install;
  }

  #mustHaveRoom(user: UserEmail, name: string): void {
    const active = [...this.#all].filter(({ isActive }) => isActive);
    const hint = 'Wait until an install ends, or stop it';
    if (active.some((install) => install.name === name))
      throw new PlatformError('conflict', `"${name}" is already being installed`, { hint });
    const own = active.filter((install) => install.user === user).length;
    if (active.length < ACTIVE_MAX && own < ACTIVE_OF_USER_MAX) return;
    throw new PlatformError(
      'rate_limit',
      `Too many installs: ${active.length} are running on this host, ${own} of them yours`,
      { hint },
    );
  }

  async #run(install: Install, { token, entry }: Asker, body: InstallBody): Promise<InstallState> {
    const { apiUrl, sources, openStreams, closing, log } = this.#parts;
    // The path is the same in a repeat, because it names the volume for a bind mount such as `../data`.
    const workDir = join(this.#parts.dir, body.name);
    const dir = join(workDir, 'project');
    using watch = openStreams.watch(entry);
    using _ = setTimeout(() => install.stop(`Timed out after ${HOURS_MAX} hours`), HOURS_MAX * 3_600_000);
    const signal = AbortSignal.any([closing, watch.signal, install.stopped]);
    try {
      await this.#swept;
      await mkdir(this.#parts.dir, { recursive: true, mode: 0o700 });
      // Fails if an earlier user's files could not be removed.
      await mkdir(workDir);
      await makeFolders(dir);
      await writeProject(body.source, dir, sources, signal);
      return await install.run({ tag: 'install', body, base: apiUrl(), token, dir }, workDir, signal);
    } catch (thrown) {
      const err: unknown = signal.aborted ? signal.reason : thrown;
      const { code, message, hint } = toPlatformError(err);
      if (code !== 'internal') return { status: 'failed', message, hint };
      log.warn({ app: body.name, err }, 'install ended early');
      return {
        status: 'failed',
        message: 'The install ended early',
        hint: "The agent's log has the cause. To continue, repeat the install and choose to update the app",
      };
    } finally {
      await this.#remove(workDir);
    }
  }

  #remove(dir: string): Promise<void> {
    return rm(dir, { recursive: true, force: true }).catch((err: unknown) =>
      this.#parts.log.warn({ dir, err }, 'failed to remove the files of an install'),
    );
  }
}

function actionOf({ source }: InstallBody): InstallAction | undefined {
  if (source.type === 'project') return source.action;
  return source.type === 'update' || source.type === 'go_back' || source.type === 'copy'
    ? source.type
    : undefined;
}
