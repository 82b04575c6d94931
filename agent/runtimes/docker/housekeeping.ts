import type { ContainerInfo } from 'dockerode';
import type { DynoId } from '../../../src/ids.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import { isAlive } from '../../lib/docker/docker.ts';
import { dynoIdOf } from './adopt.ts';
import type { NetworkHolders } from './networks/network-holders.ts';
import { guardBridge } from './networks/firewall.ts';
import type { KnownDynos } from './known-dynos.ts';
import { watchNameServers } from './networks/name-servers.ts';
import { ownContainers, removeContainer } from './own-containers.ts';
import type { DockerParts } from './parts.ts';
import { PortGateRepair } from './networks/port-gate-repair.ts';
import type { SlugImages } from './images/slug-images.ts';
import { sortContainers, type SortedContainers } from './sort-containers.ts';

const SWEEP_AGAIN_MS = 2_000;

type Options = {
  readonly parts: DockerParts;
  readonly dynos: KnownDynos;
  readonly images: SlugImages;
  readonly networkHolders: NetworkHolders;
  readonly tasks: Tasks;
};

/** Reconciles the Engine's containers with the dynos that this agent knows. */
export class Housekeeping {
  readonly #options: Options;
  readonly #portGate: PortGateRepair;
  readonly #stopWatch: () => void;
  #again: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(options: Options) {
    this.#options = options;
    const { portGate, groups, hostAccess, log } = options.parts;
    const restore = async (): Promise<void> => {
      for (const rules of [portGate, groups, hostAccess]) await rules.restore();
    };
    this.#portGate = new PortGateRepair({ portGate: { restore }, log, tasks: options.tasks });
    this.#stopWatch = watchNameServers(() =>
      options.tasks.run('update name servers', () => this.#followServers()),
    );
  }

  /** Runs after each (re)connection: restores the firewall, reports missed exits and removes stray containers. */
  async reconcile(): Promise<void> {
    const { parts, dynos, networkHolders } = this.#options;
    const { engine, network, stackImage, peer, files } = parts;
    await guardBridge(network, { engine, image: stackImage, peer });
    await this.#portGate.repair();
    const infos = await ownContainers(parts);
    this.#tellEnded(infos);
    const sorted = sortContainers(infos, {
      network: network.name,
      isWanted: (info) => this.#isWanted(info),
      isSpare: (id) => networkHolders.has(id),
    });
    if (!dynos.hasListed)
      for (const networkHolder of sorted.idleNetworkHolders) networkHolders.adopt(networkHolder);
    await this.#sweep(sorted);
    const inEngine = new Set<string>(sorted.dynos.map(({ Labels }) => dynoIdOf(Labels)));
    await files.removeOthers((id) => inEngine.has(id) || dynos.isStarting(id as DynoId));
    networkHolders.fill();
  }

  close(): void {
    this.#isClosed = true;
    this.#stopWatch();
    this.#portGate.close();
    clearTimeout(this.#again);
  }

  /** Only dynos started from now on use the new name servers. */
  async #followServers(): Promise<void> {
    const { network, engine, stackImage, peer } = this.#options.parts;
    await guardBridge(network, { engine, image: stackImage, peer });
    await this.#options.networkHolders.renew();
  }

  #tellEnded(infos: readonly ContainerInfo[]): void {
    const { dynos } = this.#options;
    const running = new Set(infos.filter(({ State }) => isAlive(State)).map(({ Id }) => Id));
    for (const dyno of dynos.all()) {
      const { dyno: id, container } = dyno.parts;
      if (!dynos.isStarting(id) && !running.has(container.id)) dyno.onDie();
    }
  }

  async #sweep({ strays, idleNetworkHolders }: SortedContainers): Promise<void> {
    const { parts, dynos, images, networkHolders } = this.#options;
    // A container that is still being set up looks like a stray, so try again later.
    if (dynos.isAnyStarting || images.isBusy || networkHolders.isBusy) return this.#sweepSoon();
    const left = [
      ...strays.map(({ Id }) => Id),
      ...(dynos.hasListed ? idleNetworkHolders.map(({ id }) => id) : []),
    ];
    for (const id of left) await removeContainer(parts.engine, id);
  }

  #sweepSoon(): void {
    clearTimeout(this.#again);
    if (this.#isClosed) return;
    const sweep = (): void => this.#options.tasks.run('sweep', () => this.reconcile());
    this.#again = setTimeout(sweep, SWEEP_AGAIN_MS);
  }

  /** Until the first `list`, any dyno that was ever started may still be adopted. */
  #isWanted({ Labels, State }: ContainerInfo): boolean {
    const { dynos } = this.#options;
    const id = dynoIdOf(Labels);
    if (dynos.has(id) || dynos.isStarting(id)) return true;
    return !dynos.hasListed && State !== 'created';
  }
}
