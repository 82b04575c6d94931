import { addAbortListener } from 'node:events';
import type { Duplex } from 'node:stream';
import type { Logger } from 'pino';
import { PlatformError } from '../../../src/errors.ts';
import type { Freezer } from '../../../src/interfaces/freezer.ts';
import type { MirrorFeed, MirrorPart, RoundResult } from '../../../src/interfaces/mirrors.ts';
import { Changes } from '../../lib/waiting/changes.ts';
import { Semaphore } from '../../lib/waiting/semaphore.ts';
import { FeedLink, type Source } from './feed-link.ts';
import type { FileThread } from './file-thread.ts';
import type { Look, SourcePaths } from './files/source-files.ts';
import type { Heartbeat } from './heartbeat.ts';
import { restAfter } from './pacing.ts';
import { captureRunning, captureStopped, OPENED_FRESH_MS } from './round.ts';
import type { SharedTurn } from './shared-turn.ts';
import { forUsers, Wire } from './wire.ts';
import { Pair } from './verification/pair.ts';
import { Verifier } from './verification/verifier.ts';

export type FeedOptions = {
  readonly volumes: readonly { readonly part: MirrorPart; readonly paths: SourcePaths }[];
  /** The holder's name. */
  readonly host: string;
  readonly ownHost: string;
  readonly log: Logger;
  readonly connect: (signal: AbortSignal) => Promise<Duplex>;
  readonly freezer: Freezer;
  readonly thread: FileThread;
  readonly heartbeat: Heartbeat;
  readonly turns: Semaphore;
  readonly sharedTurn: SharedTurn;
  readonly onClosed: () => void;
};
type RoundOptions = Parameters<MirrorFeed['round']>[0];

const CONNECT_MS = 10_000;
/** A longer look goes on as a whole round, so that it holds up no other feed. */
const LOOK_MS = 1_000;
/** A look's part of a shared turn. */
const GLANCE_MS = 5;
/** A dirty page that becomes writable again takes writes without new times. After this long, Linux has cleaned it. */
const DIRTY_MS = 60_000;
const REFUSALS_PER_WALK = 5;
/** A step of a verifier gives up after this many broken connections or failed rounds. */
const STEP_ATTEMPTS = 5;
/** Longer than any rest between rounds. */
const NEXT_ROUND_MS = 60_000;

/** Its sources outlive a connection, so that a failed round loses neither the list of changes nor the batch. */
export class Feed implements MirrorFeed {
  readonly paths: readonly SourcePaths[];
  readonly #options: FeedOptions;
  readonly #closing = new AbortController();
  #sources: readonly Source[] = [];
  #link: FeedLink | null = null;
  #refusals = 0;
  #hasSucceeded = false;
  readonly #verifiers: ReadonlyMap<string, Verifier>;
  /** Rounds and the steps of verifiers share the connection. */
  readonly #turn = new Semaphore(1);
  readonly #rounds = new Changes();
  #roundCount = 0;
  #failure: unknown = new PlatformError('unavailable', 'The live copy is not current');
  #hasConnected = false;
  /** A file may have been written that the last list of opened files lacks. */
  #mayHaveOpened = true;
  /** When to list the mapped files once more, although no times have changed. Monotonic. */
  #inspectAt = Infinity;

