import { dequal } from 'dequal';
import type { Logger } from 'pino';
import type { PortReport, RouterHandle } from '../../src/interfaces/router.ts';
import type { RouterPort, Runtime } from '../../src/interfaces/runtime.ts';
import { pause } from '../lib/waiting/pause.ts';
import type { Tasks } from '../lib/waiting/tasks.ts';
import type { Setbacks } from '../../src/interfaces/setbacks.ts';

const RETRY_MS = 3_000;
const ALLOWING = { kind: 'task', key: 'give dynos access to internal ports' } as const;

type Wanted = { readonly numbers: readonly number[]; readonly router: readonly RouterPort[] };

type Parts = {
  readonly runtime: Pick<Runtime, 'allowPorts' | 'internalHost'>;
  /** The router's ports for clients. Call `refresh` when they change. */
  readonly routerPorts?: () => readonly RouterPort[];
  readonly tasks: Tasks;
  readonly setbacks?: Setbacks;
  readonly log: Logger;
  readonly signal: AbortSignal;
  readonly retryMs?: number;
};

/** Gives dynos access to the ports that the router listens on, and logs the internal ports that it cannot listen on. */
export class InternalPortKeeper {
  readonly #parts: Parts;
  /** Failures already logged, by port number. */
  #failed: ReadonlyMap<number, string> = new Map();
  /** Null until the router reports. The previous agent's rules stay until then. */
  #listening: readonly number[] | null = null;
  #allowed: Wanted | null = null;
  #isAtIt = false;
  #isRefused = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  follow(router: Pick<RouterHandle, 'onPorts'>): void {
    router.onPorts((report) => this.#onReport(report));
  }

  #onReport({ listening, failed }: PortReport): void {
    this.#tell(listening, failed);
    this.#listening = listening;
    this.refresh();
  }

  refresh(): void {
    if (this.#isAtIt || this.#listening === null) return;
    this.#isAtIt = true;
    this.#parts.tasks.run('allow internal ports', () => this.#allow());
  }

  /** Loops until the latest report is applied. A newer report can arrive at any time, and the Engine may be down. */
  async #allow(): Promise<void> {
    const { signal, routerPorts, retryMs = RETRY_MS } = this.#parts;
    while (!signal.aborted) {
      const wanted = { numbers: this.#listening ?? [], router: routerPorts?.() ?? [] };
      if (dequal(wanted, this.#allowed)) break;
      this.#allowed = (await this.#tryToAllow(wanted)) ? wanted : null;
      if (this.#allowed === null) await pause(retryMs * (0.5 + Math.random()), signal);
    }
    this.#isAtIt = false;
  }

  async #tryToAllow({ numbers, router }: Wanted): Promise<boolean> {
    const { runtime, log } = this.#parts;
    try {
      await runtime.allowPorts(numbers, router);
      this.#isRefused = false;
      this.#parts.setbacks?.succeeded(ALLOWING);
      return true;
    } catch (err) {
      if (!this.#isRefused) log.warn({ numbers, err }, 'failed to give dynos access to internal ports');
      this.#isRefused = true;
      this.#parts.setbacks?.failed(ALLOWING, err);
      return false;
    }
  }

  #tell(listening: PortReport['listening'], failed: PortReport['failed']): void {
    const { runtime, log } = this.#parts;
    const known = this.#failed;
    this.#failed = new Map(failed.map(({ number, reason }) => [number, reason]));
    const { internalHost: host } = runtime;
    for (const number of listening)
      if (known.has(number)) log.info({ host, number }, 'listening on internal port');
    for (const number of known.keys())
      if (!this.#failed.has(number)) this.#parts.setbacks?.succeeded({ kind: 'port', key: String(number) });
    for (const [number, reason] of this.#failed) {
      if (known.get(number) === reason) continue;
      log.warn({ host, number, reason }, 'cannot listen on internal port');
      this.#parts.setbacks?.failed({ kind: 'port', key: String(number) }, reason, true);
    }
  }
}
