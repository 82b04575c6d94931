import type { App } from '../../src/ledger/apps/app-types.ts';
import type { AnyBuild } from '../../src/api/deploys/build.ts';
import type { Builds, AnyBuildRequest, BuildOutcome } from '../../src/interfaces/builds.ts';
import type { Releases } from '../../src/interfaces/releases.ts';
import { toPlatformError } from './respond.ts';
import { givenField } from '../../src/ledger/given.ts';

const JOBS_MAX = 200;

type Job = { readonly app: string; readonly build: AnyBuild; readonly reason: string | null };

/** Tracks builds started by this server, so that they are visible immediately, even if they never reach the ledger. */
export class BuildJobs {
  readonly #builds: Builds;
  readonly #releases: Pick<Releases, 'finish'>;
  readonly #closing: AbortSignal;
  readonly #jobs = new Map<string, Job>();

  constructor(builds: Builds, releases: Pick<Releases, 'finish'>, closing: AbortSignal) {
    this.#builds = builds;
    this.#releases = releases;
    this.#closing = closing;
  }

  /** Resolves when the build finishes. The outcome is also kept here, in case it cannot be recorded in the ledger. */
  async run(request: AnyBuildRequest): Promise<void> {
    const build: AnyBuild = {
      build: request.build,
      status: 'pending',
      commit: request.version,
      ...givenField(request.given),
      buildpacks: [],
      output: null,
      release: null,
      user: request.user,
      createdAt: Date.now(),
      updatedAt: Date.now(),
    };
    this.#set({ app: request.app, build, reason: null });
    const end = (result: Partial<AnyBuild>, reason: string | null): void =>
      this.#set({ app: request.app, build: { ...build, ...result, updatedAt: Date.now() }, reason });
    let outcome: BuildOutcome;
    try {
      // Ignore the output here: clients read it from `builds.output`.
      outcome = await this.#builds.run(request, () => {});
    } catch (error) {
      end({ status: 'failed' }, toPlatformError(error).message);
      throw error;
    }
    if (outcome.status !== 'succeeded') return end({ status: 'failed' }, outcome.reason);
    end({ status: 'succeeded', release: outcome.release }, null);
    await this.#releases.finish(request.app, outcome.release, request.user, null, this.#closing, outcome);
  }

  /** The app's builds, oldest first: recorded in the ledger, running on this peer, or known only to this server. */
  of(app: Pick<App, 'id' | 'builds'>): readonly AnyBuild[] {
    const found = new Map<string, AnyBuild>();
    for (const job of this.#jobs.values()) if (job.app === app.id) found.set(job.build.build, job.build);
    for (const build of this.#builds.pending(app.id)) found.set(build.build, build);
    for (const build of app.builds.values()) found.set(build.build, build);
    return [...found.values()].sort((a, b) => a.createdAt - b.createdAt);
  }

  /** Like `of`, for one build. Does not read the app's history. */
  find(app: App, id: string): AnyBuild | undefined {
    return app.builds.get(id) ?? this.of({ id: app.id, builds: new Map() }).find(({ build }) => build === id);
  }

  /** The failure reason of a build started by this server. */
  reason(build: string): string | null {
    return this.#jobs.get(build)?.reason ?? null;
  }

  #set(job: Job): void {
    this.#jobs.set(job.build.build, job);
    const [oldest] = this.#jobs.keys();
    if (this.#jobs.size > JOBS_MAX && oldest !== undefined) this.#jobs.delete(oldest);
  }
}
