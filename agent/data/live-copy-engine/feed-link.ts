import { randomBytes } from 'node:crypto';
import type { MirrorPart } from '../../../src/interfaces/mirrors.ts';
import type { Semaphore } from '../../lib/waiting/semaphore.ts';
import type { Remote } from './file-thread.ts';
import type { Job, Progress, SourceFiles } from './files/source-files.ts';
import type { Wire } from './wire.ts';

export type Source = { readonly part: MirrorPart; readonly files: Remote<SourceFiles> };
export type Outcome = { readonly isSettled: boolean; readonly workMs: number };

type Lane = Source & { readonly at: number; sentBytes: number; progress: Progress | null };

/** Other feeds get their turn after this long. */
const SLICE_MS = 50;
/** Less than this waits for the end of the round, so that a freeze can directly follow a pass. */
const SEND_BYTES = 2 * 1024 ** 2;

/** The writer's end of one connection. It turns the work of its sources into stored batches. */
export class FeedLink {
  readonly wire: Wire;
  /** Whether the holder's last instant may differ from the indexes. */
  hasChanges = true;
  /** When `setOpened` last ran. Monotonic. */
  openedAt = -Infinity;
  canRepeat = false;
  /** The holder's name for this connection. Null until the greeting. */
  name: string | null = null;
  /** By the mirror's name: a file that the holder has lost, and that the first round sends again. */
  readonly lost = new Map<string, string>();
  onSent: (bytes: number) => void = () => undefined;
  readonly #lanes: readonly Lane[];
  readonly #turns: Semaphore;
  #keepsReserve = true;

  /** @param turns of all feeds in the thread. A freeze keeps its turn, so that it never waits for another feed */
  constructor(wire: Wire, sources: readonly Source[], turns: Semaphore) {
    this.wire = wire;
    this.#lanes = sources.map((source, at) => ({ ...source, at, sentBytes: 0, progress: null }));
    this.#turns = turns;
  }

  inTurn<T>(work: () => Promise<T>): Promise<T> {
    this.wire.signal.throwIfAborted();
    return this.#turns.run(this.wire.signal, work);
  }

  /** Agrees on a state to build on. A holder that does not know a token sends its own index. */
  async greet(): Promise<void> {
    const parts: (MirrorPart & { token: string })[] = [];
    for (const { part, files } of this.#lanes)
      parts.push({ ...part, token: await this.inTurn(() => files.call('token')) });
    await this.wire.send({ tag: 'hello', parts, keepsReserve: this.#keepsReserve });
    for (;;) {
      const { message, pieces } = await this.wire.receive();
      if (message.tag === 'ok') {
        this.canRepeat = message.canRepeat === true;
        this.name = message.feed ?? null;
        return;
      }
      if (message.tag === 'indexed' && message.lost)
        this.lost.set(parts[message.part]?.copy ?? '', message.lost);
      const files = 'part' in message ? this.#lanes[message.part]?.files : undefined;
      await this.inTurn(() => {
        if (files && message.tag === 'reset') return files.call('reset', message.key);
        if (files && message.tag === 'index') return files.call('learn', Buffer.concat(pieces));
        if (files && message.tag === 'indexed') return files.call('learned', message.token);
        throw new Error(`Unexpected message "${message.tag}"`);
      });
    }
  }

  async keepReserve(keepsReserve: boolean): Promise<void> {
    if (keepsReserve !== this.#keepsReserve) await this.wire.ask({ tag: 'mark', keepsReserve });
    this.#keepsReserve = keepsReserve;
  }

  async tell(method: 'patrol' | 'suspectAll' | 'settle'): Promise<void> {
    for (const { files } of this.#lanes) await this.inTurn(() => files.call(method));
  }

  async setOpened(inodes: ReadonlySet<bigint>): Promise<void> {
    for (const { files } of this.#lanes) await this.inTurn(() => files.call('setOpened', inodes));
    this.openedAt = performance.now();
  }

  /** Runs a job in each source and sends its changes. Null finishes the jobs that were interrupted. */
  async run(job: Job | null): Promise<Outcome> {
    let workMs = 0;
    for (const lane of this.#lanes) {
      for (let next = job; ; next = null) {
        const progress = await this.inTurn(() => this.#work(lane, next, SLICE_MS, false));
        workMs += progress.workMs;
        if (progress.isFull) {
          await this.#store(lane);
          await this.wire.ask({ tag: 'confirm', isInstant: false });
        } else if (progress.bytes - lane.sentBytes >= SEND_BYTES) await this.#send(lane);
        lane.progress = progress.isFull ? { ...progress, bytes: 0 } : progress;
        if (progress.state !== 'working') break;
      }
    }
    return { workMs, isSettled: this.#lanes.every(({ progress }) => progress?.state === 'settled') };
  }

  /** Like `run`, but without the network. The caller has the turn. */
  async runFrozen(job: Job, budgetMs: number): Promise<Progress['state']> {
    const until = performance.now() + budgetMs;
    for (const lane of this.#lanes) {
      let state: Progress['state'] = 'working';
      for (let next: Job | null = job; state === 'working' && performance.now() < until; next = null) {
        this.wire.signal.throwIfAborted();
        ({ state } = await this.#work(lane, next, Math.min(until - performance.now(), 1000), true));
      }
      if (state !== 'settled') return state;
    }
    return 'settled';
  }

  /** Declares that the indexes describe one instant, which is not older than the last mark. */
  async finish(): Promise<void> {
    if (this.hasChanges) await this.run({ tag: 'forget' });
    for (const lane of this.#lanes) await this.#store(lane);
    await this.wire.ask({ tag: 'confirm', isInstant: true });
    this.hasChanges = false;
  }

  async #work(lane: Lane, job: Job | null, limitMs: number, isFrozen: boolean): Promise<Progress> {
    lane.progress = await lane.files.call('work', job, limitMs, isFrozen);
    if (lane.progress.bytes > 0) this.hasChanges = true;
    return lane.progress;
  }

  async #send(lane: Lane): Promise<void> {
    while (lane.sentBytes < (lane.progress?.bytes ?? 0)) {
      const data = await lane.files.call('read', lane.sentBytes);
      await this.wire.send({ tag: 'data', part: lane.at }, data);
      lane.sentBytes += data.length;
      this.onSent(data.length);
    }
  }

  async #store(lane: Lane): Promise<void> {
    await this.#send(lane);
    const token = lane.sentBytes > 0 ? randomBytes(12).toString('hex') : null;
    if (token !== null)
      await this.wire.ask({ tag: 'store', part: lane.at, token, newNodes: lane.progress?.newNodes ?? 0 });
    await this.inTurn(() => lane.files.call('commit', token));
    lane.sentBytes = 0;
  }
}
