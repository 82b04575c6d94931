import { dequal } from 'dequal';
import type { AppId, DynoId, PeerId } from '../../../../src/ids.ts';
import type {
  PortReport,
  RouterLog,
  UntrustedProxy,
  WebPortReport,
} from '../../../../src/interfaces/router.ts';
import type { RouterCounts } from '../../../../src/monitoring/metrics/request-counts.ts';
import type { PublishedReport } from '../../../../src/network/routing/published/report-types.ts';
import type { RouterMessage } from '../control/control.ts';

const BACKLOG_LINES_MAX = 5_000;
const COUNTS_WITHIN_MS = 1_500;

/** Dispatches the router's reports to subscribers. */
export class RouterNews {
  readonly #logHandlers: ((log: RouterLog) => void)[] = [];
  /** Log lines received before a handler was registered. */
  readonly #backlog: RouterLog[] = [];
  /** Counts of dropped lines that no handler has received yet. */
  readonly #lost = new Map<AppId, number>();
  #onLost: ((app: AppId, count: number) => void) | null = null;
  readonly #suspectHandlers: ((dyno: DynoId, peer: PeerId) => void)[] = [];
  readonly #activityHandlers: ((apps: readonly AppId[]) => void)[] = [];
  readonly #strayHandlers: ((app: AppId) => void)[] = [];
  readonly #portHandlers: ((report: PortReport) => void)[] = [];
  readonly #countWaiters = new Set<(counts: RouterCounts | null) => void>();
  readonly #publishedHandlers: (() => void)[] = [];
  readonly #webPortHandlers: (() => void)[] = [];
  /** Null until the router reports its internal ports. */
  ports: PortReport | null = null;
  published: PublishedReport | null = null;
  untrustedProxy: UntrustedProxy | null = null;
  webPorts: WebPortReport = { listening: [], failed: [] };

  onLog(handler: (log: RouterLog) => void): void {
    this.#logHandlers.push(handler);
    for (const line of this.#backlog.splice(0)) handler(line);
  }

  onLostLogs(handler: (app: AppId, count: number) => void): void {
    this.#onLost = handler;
    for (const [app, count] of this.#lost) handler(app, count);
    this.#lost.clear();
  }

  onActivity(handler: (apps: readonly AppId[]) => void): void {
    this.#activityHandlers.push(handler);
  }

  onStrayBytes(handler: (app: AppId) => void): void {
    this.#strayHandlers.push(handler);
  }

  onSuspect(handler: (dyno: DynoId, peer: PeerId) => void): void {
    this.#suspectHandlers.push(handler);
  }

  onPorts(handler: (report: PortReport) => void): void {
    this.#portHandlers.push(handler);
    if (this.ports !== null) handler(this.ports);
  }

  onWebPorts(handler: () => void): void {
    this.#webPortHandlers.push(handler);
  }

  onPublished(handler: () => void): void {
    this.#publishedHandlers.push(handler);
  }

  /** Resolves with the next counts that the router sends, or with null if none arrive in time. */
  nextCounts(): Promise<RouterCounts | null> {
    const { promise, resolve } = Promise.withResolvers<RouterCounts | null>();
    const timer = setTimeout(resolve, COUNTS_WITHIN_MS, null);
    this.#countWaiters.add(resolve);
    return promise.finally(() => {
      clearTimeout(timer);
      this.#countWaiters.delete(resolve);
    });
  }

  tell(
    message: Exclude<RouterMessage, { t: 'hello' | 'failed' | 'served' | 'drained' | 'stop-order' }>,
  ): void {
    switch (message.t) {
      case 'logs':
        for (const [app, count] of message.lost ?? []) this.#lose(app, count);
        return this.#tellLines(message.lines);
      case 'suspect':
        for (const handler of this.#suspectHandlers) handler(message.dyno, message.peer);
        return;
      case 'activity':
        for (const handler of this.#activityHandlers) handler(message.apps);
        return;
      case 'stray-bytes':
        for (const handler of this.#strayHandlers) handler(message.app);
        return;
      case 'counts':
        for (const resolve of this.#countWaiters) resolve(message.counts);
        return;
      case 'web-ports':
        return this.#tellWebPorts({ listening: message.listening, failed: message.failed });
      case 'proxy':
        this.untrustedProxy = { address: message.address, atMs: Date.now() };
        return;
      case 'published':
        this.published = message.report;
        for (const handler of this.#publishedHandlers) handler();
        return;
      case 'ports':
        this.ports = { listening: message.listening, failed: message.failed, services: message.services };
        for (const handler of this.#portHandlers) handler(this.ports);
    }
  }

  #tellWebPorts(report: WebPortReport): void {
    if (dequal(report, this.webPorts)) return;
    this.webPorts = report;
    for (const handler of this.#webPortHandlers) handler();
  }

  #lose(app: AppId, count: number): void {
    if (this.#onLost === null) this.#lost.set(app, (this.#lost.get(app) ?? 0) + count);
    else this.#onLost(app, count);
  }

  #tellLines(lines: readonly RouterLog[]): void {
    if (this.#logHandlers.length === 0) {
      this.#backlog.push(...lines);
      for (const { app } of this.#backlog.splice(0, this.#backlog.length - BACKLOG_LINES_MAX))
        this.#lose(app, 1);
    }
    for (const line of lines) for (const handler of this.#logHandlers) handler(line);
  }
}
