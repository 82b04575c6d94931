import type { Logger } from 'pino';
import { PlatformError } from '../../src/errors.ts';
import type { GroupNetwork, GroupWatcher, NetworkedDyno } from '../../src/interfaces/group-network.ts';
import type { PortReport } from '../../src/interfaces/router.ts';
import { groupLinks, localGroups } from '../../src/peer/routes/group-routes.ts';
import type { PeerState } from '../../src/peer/state.ts';
import type { RouteTable } from '../../src/routing/table.ts';
import { pause } from '../lib/waiting/pause.ts';
import type { Tasks } from '../lib/waiting/tasks.ts';
import type { AppId } from '../../src/ids.ts';
import { OPEN_SOCKETS } from '../../src/routing/ports/open-services.ts';
import type { Setbacks } from '../../src/interfaces/setbacks.ts';

const RETRY_MS = 3_000;
const ADMIT_MS_MAX = 30_000;
const ADMIT_EVERY_MS = 10;

type Parts = {
  readonly network: GroupNetwork;
  readonly loop: { readonly state: PeerState };
  /** Schedules a new route table, which leads to `onTable`. */
  readonly refresh: () => void;
  readonly tasks: Tasks;
  readonly setbacks: Setbacks;
  readonly log: Logger;
  readonly closing: AbortSignal;
};

/** Keeps the runtime's service names in step with the ledger and the router. See src/peer/routes/group-routes.ts. */
export class GroupKeeper implements GroupWatcher {
  readonly #parts: Parts;
  #table: RouteTable | null = null;
  #listeners: Readonly<Record<string, number>> | null = null;
  #isDue = false;
  #isLinking = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** @param table the table that the router now uses */
  onTable(table: RouteTable): void {
    this.#table = table;
    this.#linkSoon();
  }

  onPorts({ services = {} }: PortReport): void {
    this.#listeners = services;
    this.#linkSoon();
  }

  isOpen(app: AppId): boolean {
    return this.#parts.loop.state.fold.view.apps.get(app)?.group?.isOpen === true;
  }

  refresh(): void {
    this.#parts.refresh();
  }

  /** Dynos outside any group wait only while the router takes their address for that of an earlier dyno. */
  async admit(dyno: NetworkedDyno): Promise<void> {
    const { closing } = this.#parts;
    const deadline = performance.now() + ADMIT_MS_MAX;
    this.refresh();
    while (!this.#isRouted(dyno)) {
      if (closing.aborted || performance.now() > deadline) {
        throw new PlatformError('unavailable', "This host's router is not ready for service names", {
          hint: 'Run `kith doctor`',
        });
      }
      await pause(ADMIT_EVERY_MS, closing);
    }
    if (this.#groupOf(dyno) !== undefined) await this.#link();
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

  #linkSoon(): void {
    this.#isDue = true;
    // The previous agent's links stay until both are known.
    if (this.#isLinking || this.#table === null || this.#listeners === null) return;
    this.#isLinking = true;
    this.#parts.tasks.run('link service names', () => this.#linkWhileDue());
  }

  async #linkWhileDue(): Promise<void> {
    const { closing, setbacks, log } = this.#parts;
    const work = { kind: 'task', key: 'update service names' } as const;
    let hasFailed = false;
    while (this.#isDue && !closing.aborted) {
      this.#isDue = false;
      try {
        await this.#link();
        setbacks.succeeded(work);
      } catch (err) {
        if (!hasFailed) log.warn({ err }, 'failed to update service names');
        hasFailed = true;
        setbacks.failed(work, err);
        this.#isDue = true;
        await pause(RETRY_MS * (0.5 + Math.random()), closing);
      }
    }
    this.#isLinking = false;
  }

  #link(): Promise<void> {
    const { network, loop } = this.#parts;
    const groups = localGroups(loop.state, network.dynos());
    return network.link(groups.map((group) => groupLinks(loop.state, group, this.#listeners ?? {})));
  }
}
