import { extname, join } from 'node:path';
import type { Duplex } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { backOffMs, type BackOff } from '../../../../src/back-off.ts';
import { ensureSideProcess } from '../../../lib/processes/side-process.ts';
import type { Tasks } from '../../../lib/waiting/tasks.ts';
import { every } from '../../../lib/waiting/timers.ts';
import { within } from '../../../lib/waiting/within.ts';
import type { DynoRecord, Request } from '../keeper/protocol.ts';
import { attachToKeeper, KeeperClient, type KeeperEvent } from './keeper-client.ts';

// Same extension as this file: .ts in a checkout, .js in the package.
const KEEPER_MAIN = join(import.meta.dirname, '..', 'keeper', `main${extname(import.meta.filename)}`);
const RETRY: BackOff = { firstMs: 250, maxMs: 5_000 };
const CONNECTED_MS_MAX = 30_000;
const PING_EVERY_MS = 1_000;
/** The keeper counts as frozen after this many intervals of silence. A count does not run out while the agent stalls. */
const SILENCES_MAX = 5;
const FROZEN = 'its keeper process does not respond';

type Options = {
  readonly dir: string;
  /** Common prefix of the markers of this keeper's dynos without a namespace. */ readonly marker: string;
  readonly onEvent: (event: KeeperEvent) => void;
  /** Called after reconnecting to the old keeper or a new one, with that keeper's dynos. */
  readonly onRegained: (client: KeeperClient, kept: readonly DynoRecord[]) => void;
  /** Called when the keeper stops responding, and when it responds again. */
  readonly onAvailable: (on: boolean, reason: string) => void;
  readonly tasks: Tasks;
  readonly log: Logger;
};

/** Maintains the connection to this peer's keeper. Starts the keeper if needed and restarts it if it dies. */
export class KeeperLink implements AsyncDisposable {
  readonly #options: Options;
  readonly #socketPath: string;
  readonly #closing = new AbortController();
  #client: Promise<KeeperClient>;
  #isRegaining = false;
  #silences = 0;
  #isPinging = false;

  constructor(options: Options) {
    this.#options = options;
    this.#socketPath = join(options.dir, 'keeper', 'keeper.sock');
    this.#client = this.#connect();
    every(PING_EVERY_MS, this.#closing.signal, () => this.#watch());
  }

  /** Rejects with the keeper's reason as the error message, or after 30 s without a keeper. */
  async request(request: Request): Promise<unknown> {
    const unreachable = (): Error => new Error("cannot reach this host's keeper process");
    const client = await within(this.#client, CONNECTED_MS_MAX, unreachable);
    return await client.request(request);
  }

  async list(): Promise<readonly DynoRecord[]> {
    return (await this.request({ tag: 'list' })) as readonly DynoRecord[];
  }

  attach(dyno: string, splitsOutput: boolean): Promise<Duplex> {
    return attachToKeeper(this.#socketPath, dyno, splitsOutput);
  }

  /** Stops the keeper and all its dynos. */
  async shutdown(): Promise<void> {
    this.#closing.abort();
    await this.request({ tag: 'shutdown' });
  }

  /** Disconnects. The keeper and its dynos keep running. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    await this.#client.then(
      (client) => client.close(),
      () => {},
    );
  }

  async #connect(): Promise<KeeperClient> {
    const { dir, marker, onEvent, log } = this.#options;
    const args = [this.#socketPath, marker];
    const { socket, spawned } = await ensureSideProcess(
      KEEPER_MAIN,
      args,
      this.#socketPath,
      join(dir, 'keeper.log'),
    );
    log.debug({ spawned }, 'connected to the keeper');
    const client = new KeeperClient(socket, onEvent, (isSuperseded) => this.#onLost(isSuperseded));
    // Any byte counts, because a response may wait behind a flood of output.
    socket.on('data', () => this.#onHeard());
    return client;
  }

  #watch(): void {
    this.#silences += 1;
    if (this.#silences === SILENCES_MAX + 1) {
      this.#options.log.error('the keeper does not respond');
      this.#options.onAvailable(false, FROZEN);
    }
    if (!this.#isPinging) void this.#ping();
  }

  async #ping(): Promise<void> {
    this.#isPinging = true;
    try {
      await (await this.#client).request({ tag: 'ping' });
    } catch {
      // Only silence matters. An older keeper rejects this request, which shows that it runs.
    }
    this.#isPinging = false;
  }

  #onHeard(): void {
    const wasFrozen = this.#silences > SILENCES_MAX;
    this.#silences = 0;
    if (wasFrozen) this.#options.onAvailable(true, '');
  }

  #onLost(isSuperseded: boolean): void {
    const { log, tasks } = this.#options;
    if (this.#closing.signal.aborted || this.#isRegaining) return;
    if (isSuperseded) {
      log.error('another agent took over the keeper for this data directory');
      this.#closing.abort();
      return;
    }
    log.error('lost the connection to the keeper');
    this.#isRegaining = true;
    this.#client = this.#regain();
    // It gives up only when the agent closes.
    tasks.run('reconnect to the keeper', () => this.#client.catch(() => {}));
  }

  async #regain(): Promise<KeeperClient> {
    for (let failures = 1; ; failures += 1) {
      this.#closing.signal.throwIfAborted();
      try {
        const client = await this.#connect();
        const kept = (await client.request({ tag: 'list' })) as DynoRecord[];
        this.#isRegaining = false;
        this.#options.onRegained(client, kept);
        return client;
      } catch (err) {
        const retryMs = backOffMs(RETRY, failures, Math.random());
        this.#options.log.error({ err, retryMs }, 'keeper could not be started');
        await sleep(retryMs, undefined, { signal: this.#closing.signal });
      }
    }
  }
}
