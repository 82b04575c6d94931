import type { ContainerInfo } from 'dockerode';
import type { DynoId } from '../../../../src/ids.ts';
import { isAlive } from '../../../lib/docker/docker.ts';
import { dynoIdOf } from './adopt.ts';
import type { NetworkHolders } from './networks/network-holders.ts';
import { guardBridge } from './networks/firewall.ts';
import type { KnownDynos } from './known-dynos.ts';
import { ownContainers } from './own-containers.ts';
import type { DockerParts } from './parts.ts';
import type { SlugImages } from './images/slug-images.ts';
import { sortContainers, type SortedContainers } from './sort-containers.ts';
import type { KeptChore } from '../../../lib/chores/chore-types.ts';
import { sparedDynos } from '../../../lib/spared-dynos.ts';

const SWEEP_AGAIN_MS = 2_000;
const LIMITS = { retry: { firstMs: 1_000, maxMs: 60_000 }, withinMs: 600_000 };

type Options = {
  readonly parts: DockerParts;
  readonly dynos: KnownDynos;
  readonly images: SlugImages;
  readonly networkHolders: NetworkHolders;
};

/** Reconciles the Engine's containers with the dynos that this agent knows. */
export class Housekeeping {
  readonly #options: Options;
  readonly #restoring: KeptChore;
  readonly #sweeping: KeptChore;
  #lacksRules = false;
  #isSweepPutOff = false;

  constructor(options: Options) {
    this.#options = options;
    const { chores } = options.parts;
    this.#restoring = chores.keep({
      ...LIMITS,
      name: 'restore firewall rules for internal ports',
      isDue: () => this.#lacksRules,
      run: () => this.#restoreRules(),
    });
    this.#sweeping = chores.keep({
      ...LIMITS,
      name: 'remove stray containers',
      isDue: () => this.#isSweepPutOff,
      keepsPace: true,
      firstMs: SWEEP_AGAIN_MS,
      everyMs: SWEEP_AGAIN_MS,
      run: () => this.reconcile(),
    });
  }

  /** Runs after each (re)connection: restores the firewall, reports missed exits and removes stray containers. */
  async reconcile(): Promise<void> {
    const { parts, dynos, networkHolders } = this.#options;
    const { network, helper, files } = parts;
    await guardBridge(network, helper);
    // Without these rules dynos still run, but cannot reach internal ports.
    await this.#restoreRules().catch(() => {
      this.#lacksRules = true;
      this.#restoring.wake();
    });
    const spared = await sparedDynos(parts.dir);
    const infos = await ownContainers(parts);
    this.#tellEnded(infos);
    const sorted = sortContainers(infos, {
      network: network.name,
      isWanted: (info) => this.#isWanted(info) || spared.has(dynoIdOf(info.Labels)),
      isSpare: (id) => networkHolders.has(id),
    });
    if (!dynos.hasListed)
      for (const networkHolder of sorted.idleNetworkHolders) networkHolders.adopt(networkHolder);
    await this.#sweep(sorted);
    const inEngine = new Set<string>(sorted.dynos.map(({ Labels }) => dynoIdOf(Labels)));
    await files.removeOthers((id) => inEngine.has(id) || dynos.isStarting(id as DynoId));
    networkHolders.fill();
  }

  async #restoreRules(): Promise<void> {
    const { portGate, groups, hostAccess } = this.#options.parts;
    for (const rules of [portGate, groups, hostAccess]) await rules.restore();
    this.#lacksRules = false;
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
    if (dynos.isAnyStarting || images.isBusy || networkHolders.isBusy) {
      this.#isSweepPutOff = true;
      return this.#sweeping.wake();
    }
    const left = [
      ...strays.map(({ Id }) => Id),
      ...(dynos.hasListed ? idleNetworkHolders.map(({ id }) => id) : []),
    ];
    for (const id of left) await parts.removals.remove(id);
    this.#isSweepPutOff = false;
  }

  /** Until the first `list`, any dyno that was ever started may still be adopted. */
  #isWanted({ Labels, State }: ContainerInfo): boolean {
    const { dynos } = this.#options;
    const id = dynoIdOf(Labels);
    if (dynos.has(id) || dynos.isStarting(id)) return true;
    return !dynos.hasListed && State !== 'created';
  }
}
