/*
 * Pauses the dynos that can write to a volume. Each dyno uses the first of these that works for it:
 *
 * 1. Its cgroup's freezer (cgroup-pause.ts). Root and the installed service can write to a container's cgroup.
 * 2. Docker's pause (container-writer.ts), which is much slower, or SIGSTOP (signal-pause.ts).
 *
 * A separate process learns how to undo each step before the step is taken (thaw-guard.ts). Lease guards are never
 * paused, and a process that they kill during a pause never runs again.
 *
 * Starts, signals and new commands take turns with freezes, so nothing enters a dyno that is paused.
 */
import { resolve } from 'node:path';
import { PlatformError } from '../../../../src/errors.ts';
import type { Freeze, Freezer } from '../../../../src/interfaces/freezer.ts';
import { throwPauseError } from '../../../../src/interfaces/pause-error.ts';
import { within } from '../../../lib/waiting/within.ts';
import type { VolumeWriter } from './pausable.ts';
import { startThawGuard } from './thaw-guard.ts';
import { Turns, type Turn } from './turns.ts';

/** Signals wait behind a freeze that waits, so a start that hangs must not hold it for long. */
const TURN_MS_MAX = 5_000;
/** A process that hangs on a dead disk never pauses. The others must not stay frozen for all of a long limit. */
const PAUSING_MS_MAX = 15_000;

type Mounter = {
  readonly dyno: string;
  readonly folders: readonly string[];
  readonly open: () => Promise<VolumeWriter>;
  writer?: VolumeWriter;
  /** The total of the pauses that have ended. */
  pausedMs: number;
  pausedAt: number | null;
};

export class DynoFreezer implements Freezer {
  readonly #mounters = new Map<string, Mounter>();
  /** Keyed by folders and by dynos. A freeze takes its folders first. */
  readonly #turns = new Turns();

  /** @param folders those that the dyno can write to */
  add(dyno: string, folders: readonly string[], open: () => Promise<VolumeWriter>): void {
    if (folders.length === 0) return;
    this.#mounters.set(dyno, { dyno, folders: keysOf(folders), open, pausedMs: 0, pausedAt: null });
  }

  forget(dyno: string): void {
    this.#mounters.delete(dyno);
  }

  /** Thaws what an earlier agent left frozen, in case its guard died with it. */
  async releaseAll(onError: (error: unknown) => void): Promise<void> {
    const release = async (mounter: Mounter): Promise<void> => (await writerOf(mounter)).pausable.release();
    await Promise.all(this.#mounters.values().map((mounter) => release(mounter).catch(onError)));
  }

  /** Runs `start`, which must `add` its dyno, while none of the folders is frozen. */
  async starting(folders: readonly string[], start: () => Promise<void>): Promise<void> {
    using turn = this.#turns.take(keysOf(folders), 'shared');
    await turn.ready;
    await start();
  }

  async whileThawed<T>(dyno: string, work: () => Promise<T>): Promise<T> {
    using turn = this.#turns.take([dyno], 'shared');
    await turn.ready;
    return await work();
  }

  pausedMs(dyno: string): number {
    const { pausedMs = 0, pausedAt = null } = this.#mounters.get(dyno) ?? {};
    return pausedMs + (pausedAt === null ? 0 : performance.now() - pausedAt);
  }

  async mapped(folders: readonly string[]): Promise<ReadonlySet<bigint>> {
    return await Promise.all(this.#of(folders).map(writerOf)).then(mappedBy).catch(throwPauseError);
  }

  freeze(folders: readonly string[], limitMs: number): Promise<Freeze> {
    return this.#freeze(folders, limitMs).catch(throwPauseError);
  }

  async #freeze(folders: readonly string[], limitMs: number): Promise<Freeze> {
    using turns = new DisposableStack();
    await untilReady(turns.use(this.#turns.take(keysOf(folders), 'alone')));
    const mounters = this.#of(folders);
    const writers = await Promise.all(mounters.map(writerOf));
    // The first reading may start a helper or fail, which must not happen during the pause.
    await mappedBy(writers);
    const dynos = mounters.map(({ dyno }) => dyno);
    await untilReady(turns.use(this.#turns.take(dynos, 'alone')));
    const guard = writers.length === 0 ? null : await startThawGuard(limitMs);

    const held = turns.move();
    const pausedAt = performance.now();
    const order = {
      deadline: pausedAt + Math.min(limitMs, PAUSING_MS_MAX),
      undoWith: (command: string) => guard?.undoWith(command),
    };
    for (const mounter of mounters) mounter.pausedAt = pausedAt;
    const pauses = writers.map(({ pausable }) => pausable.pause(order));
    const resume = async (): Promise<boolean> => {
      clearTimeout(timer);
      await Promise.allSettled(pauses);
      const ends = await Promise.allSettled(writers.map(({ pausable }) => pausable.resume()));
      if (ends.some(({ status }) => status === 'rejected')) guard?.trigger();
      else guard?.dismiss();
      for (const mounter of mounters) {
        mounter.pausedMs += performance.now() - pausedAt;
        mounter.pausedAt = null;
      }
      held.dispose();
      return ends.every((end) => end.status === 'fulfilled' && end.value);
    };
    let thawed: Promise<boolean> | undefined;
    const timer = setTimeout(() => void (thawed ??= resume().then(() => false)), limitMs);
    const thaw = (): Promise<boolean> => (thawed ??= resume());
    try {
      await Promise.all(pauses);
      const mapped = await mappedBy(writers);
      return { mapped, pausedAt, thaw, [Symbol.asyncDispose]: async () => void (await thaw()) };
    } catch (error) {
      await thaw();
      throw error;
    }
  }

  async opened(folders: readonly string[]): Promise<ReadonlySet<bigint>> {
    const lists = this.#of(folders).map(
      async (mounter) => (await (await writerOf(mounter)).opened?.()) ?? [],
    );
    return new Set((await Promise.all(lists)).flat());
  }

  #of(folders: readonly string[]): Mounter[] {
    const keys = keysOf(folders);
    return [...this.#mounters.values()].filter((mounter) =>
      mounter.folders.some((key) => keys.includes(key)),
    );
  }
}

function keysOf(folders: readonly string[]): string[] {
  return folders.map((folder) => resolve(folder));
}

async function writerOf(mounter: Mounter): Promise<VolumeWriter> {
  return (mounter.writer ??= await mounter.open());
}

async function mappedBy(writers: readonly VolumeWriter[]): Promise<ReadonlySet<bigint>> {
  return new Set((await Promise.all(writers.map((writer) => writer.mapped()))).flat());
}

async function untilReady({ ready }: Turn): Promise<void> {
  const busy = (): Error =>
    new PlatformError(
      'timeout',
      "Cannot pause the volume's dynos: one is starting, stopping or already paused",
    );
  await within(ready, TURN_MS_MAX, busy);
}
