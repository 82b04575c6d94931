import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { backOffMs, type BackOff } from '../../../../src/back-off.ts';
import type { DynoId } from '../../../../src/ids.ts';
import type { RouterCounts } from '../../../../src/monitoring/metrics/request-counts.ts';
import type { CertTable } from '../../../../src/network/routing/choose-certificate.ts';
import type { RouteTable } from '../../../../src/network/routing/table.ts';
import type { RouterHandle } from '../../../../src/interfaces/router.ts';
import { pause } from '../../../lib/waiting/pause.ts';
import type { ListenOptions, RouterMessage } from '../control/control.ts';
import type { OpenRouterOptions } from './open-options.ts';
import { connectRouter, leaveRouter, stopRouter } from './router-lifecycle.ts';
import { RouterOutbox } from './router-outbox.ts';
import { RouterNews } from './router-news.ts';
import { openLogServer } from './log-server.ts';
import type { PageTable } from '../../../../src/network/routing/custom-pages.ts';
import { HeldOrders } from './held-orders.ts';
import { HUNG_MS, LOOK_MS } from '../../../../src/network/routing/hang.ts';
import { every } from '../../../lib/waiting/timers.ts';
import { HangWatch } from './hang-watch.ts';
import { routerPids, vitalsOf } from './router-pids.ts';

const RECONNECT: BackOff = { firstMs: 50, maxMs: 2_000 };
/** On a busy host, a router in an endless loop needs this long to use `HUNG_MS` of CPU time. */
const EARLIER_WAIT_MS_MAX = 6 * HUNG_MS;

/**
 * The agent's end of the control socket. Adopts or starts the router process, and does so again whenever the connection
 * is lost.
 */
export class RouterClient extends RouterNews implements RouterHandle {
  httpPort: number;
  httpsPort: number | null;
  proxyPort: number;
  hasFailedReplacement = false;
  readonly stopOrders: HeldOrders;
  readonly #options: OpenRouterOptions;
  readonly #log: Logger;
  readonly #closed = new AbortController();
  /** Null while disconnected. */
  #socket: Socket | null = null;
  #pid: number | null = null;
  readonly #outbox: RouterOutbox;
  readonly #hangs: HangWatch;
  #logServer: Promise<AsyncDisposable> | null = null;
  #reconnected: Promise<void> = Promise.resolve();

  constructor(options: OpenRouterOptions) {
    super();
    this.#options = options;
    this.#log = options.log;
    this.#hangs = new HangWatch(options.dir, options.log);
    this.#outbox = new RouterOutbox(options.log);
    this.#outbox.set({ t: 'proxies', ranges: options.trustProxy });
    this.stopOrders = new HeldOrders(options.dir, (id) => this.#outbox.send({ t: 'end-order', id }));
    this.httpPort = options.port;
    this.httpsPort = options.httpsPort;
    this.proxyPort = options.proxyPort;
  }

  /** Connects, adopting or starting the process. Throws `conflict` when a port is taken. */
  async start(): Promise<void> {
    const { dir, movablePorts = [] } = this.#options;
    const earlier = routerPids(dir);
    const deadline = performance.now() + EARLIER_WAIT_MS_MAX;
    this.#hangs.look();
    every(LOOK_MS, this.#closed.signal, () => this.#hangs.look());
    for (let failures = 1; ; failures += 1) {
      // A hung process keeps the control socket or the ports until it is killed.
      const mayWait = performance.now() < deadline && earlier.some((each) => vitalsOf(each) !== null);
      try {
        return await this.#open(true, mayWait ? [] : movablePorts);
      } catch (err) {
        if (!mayWait || this.#socket !== null) {
          this.#close();
          throw err;
        }
        if (failures === 1) this.#log.warn({ err }, 'an earlier router process is in the way; trying again');
      }
      await sleep(backOffMs(RECONNECT, failures, Math.random()));
    }
  }

  async #open(mayReplace: boolean, movablePorts: readonly number[]): Promise<void> {
    const { dir, host, proxyHost, settings, processes = 1 } = this.#options;
    const listen: ListenOptions = {
      host,
      port: this.httpPort,
      httpsPort: this.httpsPort,
      proxyHost,
      proxyPort: this.proxyPort,
      movablePorts,
      processes,
      ...(settings === undefined ? {} : { settings }),
    };
    const { socket, hello, spawned, isOther } = await connectRouter(
      dir,
      listen,
      mayReplace,
      (connection) => ({
        log: this.#log,
        onMessage: (message) => this.#onMessage(message),
        onLost: () => this.#onLost(connection),
      }),
      this.#options.program,
    );
    this.hasFailedReplacement = isOther;
    if (isOther)
      this.#log.warn(
        { pid: hello.pid },
        'router of another version keeps running until the agent is stopped with SIGTERM',
      );
    this.httpPort = hello.httpPort;
    this.httpsPort = hello.httpsPort;
    this.proxyPort = hello.proxyPort;
    this.#pid = hello.pid;
    this.#hangs.follow(hello);
    this.#log.info({ pid: hello.pid, spawned, port: hello.httpPort }, 'router ready');
    if (this.#closed.signal.aborted) {
      socket.destroy();
      return;
    }
    this.#socket = socket;
    this.#outbox.connect(socket);
    if (processes === 1) return;
    this.#logServer ??= openLogServer(dir, this.#log, (batch) => this.#onMessage({ t: 'logs', ...batch }));
    await this.#logServer;
  }

