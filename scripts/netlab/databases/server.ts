import type { CopyStatus, ServerStatus } from '../../../src/api/servers/status-types.ts';
import type { Engine } from '../../../src/ledger/volumes/roles-types.ts';
import type { LabHost } from '../host.ts';
import { until } from '../until.ts';

export const APP = 'blog';
export const ENGINES = {
  postgresql: { topic: 'pg', plan: 'kith-postgresql:unlimited', variable: 'DATABASE_URL' },
  redis: { topic: 'redis', plan: 'kith-redis', variable: 'REDIS_URL' },
} as const;
const LOOK_MS = 250;

/** The hosts of a healthy server. Reading `witness` throws if there are only two. */
export type Cast = { readonly primary: LabHost; readonly follower: LabHost; readonly witness: LabHost };

/** The add-on's server, as an admin sees and commands it. */
export class Server {
  readonly #engine: Engine;
  readonly #running: () => readonly LabHost[];

  constructor(engine: Engine, running: () => readonly LabHost[]) {
    this.#engine = engine;
    this.#running = running;
  }

  /** The name of both the server's app and its provider. */
  get app(): string {
    return `kith-${this.#engine}`;
  }

  get topic(): string {
    return ENGINES[this.#engine].topic;
  }

  get addon(): string {
    return `lab-${this.topic}`;
  }

  /** @returns the add-on's URL */
  async create(): Promise<string> {
    const { plan, variable } = ENGINES[this.#engine];
    await this.#asked.kith('addons:create', plan, '--name', this.addon, '--wait', '-a', APP);
    return this.#asked.kith('config:get', variable, '-a', APP);
  }

  status(asked: LabHost = this.#asked): Promise<ServerStatus> {
    return asked.api('GET', `/kith/addons/${this.addon}/server`);
  }

  until(
    what: string,
    isMet: (status: ServerStatus) => boolean,
    asked: LabHost = this.#asked,
  ): Promise<ServerStatus> {
    const look = async (): Promise<ServerStatus> => {
      const status = await this.status(asked);
      if (isMet(status)) return status;
      throw new Error(`${asked.name} reports ${JSON.stringify(status)}`);
    };
    return until(what, look, LOOK_MS);
  }

  /** Waits until all running hosts agree that the follower is in sync, and has a witness if there can be one. */
  ready(withinMs?: number): Promise<Cast> {
    const hosts = this.#running();
    const look = async (): Promise<Cast> => {
      const all = await Promise.all(hosts.map((host) => this.status(host)));
      const [{ epoch, primary, follower, witness }] = all as [ServerStatus];
      const wanted = hosts.length > 2 ? 'automatic' : 'manual';
      const odd = all.findIndex((status) => status.survives !== wanted || status.epoch !== epoch);
      if (odd !== -1) throw new Error(`${hosts[odd]?.name} reports ${JSON.stringify(all[odd])}`);
      if (hosts.length > 2) hostOf(hosts, witness);
      return {
        primary: hostOf(hosts, primary),
        follower: hostOf(hosts, follower),
        get witness() {
          return hostOf(hosts, witness);
        },
      };
    };
    return until('a follower in sync', look, LOOK_MS, withinMs);
  }

  /** Waits until a follower that was turned off is gone, but not for a new one. */
  async follow(isOn: boolean): Promise<void> {
    // Removing a follower may restart the server, which refuses changes until it is back.
    await until(
      'the server to accept the change',
      () => this.#asked.api('PUT', `/kith/providers/${this.app}/follower`, { enabled: isOn }),
      LOOK_MS,
    );
    if (!isOn) await this.until('the follower to go', ({ follower }) => follower === null);
  }

  /** Makes the primary's host its home, and clears the failures that lengthen the wait for a return. */
  async stayOn({ peer }: LabHost): Promise<void> {
    await this.#asked.api('POST', `/kith/providers/${this.app}/actions/switch`, { peer });
  }

  async force(host: LabHost): Promise<void> {
    await host.kith(`${this.topic}:switch`, '--peer', host.name, '--confirm', this.app);
  }

  get #asked(): LabHost {
    const [host] = this.#running();
    if (host === undefined) throw new Error('All hosts are off');
    return host;
  }
}

export function hostOf(hosts: readonly LabHost[], seat: Pick<CopyStatus, 'peer'> | null): LabHost {
  const host = hosts.find(({ name }) => name === seat?.peer.name);
  if (host === undefined) throw new Error(`Expected a running host, got ${seat?.peer.name ?? 'none'}`);
  return host;
}
