import { availableParallelism } from 'node:os';
import { startsAtOnce } from '../../src/dynos/starts/turns.ts';
import { Semaphore } from '../lib/waiting/semaphore.ts';

/** A download or an unpacking that takes longer stops counting toward its limit. */
const DOWNLOAD_MS = 30_000;
const UNPACK_MS = 10_000;

export type Preparation = {
  /** Null if the slug is here already. */
  readonly download: ((signal: AbortSignal) => Promise<unknown>) | null;
  readonly unpack: () => Promise<void>;
};

/**
 * Limits how many dynos download or unpack their slugs. More would slow down all of them and the agent too. Other peers could
 * then declare this one dead just as it takes over a lost host's dynos.
 * Each stage has its own limit, so that a slug that is here never waits for the network.
 */
export class StartQueue {
  readonly #downloads: Semaphore;
  readonly #unpacks: Semaphore;

  constructor(atOnce: number = startsAtOnce(availableParallelism())) {
    this.#downloads = new Semaphore(atOnce);
    this.#unpacks = new Semaphore(atOnce);
  }

  async prepare({ download, unpack }: Preparation, signal: AbortSignal): Promise<void> {
    if (download !== null) {
      using _ = await takeTurn(this.#downloads, DOWNLOAD_MS, signal);
      await download(signal);
    }
    using _ = await takeTurn(this.#unpacks, UNPACK_MS, signal);
    await unpack();
  }
}

/** Resolves when the turn begins. It ends when it is disposed, or after `turnMs`, so the queue always moves. */
async function takeTurn(turns: Semaphore, turnMs: number, signal: AbortSignal): Promise<Disposable> {
  signal.throwIfAborted();
  const begun = Promise.withResolvers<Disposable>();
  const hold = async (): Promise<void> => {
    const ended = Promise.withResolvers<void>();
    const timer = setTimeout(ended.resolve, turnMs).unref();
    begun.resolve({ [Symbol.dispose]: ended.resolve });
    await ended.promise;
    clearTimeout(timer);
  };
  turns.run(signal, hold).catch(begun.reject);
  return await begun.promise;
}