  constructor(options: FeedOptions) {
    this.#options = options;
    this.paths = options.volumes.map(({ paths }) => paths);
    this.#verifiers = new Map(
      options.volumes.map(({ part: { volume, source, copy } }, at) => [
        copy,
        new Verifier({
          between: (work) => this.#between(at, work),
          copies: { writer: source, holder: copy },
          hosts: { writer: options.ownHost, holder: options.host },
          closing: this.#closing.signal,
          log: options.log.child({ volume }),
        }),
      ]),
    );
  }

  verifierOf(copy: string): Verifier | undefined {
    return this.#hasConnected ? this.#verifiers.get(copy) : undefined;
  }

  round(options: RoundOptions): Promise<RoundResult> {
    return this.#turn.run(options.signal, () => this.#run(options));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort(new PlatformError('unavailable', 'The copying was stopped'));
    this.#link?.wire.close(this.#closing.signal.reason);
    await this.#turn.run(new AbortController().signal, () => Promise.resolve());
    for (const { files } of this.#sources) await files.close();
    this.#options.onClosed();
  }

  async #run({
    signal,
    isStopped,
    mayUseReserve,
    onProgress,
    unlessIdle,
  }: RoundOptions): Promise<RoundResult> {
    for (const each of [signal, this.#closing.signal]) each.throwIfAborted();
    using _ = addAbortListener(signal, () => this.#link?.wire.close(signal.reason));
    try {
      if (unlessIdle !== undefined && (await this.#beat()))
        return { sentBytes: 0, pauseMs: 0, restMs: restAfter(0, 0) };
      await unlessIdle?.();
      for (const each of [signal, this.#closing.signal]) each.throwIfAborted();
      const kept = this.#link?.wire.signal.aborted === false ? this.#link : null;
      const link = kept ?? (await this.#connect(AbortSignal.any([signal, this.#closing.signal])));
      link.wire.setPaced(!isStopped);
      await link.keepReserve(mayUseReserve !== true);
      let [sentBytes, heldBytes] = [0, 0];
      for (const { files } of this.#hasSucceeded ? [] : this.#sources)
        heldBytes += await link.inTurn(() => files.call('heldBytes'));
      link.onSent = (bytes) => {
        sentBytes += bytes;
        onProgress?.(sentBytes, heldBytes);
      };
      if (kept === null || unlessIdle !== undefined) await link.run(null);
      const parts = { link, freezer: this.#options.freezer, folders: this.paths.map(({ folder }) => folder) };
      const { workMs, pauseMs } = await (isStopped ? captureStopped(parts) : captureRunning(parts));
      await link.finish();
      [this.#refusals, this.#hasSucceeded] = [0, true];
      if (kept === null) {
        await link.tell('settle');
        for (const [copy, path] of link.lost) this.#verifiers.get(copy)?.noteResent(path);
      }
      // The first round walks the tree, which says nothing about the next.
      return { sentBytes, pauseMs, restMs: restAfter(kept === null ? 0 : workMs, pauseMs) };
    } catch (error) {
      this.#link?.wire.close();
      signal.throwIfAborted();
      const explained = forUsers(error, 'sending');
      this.#failure = explained;
      if (explained.code === 'disk_full') await this.#giveUpBatches();
      throw explained;
    } finally {
      this.#roundCount += 1;
      this.#rounds.announce();
    }
  }

  /** Whether the heartbeat has done this round's work. If not, the sources may be in the middle of a pass. */
  async #beat(): Promise<boolean> {
    const { heartbeat, freezer, sharedTurn } = this.#options;
    const link = this.#link;
    if (link?.name == null || link.wire.signal.aborted || link.hasChanges) return false;
    const folders = this.paths.map(({ folder }) => folder);
    const glance = ({ files }: Source, mapped: ReadonlySet<bigint> | null): Promise<Look> =>
      sharedTurn.run(async () =>
        link.wire.signal.aborted ? 'changed' : files.call('look', mapped, GLANCE_MS),
      );
    const isUnchanged = async (): Promise<boolean> => {
      const first = await Promise.all(this.#sources.map((source) => glance(source, null)));
      const [isUnsure, isDue] = [first.includes('unsure'), performance.now() >= this.#inspectAt];
      const mapped = isUnsure || isDue ? await freezer.mapped(folders) : null;
      if (mapped !== null) this.#inspectAt = isUnsure ? performance.now() + DIRTY_MS : Infinity;
      this.#mayHaveOpened ||= mapped !== null;
      for (const [at, source] of this.#sources.entries()) {
        let found = first[at];
        if (mapped !== null && (found === 'unsure' || found === 'same')) found = await glance(source, mapped);
        if (found === 'working') found = await link.inTurn(() => source.files.call('look', null, LOOK_MS));
        if (found !== 'same') return false;
      }
      return true;
    };
    const isAccepted = await heartbeat.join({
      wire: link.wire,
      name: link.name,
      canRepeat: link.canRepeat,
      isUnchanged,
    });
    if (isAccepted && this.#mayHaveOpened && performance.now() - link.openedAt > OPENED_FRESH_MS) {
      await link.setOpened(await freezer.opened(folders));
      this.#mayHaveOpened = false;
    }
    return isAccepted;
  }

  /** Every failure closes the connection, so an open one means that the last round was complete. */
  async #between<T>(at: number, work: (pair: Pair) => Promise<T>): Promise<T> {
    const { signal } = this.#closing;
    const folders = this.paths.map(({ folder }) => folder);
    for (let attempt = 1; ; attempt += 1) {
      const done = await this.#turn.run(signal, async () => {
        const [link, files] = [this.#link, this.#sources[at]?.files];
        if (link === null || link.wire.signal.aborted || files === undefined) return null;
        try {
          return {
            value: await work(
              new Pair(link, at, files, (limitMs) => this.#options.freezer.freeze(folders, limitMs)),
            ),
          };
        } catch (error) {
          link.wire.close();
          this.#failure = forUsers(error, 'sending');
          return null;
        }
      });
      if (done !== null) return done.value;
      if (attempt === STEP_ATTEMPTS) throw this.#failure;
      const seen = this.#roundCount;
      await this.#rounds.when(() => this.#roundCount > seen, { withinMs: NEXT_ROUND_MS, signal });
    }
  }

  /** A batch that does not fit may hold files that are deleted by now. Making it anew costs a walk of the tree. */
  async #giveUpBatches(): Promise<void> {
    this.#refusals += 1;
    if (this.#refusals % REFUSALS_PER_WALK === 1) for (const { files } of this.#sources) await files.close();
  }

  async #connect(signal: AbortSignal): Promise<FeedLink> {
    const { volumes, host, connect, thread, turns } = this.#options;
    const timeout = AbortSignal.timeout(CONNECT_MS);
    const channel = await connect(AbortSignal.any([signal, timeout])).catch((cause: unknown) => {
      const isAway = timeout.aborted || (cause instanceof PlatformError && cause.code === 'unavailable');
      throw isAway && !signal.aborted
        ? new PlatformError('unavailable', `The host "${host}" does not respond`, { cause })
        : cause;
    });
    this.#sources = volumes.map(({ part, paths }, at) => {
      const source = this.#sources[at];
      return source?.files.isClosed() === false ? source : { part, files: thread.open('source', paths) };
    });
    this.#link = new FeedLink(new Wire(channel, host), this.#sources, turns);
    signal.throwIfAborted();
    await this.#link.greet();
    this.#hasConnected = true;
    return this.#link;
  }
}
