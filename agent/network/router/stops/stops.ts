import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { PeerId } from '../../../../src/ids.ts';
import {
  isInScope,
  writeStopAnswer,
  type Resident,
  type StopOrder,
  type StopScope,
} from '../../../../src/network/routing/stop-request.ts';
import type { RouteTable } from '../../../../src/network/routing/table.ts';
import type { Inbound } from '../clients/inbound.ts';
import type { Responder } from '../clients/responder.ts';
import { killDynos } from './kill-dynos.ts';
import { storeOrder } from './order-files.ts';

/** A bad disk may be why the agent is away. The order then binds only the agents that meet this router. */
const STORE_MS = 3_000;
const ANSWERED_MS = 100;
const ORDERS_MAX = 1_000;

type Parts = {
  readonly dir: string;
  readonly table: () => RouteTable | null;
  readonly tellAgent: (order: StopOrder) => void;
  /** Stops serving visitors. */
  readonly close: () => void;
};

/** Carries out other members' orders to stop local dynos. See `src/peer/leases/stop-orders.ts`. */
export class Stops {
  /** By id, until an agent ends them. */
  readonly orders = new Map<string, StopOrder>();
  readonly #parts: Parts;
  /** Without an agent, the table goes on listing the dynos that have exited. */
  #exited: ReadonlySet<string> = new Set();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  serve(inbound: Inbound, by: PeerId, scope: StopScope): Responder {
    let isGone = false;
    const answer = (hasStopped: boolean): void => {
      if (!isGone) {
        const left = this.#running().map(([, resident]) => resident);
        const [apps, folders] = [left.flatMap(({ app }) => app ?? []), left.flatMap((each) => each.folders)];
        inbound.write(writeStopAnswer({ hasStopped, apps, folders }));
        inbound.endResponse(true);
      }
      // Closing also ends this connection.
      if (scope === 'all') setTimeout(this.#parts.close, ANSWERED_MS);
    };
    this.#obey({ id: randomUUID(), by, volumes: scope }).then(answer, (error: unknown) => {
      console.error(error);
      answer(false);
    });
    return {
      onBody() {},
      onBodyEnd() {},
      onClientDrain() {},
      onBadBody: () => inbound.destroy(),
      onGone: () => void (isGone = true),
    };
  }

  async #obey(order: StopOrder): Promise<boolean> {
    const { dir, table, tellAgent } = this.#parts;
    if (order.volumes.length === 0) return true;
    // The host knows of its removal, and stops its dynos gently.
    if (order.volumes === 'all' && table()?.isClosed === true) return this.#running().length === 0;
    // An older agent lists no dynos.
    if (table()?.residents === undefined || this.orders.size >= ORDERS_MAX) return false;
    this.orders.set(order.id, order);
    await Promise.race([storeOrder(dir, order).catch(console.error), sleep(STORE_MS)]);
    tellAgent(order);
    const doomed = this.#running().filter(([, { folders }]) => isInScope(order.volumes, folders));
    if (doomed.length === 0) return true;
    const dynos = doomed.map(([dyno]) => dyno);
    console.error(`Stopping the dynos ${dynos.join(', ')} by order of peer ${order.by}`);
    this.#yieldAddresses().catch(console.error);
    const folders = doomed.flatMap(([, resident]) => resident.folders);
    if (!(await killDynos(dir, { dynos, folders, areContainers: table()?.runtime === 'docker' })))
      return false;
    this.#exited = new Set(
      [...this.#exited, ...dynos].filter((dyno) => table()?.residents?.[dyno] !== undefined),
    );
    return true;
  }

  #running(): readonly (readonly [string, Resident])[] {
    return Object.entries(this.#parts.table()?.residents ?? {}).filter(([dyno]) => !this.#exited.has(dyno));
  }

  /** This router will not learn where the app runs next, so visitors must come to another. */
  async #yieldAddresses(): Promise<void> {
    const { NetworkHelper } = await import('../../lib/network-helper/client.ts');
    using helper = new NetworkHelper(this.#parts.dir);
    if (await helper.isListening()) await helper.ask('agentAway', {});
  }
}
