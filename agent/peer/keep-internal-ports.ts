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
  readonly router: Pick<RouterHandle, 'onPorts'>;
  /** The router's ports for clients. Wake the chore when they change. */
  readonly routerPorts?: () => readonly RouterPort[];
  readonly chores: Chores;
  readonly setbacks?: Setbacks;
  readonly log: Logger;
};

/** Gives dynos access to the ports that the router listens on, and logs the internal ports that it cannot listen on. */
export function keepInternalPorts(parts: Parts): KeptChore {
  const { runtime, router, routerPorts, chores } = parts;
  /** Null until the router reports. The previous agent's rules stay until then. */
  let latest: PortReport | null = null;
  let allowed: Wanted | null = null;
  const chore = chores.keep({
    name: 'give dynos access to internal ports',
    isDue: () => latest !== null,
    retry: { firstMs: RETRY_MS, maxMs: RETRY_MS },
    async run() {
      const wanted = { numbers: latest?.listening ?? [], router: routerPorts?.() ?? [] };
      if (dequal(wanted, allowed)) return;
      allowed = null;
      await runtime.allowPorts(wanted.numbers, wanted.router);
      allowed = wanted;
    },
  });
  router.onPorts((report) => {
    reportChanges(parts, latest, report);
    latest = report;
    chore.wake();
  });
  return chore;
}

function reportChanges({ runtime, setbacks, log }: Parts, before: PortReport | null, now: PortReport): void {
  const known = new Map(before?.failed.map(({ number, reason }) => [number, reason]));
  const failed = new Map(now.failed.map(({ number, reason }) => [number, reason]));
  const { internalHost: host } = runtime;
  for (const number of now.listening)
    if (known.has(number)) log.info({ host, number }, 'listening on internal port');
  for (const number of known.keys())
    if (!failed.has(number)) setbacks?.succeeded({ kind: 'port', key: String(number) });
  for (const [number, reason] of failed) {
    if (known.get(number) === reason) continue;
    log.warn({ host, number, reason }, 'cannot listen on internal port');
    setbacks?.failed({ kind: 'port', key: String(number) }, reason, true);
  }
}
