import { fork, type ChildProcess } from 'node:child_process';
import type { Server } from 'node:net';
import type { DynoId } from '../../../../src/ids.ts';
import type { RouterCounts } from '../../../../src/monitoring/metrics/request-counts.ts';
import type { LoadSpread } from '../../../../src/network/routing/load-spread.ts';
import type { AgentMessage, RouterMessage } from '../control/control.ts';
import { DeltaEncoder } from '../control/deltas.ts';
import type { RequestCounters } from '../logs/request-counters.ts';
import type { AppListenerName } from '../clients/app-listeners.ts';
import type { RouterSettings } from '../settings.ts';
import { WORKER_FLAG, type FromWorker, type ToWorker } from './primary-link.ts';

const FULL_LOAD = 1;

export type WorkerOwner = {
  readonly state: () => Iterable<AgentMessage>;
  readonly listeners: () => readonly (readonly [AppListenerName, Server])[];
  readonly requests: RequestCounters;
  readonly spread: LoadSpread;
  readonly settings: Pick<RouterSettings, 'compareLoadsMs'>;
  readonly onMessage: (message: RouterMessage) => void;
  readonly onLogs: (batch: Buffer) => void;
};

/** The primary's end of one worker process. Every wait ends when the worker exits. */
export class Worker {
  readonly #owner: WorkerOwner;
  readonly #child: ChildProcess;
  readonly #started = Promise.withResolvers<void>();
  /** The worker answers in order. */
  readonly #syncs: (() => void)[] = [];
  readonly #drains = new Map<number, () => void>();
  #drainCount = 0;
  readonly #deltas = new DeltaEncoder();
  #counts: RouterCounts = { run: '', apps: {} };
  /** Until then, the worker serves nothing and needs no messages. */
  #hasState = false;
  /** Set while the primary waits for the worker's load. */
  #load: PromiseWithResolvers<number> | null = null;
  /** The mean is sent once per measurement, so that messages to a hung worker do not pile up. */
  #isOwedMean = false;
  #lastLoad = 0;

  constructor(owner: WorkerOwner, onEnd: (cause: string) => void) {
    this.#owner = owner;
    const [, entry = '', dir = '', options = ''] = process.argv;
    this.#child = fork(entry, [dir, options, WORKER_FLAG], { serialization: 'advanced' });
    this.#child.on('message', (message: FromWorker) => this.#onMessage(message));
    this.#child.on('error', (error) => console.error(`A router worker failed: ${error.message}`));
    this.#child.once('close', (status, signal) => {
      for (const done of [this.#started.resolve, ...this.#syncs, ...this.#drains.values()]) done();
      onEnd(signal ?? `status ${status}`);
    });
  }

  get started(): Promise<void> {
    return this.#started.promise;
  }

  /** Waits for the answer to a route table or a count. The agent kills a worker that hangs (hang-watch.ts). */
  async deliver(message: AgentMessage): Promise<void> {
    if (!this.#hasState) return;
    this.#send(this.#deltas.encode(message));
    if (message.t !== 'table' && message.t !== 'count') return;
    await new Promise<void>((resolve) => this.#syncs.push(resolve));
  }

  /** A late answer counts in the next round. A worker that still has not answered cannot take more clients. */
  async measureLoad(): Promise<number> {
    if (!this.#hasState || this.#load !== null) return FULL_LOAD;
    this.#isOwedMean = true;
    const { promise, resolve } = (this.#load = Promise.withResolvers());
    using _ = setTimeout(resolve, this.#owner.settings.compareLoadsMs, this.#lastLoad);
    this.#send({ t: 'measure-load' });
    return await promise;
  }

  tellMeanLoad(mean: number): void {
    if (this.#isOwedMean) this.#send({ t: 'mean-load', mean });
    this.#isOwedMean = false;
  }

  async drain(dyno: DynoId, isUrgent: boolean): Promise<void> {
    if (!this.#hasState) return;
    const n = (this.#drainCount += 1);
    this.#send({ t: 'drain', n, dyno, isUrgent });
    await new Promise<void>((resolve) => this.#drains.set(n, resolve));
    this.#drains.delete(n);
  }

  share(name: AppListenerName, server: Server): void {
    if (this.#hasState) this.#send({ t: 'listener', name }, server);
  }

  end(message: AgentMessage): void {
    if (this.#hasState) this.#send(message);
    else this.#child.kill('SIGKILL');
  }

  #send(message: ToWorker, server?: Server): void {
    // Sending fails only if the worker has just exited.
    this.#child.send(message, server, () => undefined);
  }

  #onMessage(message: FromWorker): void {
    if (message.t === 'waiting') this.#sendState();
    else if (message.t === 'load') this.#onLoad(message.load);
    else if (message.t === 'served') this.#syncs.shift()?.();
    else if (message.t === 'drained') this.#drains.get(message.n)?.();
    else if (message.t === 'packed-logs') this.#owner.onLogs(message.batch);
    else if (message.t === 'counts') {
      this.#owner.requests.addBetween(this.#counts, message.counts);
      this.#counts = message.counts;
      this.#syncs.shift()?.();
    } else this.#owner.onMessage(message);
  }

  #onLoad(load: number): void {
    this.#lastLoad = load;
    this.#load?.resolve(load);
    this.#load = null;
  }

  #sendState(): void {
    const { state, listeners } = this.#owner;
    this.#hasState = true;
    this.#send({ t: 'pack-logs' });
    for (const message of state()) void this.deliver(message);
    for (const [name, server] of listeners()) this.share(name, server);
    void this.deliver({ t: 'count' }).then(this.#started.resolve);
  }
}