  setTable(table: RouteTable): Promise<void> {
    return this.#outbox.setTable(table);
  }

  setCerts(table: CertTable): void {
    this.#outbox.set({ t: 'certs', table });
  }

  setPages(table: PageTable): void {
    this.#outbox.set({ t: 'pages', table });
  }

  counts(): Promise<RouterCounts | null> {
    if (this.#socket === null) return Promise.resolve(null);
    this.#outbox.send({ t: 'count' });
    return this.nextCounts();
  }

  drained(dyno: DynoId, signal: AbortSignal, isUrgent: boolean = false): Promise<void> {
    return this.#outbox.drained(dyno, signal, isUrgent);
  }

  async shutdown(graceMs: number): Promise<void> {
    const socket = this.#socket;
    const pid = this.#pid;
    this.#close();
    if (socket === null || pid === null) return;
    await stopRouter(socket, pid, graceMs, this.#log);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#close();
    this.#outbox.disconnect();
    const socket = this.#socket;
    this.#socket = null;
    const logServer = this.#logServer?.then((server) => server[Symbol.asyncDispose]());
    await Promise.all([socket === null ? null : leaveRouter(socket), logServer]);
    await this.#reconnected;
  }

  #onMessage(message: Exclude<RouterMessage, { t: 'hello' | 'failed' }>): void {
    switch (message.t) {
      case 'served':
        return this.#outbox.onServed(message.n);
      case 'drained':
        return this.#outbox.onDrained(message.n);
      case 'stop-order':
        return this.stopOrders.hear(message.order);
      case 'logs':
        if (message.dropped > 0) this.#log.warn({ dropped: message.dropped }, 'router log lines dropped');
        return this.tell(message);
      default:
        return this.tell(message);
    }
  }

  #onLost(socket: Socket): void {
    if (this.#socket !== socket || this.#closed.signal.aborted) return;
    this.#socket = null;
    this.#outbox.disconnect();
    this.#log.warn({ pid: this.#pid }, 'lost connection to the router');
    // No success follows, because a router that starts and dies again must count too.
    this.#options.setbacks?.failed(
      { kind: 'router', key: 'exits' },
      'it has ended more than once in half an hour',
    );
    this.#reconnected = this.#reconnect();
  }

  /** Never rejects. */
  async #reconnect(): Promise<void> {
    const { signal } = this.#closed;
    for (let failures = 1; !signal.aborted; failures += 1) {
      try {
        await this.#open(false, []);
        this.#options.setbacks?.succeeded({ kind: 'router', key: '' });
        return;
      } catch (err) {
        this.#log.error({ err }, 'could not restart the router');
        this.#options.setbacks?.failed({ kind: 'router', key: '' }, err);
      }
      await pause(backOffMs(RECONNECT, failures, Math.random()), signal);
    }
  }

  #close(): void {
    this.#closed.abort();
    this.#outbox.close();
  }
}
