import { dequal } from 'dequal';
import type { Logger } from 'pino';
import type { PortReport, RouterHandle } from '../../src/interfaces/router.ts';
import type { RouterPort, Runtime } from '../../src/interfaces/runtime.ts';
import type { Setbacks } from '../../src/interfaces/setbacks.ts';
import type { KeptChore } from '../lib/chores/chore-types.ts';
import type { Chores } from '../lib/chores/chores.ts';

const RETRY_MS = 3_000;

type Wanted = { readonly numbers: readonly number[]; readonly router: readonly RouterPort[] };

type Parts = {
  readonly runtime: Pick<Runtime, 'allowPorts' | 'internalHost'>;
  /** The router's ports for clients. Call `refresh` when they change. */
  readonly routerPorts?: () => readonly RouterPort[];
  readonly chores: Chores;
  readonly setbacks?: Setbacks;
  readonly log: Logger;
};

/** Gives dynos access to the ports that the router listens on, and logs the internal ports that it cannot listen on. */
export class InternalPortKeeper {
  readonly #parts: Parts;
  readonly #allowing: KeptChore;
  /** Failures already logged, by port number. */
  #failed: ReadonlyMap<number, string> = new Map();
  /** Null until the router reports. The previous agent's rules stay until then. */
  #listening: readonly number[] | null = null;
  #allowed: Wanted | null = null;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#allowing = parts.chores.keep({
      name: 'give dynos access to internal ports',
      isDue: () => this.#listening !== null,
      retry: { firstMs: RETRY_MS, maxMs: RETRY_MS },
      run: () => this.#allow(),
    });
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
    this.#allowing.wake();
  }

  async #allow(): Promise<void> {
    const { runtime, routerPorts } = this.#parts;
    const wanted = { numbers: this.#listening ?? [], router: routerPorts?.() ?? [] };
    if (dequal(wanted, this.#allowed)) return;
    this.#allowed = null;
    await runtime.allowPorts(wanted.numbers, wanted.router);
    this.#allowed = wanted;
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
