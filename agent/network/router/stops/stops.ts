import { randomUUID } from 'node:crypto';
import { write } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { PeerId } from '../../../../src/ids.ts';
import {
  isInScope,
  writeStopAnswer,
  type StopOrder,
  type StopScope,
  MEET_MS,
  secondWriters,
  type Resident,
  type Rivals,
} from '../../../../src/network/routing/stop-request.ts';
import { writePulse } from '../../../../src/network/routing/pulse-request.ts';
import type { RouteTable } from '../../../../src/network/routing/table.ts';
import type { Inbound } from '../clients/inbound.ts';
import type { Responder } from '../clients/responder.ts';
import { killDynos } from './kill-dynos.ts';
import { storeOrder } from './order-files.ts';
import { findDynos, type Sought } from './find-dynos.ts';
import { askOldRouter } from './ask-old-router.ts';

/** A bad disk may be why the agent is away. The order then binds only the agents that meet this router. */
const STORE_MS = 3_000;
const ANSWERED_MS = 100;
const ORDERS_MAX = 1_000;

export type Sender = { readonly peer: PeerId; readonly address: string };

type Parts = {
  readonly dir: string;
  readonly table: () => RouteTable | null;
  readonly tellAgent: (order: StopOrder) => void;
  readonly isAgentBlocked: () => Promise<boolean>;
  /** Stops serving visitors. */
  readonly close: () => void;
};

/** Carries out other members' orders to stop local dynos, and stops second writers. See `src/peer/leases/stop-orders.ts`. */
export class Stops {
  /** By id, until an agent ends them. */
  readonly orders = new Map<string, StopOrder>();
  readonly #parts: Parts;
  readonly #watched = new Set<PeerId>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  serve(inbound: Inbound, { peer: by, address }: Sender, scope: StopScope): Responder {
    const answer = async (): Promise<string> => {
      // Members repeat the order for a removed host until it is confirmed.
      const order = { id: scope === 'all' ? `removal-${by}` : randomUUID(), by, volumes: scope };
      const hasStopped = scope.length === 0 || (await this.#obey(order, address));
      const left = await this.#running();
      const [apps, folders] = [left.flatMap(({ app }) => app ?? []), left.flatMap((each) => each.folders)];
      // Closing also ends this connection.
      if (scope === 'all') setTimeout(this.#parts.close, ANSWERED_MS);
      return writeStopAnswer({ hasStopped, apps, folders });
    };
    return respond(inbound, answer());
  }

  /** Tells a member that misses the agent whether to wait for it. */
  servePulse(inbound: Inbound): Responder {
    return respond(inbound, this.#parts.isAgentBlocked().then(writePulse));
  }

  /** Call this after each new table. */
  watchRivals(): void {
    for (const { peer } of this.#parts.table()?.rivals?.hosts ?? [])
      if (!this.#watched.has(peer)) void this.#watch(peer);
  }

  async #watch(peer: PeerId): Promise<void> {
    this.#watched.add(peer);
    for (;;) {
      await sleep(MEET_MS, null, { ref: false });
      const host = this.#parts.table()?.rivals?.hosts.find((each) => each.peer === peer);
      if (host === undefined || Date.now() > (host.until ?? Infinity)) break;
      await this.#meet(host).catch(note);
    }
    this.#watched.delete(peer);
  }

  async #meet(host: Rivals['hosts'][number]): Promise<void> {
    const { dir, table } = this.#parts;
    const reply = await askOldRouter(dir, host, []);
    if (typeof reply === 'string' || reply.folders.length === 0) return;
    const ours = (await this.#running())
      .flatMap(({ folders }) => folders)
      .filter((folder) => !this.orders.values().some(({ volumes }) => isInScope(volumes, [folder])));
    const rivals = table()?.rivals;
    const volumes = rivals === undefined ? [] : secondWriters(rivals, ours, reply.folders);
    if (volumes.length > 0) await askOldRouter(dir, host, volumes);
  }

  async #running(): Promise<readonly Resident[]> {
    const all = this.#sought('all');
    return (await findDynos(all)).flatMap(({ dyno }) => all.residents.get(dyno) ?? []);
  }

  async #obey(order: StopOrder, heir: string): Promise<boolean> {
    const { dir, table, tellAgent } = this.#parts;
    const isDismissed = this.orders.values().some(({ volumes }) => volumes === 'all');
    // The agent knows of its removal, and stops its dynos gently.
    if (order.volumes === 'all' && table()?.isClosed === true && !isDismissed)
      return this.#sought('all').residents.size === 0;
    if (table()?.residents === undefined || this.orders.size >= ORDERS_MAX) return false;
    this.orders.set(order.id, order);
    await Promise.race([storeOrder(dir, order).catch(note), sleep(STORE_MS)]);
    tellAgent(order);
    const doomed = this.#sought(order.volumes);
    if (doomed.residents.size === 0) return true;
    this.#yieldAddresses(heir).catch(note);
    const hasStopped = await killDynos(dir, doomed);
    const dynos = [...doomed.residents.keys()].join(', ');
    note(`${hasStopped ? 'Stopped' : 'Failed to stop'} the dynos ${dynos} by order of peer ${order.by}`);
    return hasStopped;
  }

  #sought(scope: StopScope): Sought {
    const { residents = {}, runtime } = this.#parts.table() ?? {};
    const found = Object.entries(residents).filter(([, { folders }]) => isInScope(scope, folders));
    return { residents: new Map(found), areContainers: runtime === 'docker' };
  }

  /** This router will not learn where the app runs next, so visitors must come to another. */
  async #yieldAddresses(heir: string): Promise<void> {
    const { NetworkHelper } = await import('../../lib/network-helper/client.ts');
    using helper = new NetworkHelper(this.#parts.dir);
    if (await helper.isListening())
      await helper.ask('agentAway', { heir: heir.replaceAll(/^::ffff:|%.*/g, '') });
  }
}

function respond(inbound: Inbound, answer: Promise<string>): Responder {
  let isGone = false;
  const send = async (): Promise<void> => {
    const text = await answer;
    if (isGone) return;
    inbound.write(text);
    inbound.endResponse(true);
  };
  send().catch((error: unknown) => {
    note(error);
    inbound.destroy();
  });
  return {
    onBody() {},
    onBodyEnd() {},
    onClientDrain() {},
    onBadBody: () => inbound.destroy(),
    onGone: () => void (isGone = true),
  };
}

/** Unlike `console.error`, this does not block the router if the log's disk hangs. */
function note(what: unknown): void {
  write(process.stderr.fd, `${String(what)}\n`, () => {});
}
