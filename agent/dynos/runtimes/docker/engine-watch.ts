import { addAbortListener } from 'node:events';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { backOffMs, type BackOff } from '../../../../src/back-off.ts';
import { jsonOrNull } from '../../../../src/lib/text/json-or-null.ts';
import { agreeOnApi, reasonOf, within } from '../../../lib/docker/engine.ts';
import { LABEL } from './labels.ts';
import type { DockerParts } from './parts.ts';

/** Shorter outages, such as an upgrade or a slow response, are not reported. */
const AWAY_MS = 3_000;
const RETRY: BackOff = { firstMs: 200, maxMs: 2_000 };
const PING_EVERY_MS = 5_000;
const PING_MS_MAX = 10_000;

export type ContainerEvent = {
  readonly container: string;
  readonly what: 'die' | 'oom' | 'destroy';
  readonly labels: Readonly<Record<string, string>>;
};

type Options = Pick<DockerParts, 'engine' | 'peer' | 'closing' | 'log'> & {
  readonly onEvent: (event: ContainerEvent) => void;
  /** Called on every (re)connection, to catch up on missed events. */
  readonly onConnected: () => Promise<void>;
  readonly onAvailable: (on: boolean, reason: string) => void;
};

type EngineEvent = {
  readonly Action?: string;
  readonly Actor?: { readonly ID?: string; readonly Attributes?: Record<string, string> };
};

/** Subscribes to events about this peer's containers, and reports when the Engine stops responding. */
export class EngineWatch {
  readonly #options: Options;
  readonly #first = Promise.withResolvers<void>();
  #awayTimer: NodeJS.Timeout | undefined;
  #isAway = false;
  /** Resolves when the first subscription succeeds. */
  readonly connected: Promise<void> = this.#first.promise;
  readonly closed: Promise<void>;

  constructor(options: Options) {
    this.#options = options;
    options.closing.addEventListener('abort', () => clearTimeout(this.#awayTimer));
    this.closed = this.#run();
  }

  async #run(): Promise<void> {
    const signal = this.#options.closing;
    let failures = 0;
    while (!signal.aborted) {
      let reason = 'its event stream closed';
      try {
        await this.#listen(() => (failures = 0));
      } catch (error) {
        reason = reasonOf(error);
      }
      if (signal.aborted) return;
      this.#lost(reason);
      failures += 1;
      await sleep(backOffMs(RETRY, failures, Math.random()), undefined, { signal }).catch(() => {});
    }
  }

  async #listen(onConnected: () => void): Promise<void> {
    const { engine, peer, closing } = this.#options;
    await agreeOnApi(engine);
    const filters = {
      type: ['container'],
      event: ['die', 'oom', 'destroy'],
      label: [`${LABEL.peer}=${peer}`],
    };
    // The filters are passed as JSON text because the library's types do not cover container events.
    const stream = (await within(
      PING_MS_MAX,
      'a request for events',
      engine.getEvents({ filters: JSON.stringify(filters) }),
    )) as Readable;
    using _ = addAbortListener(closing, () => stream.destroy());
    const closed = Promise.withResolvers<void>();
    stream.once('close', () => closed.resolve());
    stream.on('error', () => {});
    const ping = setInterval(() => void this.#ping(stream), PING_EVERY_MS);
    try {
      const lines = createInterface({ input: stream });
      // The stream's `close` handler deals with failures.
      lines.on('error', () => {});
      lines.on('line', (line) => this.#receive(line));
      await this.#options.onConnected();
      onConnected();
      this.#found();
      await closed.promise;
    } finally {
      clearInterval(ping);
      stream.destroy();
    }
  }

  /** Detects a hung Engine, which keeps its connections open. */
  async #ping(stream: Readable): Promise<void> {
    try {
      await within(PING_MS_MAX, 'a ping', this.#options.engine.ping());
    } catch {
      stream.destroy();
    }
  }

  #receive(line: string): void {
    const { Action, Actor } = parseEvent(line);
    const what = Action === 'die' || Action === 'oom' || Action === 'destroy' ? Action : null;
    if (what === null || Actor?.ID === undefined) return;
    this.#options.onEvent({ container: Actor.ID, what, labels: Actor.Attributes ?? {} });
  }

  #lost(reason: string): void {
    if (this.#isAway || this.#awayTimer !== undefined) return;
    this.#awayTimer = setTimeout(() => {
      this.#awayTimer = undefined;
      this.#isAway = true;
      this.#options.log.warn({ reason }, 'Docker Engine unavailable');
      this.#options.onAvailable(false, `the Docker Engine is not responding: ${reason}`);
    }, AWAY_MS);
  }

  #found(): void {
    this.#first.resolve();
    clearTimeout(this.#awayTimer);
    this.#awayTimer = undefined;
    if (!this.#isAway) return;
    this.#isAway = false;
    this.#options.log.info('Docker Engine available again');
    this.#options.onAvailable(true, 'the Docker Engine is responding again');
  }
}

/** Ignores the partial line that a killed Engine leaves just before the stream ends. */
function parseEvent(line: string): EngineEvent {
  return jsonOrNull(line) ?? {};
}
