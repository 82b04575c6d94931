/*
 * The release phase. If a slug declares a `release` command, its release and all releases on top of it stay
 * pending until the command exits. src/ledger/releases/release-status.ts derives this from the ops alone.
 *
 * 1. The app's home peer writes a `release.attempt` op that names the peer to run the command
 *    (src/peer/release-part.ts).
 * 2. That peer checks that no other has started it (src/peer/release-start-part.ts). Its `ReleaseRunner` then runs it
 *    in a one-off dyno and records the result with `release.settle`.
 * 3. src/ledger/releases/fold-release.ts recomputes the release and later ones, so that none inherits the code of
 *    a failed deploy.
 *
 * releases.ts streams the command's output to the peer that received the push.
 */
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { DEFAULT_SIZE, sizeOf } from '../../../src/dyno-sizes.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { OneOffFact } from '../../../src/facts.ts';
import type { AppId, BlobId, DynoId, PeerId, ProcessType, ReleaseId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { RELEASE_TYPE } from '../../../src/ledger/releases/release-status.ts';
import type { Release } from '../../../src/ledger/releases/release-types.ts';
import type { Borrower } from '../../../src/ledger/volumes/lent-volumes.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { OneOff, OneOffRequest, LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { DynoRuntimeEvent, FoundDyno } from '../../../src/interfaces/runtime.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { OutputLog } from '../lib/output-log.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import { EndedDynos, type Ending } from './ended-dynos.ts';

/** A release command fails if it takes longer. https://devcenter.heroku.com/articles/release-phase */
export const RELEASE_MS_MAX = 3_600_000;
const START_ATTEMPTS = 3;
const RETRY_MS = 2_000;
const COPIES_ELSEWHERE = 2;
const REPLICATE_MS = 10_000;

/** The state machine's instruction to run a release command on this peer. */
export type ReleaseOrder = { readonly app: AppId; readonly release: ReleaseId };

export type ReleaseRunnerParts = {
  readonly localPeer: Pick<LocalPeer, 'view' | 'command'>;
  /** Starts a one-off dyno on this peer. */
  readonly start: (app: App, release: Release, request: OneOffRequest, size: string) => Promise<OneOff>;
  /** Waits for the end of a copy that began after this peer was chosen. */
  readonly untilFree: (dyno: Borrower) => Promise<void>;
  readonly stop: (dyno: DynoId) => void;
  readonly blobs: Blobs;
  readonly peersForReplication: () => readonly PeerId[];
  readonly tasks: Tasks;
  readonly log: Logger;
};

/** Runs the release commands assigned to this peer and records their results in the ledger. */
export class ReleaseRunner {
  readonly #parts: ReleaseRunnerParts;
  readonly #dynos = new EndedDynos();
  /** Release commands that survived an agent restart. */
  readonly #adopted = new Map<ReleaseId, OneOffFact>();
  readonly #outputs = new Map<ReleaseId, OutputLog>();
  readonly #closing = new AbortController();

  constructor(parts: ReleaseRunnerParts) {
    this.#parts = parts;
  }

  adopt({ labels, dyno }: FoundDyno): void {
    if (labels['kind'] !== 'one-off') return;
    const fact = JSON.parse(labels['fact'] ?? 'null') as OneOffFact | null;
    if (fact?.name.startsWith(`${RELEASE_TYPE}.`) !== true) return;
    this.#adopted.set(fact.release, fact);
    const output = this.#open(fact.release);
    output.write("(The agent restarted. Earlier output is in the app's log.)\n");
    this.#dynos.follow(dyno, output);
  }

  onRuntime(event: DynoRuntimeEvent): void {
    this.#dynos.onRuntime(event);
  }

  run(order: ReleaseOrder): void {
    this.#parts.tasks.run('release command', () => this.#run(order));
  }

  /** The live output of a release command; null if it is not running on this peer. */
  output(release: ReleaseId): Readable | null {
    return this.#outputs.get(release)?.read() ?? null;
  }

  /** Stops recording results. A command that the agent's shutdown kills must not fail its release. */
  close(): void {
    this.#closing.abort();
  }

  async #run({ app: appId, release: releaseId }: ReleaseOrder): Promise<void> {
    const app = this.#parts.localPeer.view().apps.get(appId);
    const release = app?.releases.get(releaseId);
    const slug = release?.slug?.id;
    if (app === undefined || release === undefined || slug === undefined) return;
    const output = this.#open(releaseId);
    const reason = await this.#whyFailed(app, release, output);
    output.end();
    if (!this.#closing.signal.aborted) await this.#settle(appId, releaseId, { slug, reason, output });
    this.#adopted.delete(releaseId);
    this.#outputs.delete(releaseId);
  }

  /** Runs the command to its end. Returns null if it succeeds. */
  async #whyFailed(app: App, release: Release, output: OutputLog): Promise<string | null> {
    try {
      const { dyno, since } = this.#adopted.get(release.id) ?? (await this.#start(app, release, output));
      const leftMs = Math.max(0, since + RELEASE_MS_MAX - Date.now());
      let isLate = false;
      using _ = setTimeout(() => {
        isLate = true;
        this.#parts.stop(dyno);
      }, leftMs);
      const ending = await this.#dynos.ended(dyno, this.#closing.signal);
      if (isLate) return 'it took longer than an hour';
      return ending.status === 0 ? null : reasonOf(ending);
    } catch (error) {
      const text = error instanceof PlatformError ? error.message : "see the agent's log for details";
      if (!(error instanceof PlatformError) && !this.#closing.signal.aborted)
        this.#parts.log.error({ app: app.id, err: error }, 'failed to run release command');
      return `it could not be started: ${text}`;
    }
  }

  async #start(app: App, release: Release, output: OutputLog): Promise<{ dyno: DynoId; since: number }> {
    const size = sizeOf(app.formation.get(RELEASE_TYPE as ProcessType)?.size ?? DEFAULT_SIZE.name).name;
    const request: OneOffRequest = {
      app: app.id,
      command: RELEASE_TYPE,
      env: {},
      size,
      attach: null,
      type: RELEASE_TYPE,
      ttlMs: RELEASE_MS_MAX,
    };
    for (let attempt = 1; ; attempt += 1) {
      if (attempt === 2) await this.#parts.untilFree({ app, type: RELEASE_TYPE, slug: release.slug });
      try {
        const started = this.#dynos.followNext(output, () => this.#parts.start(app, release, request, size));
        return { dyno: (await started).dyno, since: Date.now() };
      } catch (error) {
        if (attempt >= START_ATTEMPTS || this.#closing.signal.aborted) throw error;
        await sleep(RETRY_MS);
      }
    }
  }

  /** Records the result, retrying while the release is pending. Without a result, the command would be run again. */
  async #settle(
    app: AppId,
    release: ReleaseId,
    ended: { slug: BlobId; reason: string | null; output: OutputLog },
  ): Promise<void> {
    const { localPeer, log } = this.#parts;
    const { slug, reason } = ended;
    const status = reason === null ? 'succeeded' : 'failed';
    const output = await this.#keep(ended.output);
    while (!this.#closing.signal.aborted) {
      const found = localPeer.view().apps.get(app);
      if (found?.destroyed !== false || found.releases.get(release)?.status !== 'pending') return;
      try {
        await localPeer.command(
          { type: 'release.settle', app, release, slug, status, output, reason },
          BY_KITH,
        );
        return;
      } catch (err) {
        log.warn({ app, err }, 'failed to record result of release command');
        await sleep(RETRY_MS);
      }
    }
  }

  async #keep(output: OutputLog): Promise<BlobId | null> {
    const { blobs, peersForReplication, log } = this.#parts;
    try {
      const { id } = await blobs.write(Readable.from([output.bytes()]));
      const within = AbortSignal.timeout(REPLICATE_MS);
      await blobs.replicate(id, peersForReplication(), COPIES_ELSEWHERE, within);
      return id;
    } catch (err) {
      // Do not block the release: the output is also in the app's log.
      log.warn({ err }, 'failed to store release output');
      return null;
    }
  }

  #open(release: ReleaseId): OutputLog {
    const output = this.#outputs.get(release) ?? new OutputLog();
    this.#outputs.set(release, output);
    return output;
  }
}

function reasonOf({ status, signal, outOfMemory, isHostFull }: Ending): string {
  if (isHostFull) return 'its host ran out of memory';
  if (outOfMemory) return "it exceeded its dyno's memory limit";
  return signal === null ? `it exited with status ${status ?? 128}` : `it was killed by ${signal}`;
}
