import { PlatformError } from '../../src/errors.ts';
import type { GroupNetwork, GroupWatcher, NetworkedDyno } from '../../src/interfaces/group-network.ts';
import type { PortReport } from '../../src/interfaces/router.ts';
import { groupLinks, localGroups } from '../../src/peer/routes/group-routes.ts';
import type { PeerState } from '../../src/peer/state.ts';
import type { RouteTable } from '../../src/network/routing/table.ts';
import { pause } from '../lib/waiting/pause.ts';
import type { AppId } from '../../src/ids.ts';
import { OPEN_SOCKETS } from '../../src/network/routing/ports/open-services.ts';
import type { KeptChore } from '../lib/chores/chore-types.ts';
import type { Chores } from '../lib/chores/chores.ts';
import { isIsolated } from '../../src/ledger/apps/isolation.ts';

const RETRY_MS = 3_000;
const ADMIT_MS_MAX = 30_000;
const ADMIT_EVERY_MS = 10;

type Parts = {
  readonly network: GroupNetwork;
  readonly loop: { readonly state: PeerState };
  /** Schedules a new route table, which leads to `onTable`. */
  readonly refresh: () => void;
  /** The kernel's shortcuts to databases, which must leave out a copy's dyno before it starts. */
  readonly forwards: { readonly settled: Promise<void>; withdrawn(signal: AbortSignal): Promise<void> };
  readonly chores: Chores;
  readonly closing: AbortSignal;
};

/** Keeps the runtime's service names in step with the ledger and the router. See src/peer/routes/group-routes.ts. */
export class GroupKeeper implements GroupWatcher {
  readonly #parts: Parts;
  readonly #linking: KeptChore;
  #table: RouteTable | null = null;
  #listeners: Readonly<Record<string, number>> | null = null;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#linking = parts.chores.keep({
      name: 'update service names',
      // The previous agent's links stay until both are known.
      isDue: () => this.#table !== null && this.#listeners !== null,
      retry: { firstMs: RETRY_MS, maxMs: RETRY_MS },
      run: () => this.#link(),
    });
  }

  /** @param table the table that the router now uses */
  onTable(table: RouteTable): void {
    this.#table = table;
    this.#linking.wake();
  }

  onPorts({ services = {} }: PortReport): void {
    this.#listeners = services;
    this.#linking.wake();
  }

  isOpen(app: AppId): boolean {
    return this.#parts.loop.state.fold.view.apps.get(app)?.group?.isOpen === true;
  }

  refresh(): void {
    this.#parts.refresh();
  }

  /** Dynos outside any group wait only while the router takes their address for that of an earlier dyno. */
  async admit(dyno: NetworkedDyno): Promise<void> {
    const { closing, forwards } = this.#parts;
    const deadline = performance.now() + ADMIT_MS_MAX;
    this.refresh();
    while (!this.#isRouted(dyno) || !this.#hasOwnFence(dyno)) {
      if (closing.aborted || performance.now() > deadline) {
        throw new PlatformError('unavailable', "This host's router is not ready for service names", {
          hint: 'Run `kith doctor`',
        });
      }
      await pause(ADMIT_EVERY_MS, closing);
    }
    if (this.#groupOf(dyno) !== undefined) await this.#link();
    if (this.#table?.fences?.[dyno.host] === undefined) return;
    await forwards.settled;
    await forwards.withdrawn(closing);
  }

  #hasOwnFence({ app: id, host }: NetworkedDyno): boolean {
    const app = this.#parts.loop.state.fold.view.apps.get(id);
    const fence = this.#table?.fences?.[host];
    return app !== undefined && isIsolated(app) ? fence?.apps[0] === id : fence === undefined;
  }

  #groupOf(dyno: NetworkedDyno): string | undefined {
    return localGroups(this.#parts.loop.state, [dyno])[0]?.id;
  }

  #isRouted(dyno: NetworkedDyno): boolean {
    const { groupAt = {}, services = {}, open } = this.#table ?? {};
    const id = this.#groupOf(dyno);
    const client = open?.clients[dyno.host];
    const reached = Object.entries(services).filter(
      ([, { group, app }]) => group === id || client?.neighbours.includes(app) === true,
    );
    const keys = [
      ...reached.map(([key]) => key),
      ...(this.isOpen(dyno.app) ? Object.values(OPEN_SOCKETS) : []),
    ];
    return groupAt[dyno.host] === id && keys.every((key) => this.#listeners?.[key] !== undefined);
  }

  #link(): Promise<void> {
    const { network, loop } = this.#parts;
    const groups = localGroups(loop.state, network.dynos());
    return network.link(groups.map((group) => groupLinks(loop.state, group, this.#listeners ?? {})));
  }
}
