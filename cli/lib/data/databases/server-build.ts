import { scriptsFolder, scriptsVersion, SERVER_BUILDPACK } from '../../../../outside/server-scripts.ts';
import type { Engine } from '../../../../src/ledger/volumes/roles-types.ts';
import type { AppPath } from '../../../../src/api/client.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { uploadSource } from '../../deploys/push/upload-source.ts';
import { poll } from '../../api/poll.ts';

export const BUILD_MS = 10 * 60_000;

/** Builds a server app from the source files that ship with this version of Kith. */
export class ServerBuild {
  readonly #context: Context;
  readonly #app: string;
  readonly #engine: Engine;

  constructor(context: Context, app: string, engine: Engine) {
    this.#context = context;
    this.#app = app;
    this.#engine = engine;
  }

  get #path(): AppPath {
    return `/apps/${encodeURIComponent(this.#app)}`;
  }

  /** Whether the app's last successful build used this version. */
  async isLatest(): Promise<boolean> {
    const builds = await this.#context.api.get(`${this.#path}/builds`);
    const latest = builds.findLast(({ status }) => status === 'succeeded');
    return latest?.source_blob.version === (await scriptsVersion(this.#engine));
  }

  /** Waits for builds that an interrupted command left running. */
  async untilIdle(): Promise<void> {
    await this.#poll(async () => {
      const builds = await this.#context.api.get(`${this.#path}/builds`);
      return builds.every(({ status }) => status !== 'pending') || null;
    });
  }

  /** Uploads, builds and releases this CLI's scripts. */
  async run(): Promise<void> {
    const { api } = this.#context;
    await this.#setBuildpack();
    // The caller's progress line is still open.
    const screen: Pick<Context['screen'], 'progress'> = { progress: (_label, work) => work(() => {}) };
    const url = await uploadSource({ api, world: this.#context.world, screen }, scriptsFolder(this.#engine));
    const source_blob = { url, version: await scriptsVersion(this.#engine) };
    const { id } = await api.post(`${this.#path}/builds`, { source_blob });
    const ended = await this.#poll(async () => {
      const build = await api.get(`${this.#path}/builds/${id}`);
      return build.status === 'pending' ? null : build;
    });
    if (ended.status === 'succeeded') return;
    throw new CliError(`The build of "${this.#app}" failed`, {
      hint: `For details, run: kith builds:output -a ${this.#app}`,
    });
  }

  #poll<T>(look: () => Promise<T | null>): Promise<T> {
    return poll(look, {
      everyMs: this.#context.world.pollMs,
      withinMs: BUILD_MS,
      lateMessage: `Timed out waiting for the build of "${this.#app}"`,
      hint: `See \`kith builds -a ${this.#app}\`, then run this again`,
    });
  }

  async #setBuildpack(): Promise<void> {
    const { api } = this.#context;
    const path = `${this.#path}/buildpack-installations` as const;
    const found = await api.get(path);
    if (found.length === 1 && found[0]?.buildpack.name === SERVER_BUILDPACK) return;
    await api.put(path, { updates: [{ buildpack: SERVER_BUILDPACK }] });
  }
}
