import type { Container, ContainerCreateOptions, ContainerInfo } from 'dockerode';
import type { Logger } from 'pino';
import { DYNO_UID } from '../../../../../src/dynos/containers/users.ts';
import { nullIfNotFound, unlessGone, within, type Engine } from '../../../../lib/docker/engine.ts';
import { withSelinuxLabels } from '../../../../lib/docker/selinux.ts';
import { withToolbox, type Toolbox } from '../../../../lib/docker/toolbox.ts';
import { LABEL, ownedBy } from '../labels.ts';
import type { DynoNetwork } from './network.ts';
import { guardingHolder, type GuardFiles } from './guarding-holder.ts';
import { helperName } from '../../../../lib/docker/helper-name.ts';
import { linkLocalAddress, withLinkLocal } from './link-local.ts';
import { hostResolver } from './name-servers.ts';
import type { KeptChore } from '../../../../lib/chores/chore-types.ts';
import type { Chores } from '../../../../lib/chores/chores.ts';

const MADE_MS_MAX = 60_000;
/** Holders kept ready. With two, a dyno and its replacement need not wait for each other. */
const SPARE = 2;
/** Lets the dyno that took a holder start first. Starting two containers concurrently is no faster. */
const REFILL_AFTER_MS = 500;
const RETRY = { firstMs: 5_000, maxMs: 60_000 };
const MIB = 2 ** 20;

/** A sleeping container that holds a network namespace for one dyno. */
export type NetworkHolder = {
  /** Container id. */
  readonly id: string;
  /** Addresses at which the host reaches the namespace, IPv4 first. */
  readonly hosts: readonly string[];
  /** A further address, with a zone that only the host knows. */
  readonly linkLocal?: string;
  /** The addresses belong to the host or to another dyno. */
  readonly isGuest?: true;
  /** The dyno's hostnames, as in /etc/hosts. */
  readonly ownNames?: string;
  readonly extraHosts?: readonly string[];
  readonly hasHostPorts?: true;
};

/** Adapts a holder to one dyno. */
export type HolderShape = (plain: ContainerCreateOptions) => ContainerCreateOptions;

type Options = {
  readonly engine: Engine;
  readonly peer: string;
  readonly toolbox: Pick<Toolbox, 'name' | 'mend'>;
  readonly network: DynoNetwork;
  readonly chores: Chores;
  readonly log: Logger;
  /** See `NetworkKeeper.withNetwork`. */
  readonly keeper?: { withNetwork(start: () => Promise<NetworkHolder>): Promise<NetworkHolder> };
};

/**
 * A pool of network holders. The Engine needs several hundred milliseconds to create a network namespace, three times
 * as long as for the rest of a container. So a few are created in advance, and a starting dyno joins one.
 */
export class NetworkHolders {
  readonly #options: Options;
  readonly #spare: NetworkHolder[] = [];
  readonly #refilling: KeptChore;
  /** False until the holders of the previous agent have been adopted. */
  #isInUse = false;
  #isMaking = false;

  constructor(options: Options) {
    this.#options = options;
    this.#refilling = options.chores.keep({
      name: 'create spare network holders',
      isDue: () => this.#isInUse && this.#spare.length < SPARE,
      firstMs: REFILL_AFTER_MS,
      everyMs: 0,
      retry: RETRY,
      run: () => this.#addSpare(),
    });
  }

  /** Takes a holder from the pool or creates one. The caller is responsible for removing it. */
  async take(guard?: GuardFiles, shape?: HolderShape): Promise<NetworkHolder> {
    if (guard !== undefined || shape !== undefined) return await this.#make(guard, shape);
    for (;;) {
      const spare = this.#spare.shift();
      this.fill();
      if (spare === undefined) return await this.#make();
      if (await this.#isUsable(spare)) return spare;
      await this.#discard(this.#options.engine.getContainer(spare.id));
    }
  }

  /** Fills the pool, so that a newly started peer is ready for dynos. */
  fill(): void {
    this.#isInUse = true;
    this.#refilling.wake();
  }

  /** Replaces the spare holders, because a holder keeps the name servers that it was created with. */
  async renew(): Promise<void> {
    for (const { id } of this.#spare.splice(0))
      await unlessGone(this.#options.engine.getContainer(id).remove({ force: true }));
    this.fill();
  }

  /** Replaces the spare holders that no dyno would take. */
  async collect(): Promise<void> {
    for (const spare of this.#spare.slice())
      if (!(await this.#isUsable(spare)) && this.has(spare.id)) {
        this.forget(spare.id);
        await this.#discard(this.#options.engine.getContainer(spare.id));
        this.fill();
      }
  }

  /** Whether the Engine may contain a holder that is still being created. */
  get isBusy(): boolean {
    return this.#isMaking;
  }

  /** Adds an unused holder to the pool, such as one left by a previous agent. */
  adopt(networkHolder: NetworkHolder): void {
    this.#spare.push(networkHolder);
  }

  /** A holder that stays in the pool. It is the last that a dyno will take. */
  anySpare(): NetworkHolder | null {
    return this.#spare.at(-1) ?? null;
  }

  has(id: string): boolean {
    return this.#spare.some((networkHolder) => networkHolder.id === id);
  }

  /** Drops a holder that has exited or been removed. */
  forget(id: string): void {
    const index = this.#spare.findIndex((networkHolder) => networkHolder.id === id);
    if (index !== -1) this.#spare.splice(index, 1);
  }

  async #addSpare(): Promise<void> {
    this.#isMaking = true;
    try {
      this.#spare.push(await this.#make());
    } finally {
      this.#isMaking = false;
    }
  }

  #make(guard?: GuardFiles, shape?: HolderShape): Promise<NetworkHolder> {
    const start = (): Promise<NetworkHolder> => withToolbox(this.#options, () => this.#start(guard, shape));
    return this.#options.keeper?.withNetwork(start) ?? start();
  }

  async #start(guard?: GuardFiles, shape?: HolderShape): Promise<NetworkHolder> {
    const { engine, peer, toolbox, network } = this.#options;
    const plain: ContainerCreateOptions = {
      Image: toolbox.name,
      Entrypoint: ['/bin/sleep', 'infinity'],
      Cmd: [],
      User: `${DYNO_UID}:${DYNO_UID}`,
      Hostname: 'dyno',
      // PID 1 ignores SIGTERM, which would delay the Engine's shutdown.
      StopSignal: 'SIGKILL',
      name: helperName('dyno-network'),
      Labels: { ...ownedBy(peer, 'berth'), [LABEL.resolver]: JSON.stringify(hostResolver()) },
      HostConfig: {
        NetworkMode: network.name,
        CapDrop: ['ALL'],
        SecurityOpt: ['no-new-privileges'],
        ReadonlyRootfs: true,
        Memory: 16 * MIB,
        PidsLimit: 8,
        LogConfig: { Type: 'none', Config: {} },
      },
    };
    const usual = guard === undefined ? plain : guardingHolder(plain, guard);
    const shaped = shape?.({ ...usual, Labels: { ...usual.Labels, [LABEL.guard]: 'yes' } }) ?? usual;
    const options = withLinkLocal(shaped, network);
    const container = await engine.createContainer(await withSelinuxLabels(engine, options));
    try {
      await within(MADE_MS_MAX, 'a request to start a network holder', container.start());
      const { NetworkSettings } = await container.inspect();
      const own = NetworkSettings.Networks[network.name];
      // Another network of the same name would not have the firewall's rules.
      if (own?.Gateway && own.Gateway !== network.gateway)
        throw new Error(`the Docker network "${network.name}" has been replaced`);
      return holderOf(container.id, options.Labels ?? {}, own);
    } catch (error) {
      await this.#discard(container);
      throw error;
    }
  }

  /** Never fails. A leftover container is removed the next time the runtime opens. */
  async #discard(container: Container): Promise<void> {
    await unlessGone(container.remove({ force: true })).catch((err: unknown) =>
      this.#options.log.debug({ err, container: container.id }, 'could not remove network holder'),
    );
  }

  /** A holder on another image would keep that image in the Engine for as long as its dyno runs. */
  async #isUsable({ id }: NetworkHolder): Promise<boolean> {
    const { engine, toolbox } = this.#options;
    try {
      const [{ State, Image, Config }, current] = await Promise.all([
        engine.getContainer(id).inspect(),
        engine.getImage(toolbox.name).inspect().catch(nullIfNotFound),
      ]);
      const isCurrent = Config.Labels[LABEL.resolver] === JSON.stringify(hostResolver());
      return State.Running && isCurrent && (current === null || current.Id === Image);
    } catch {
      return false;
    }
  }
}

/** Reads a holder from an entry of the Engine's container list. Null if it is not running. */
export function networkHolderOf(info: ContainerInfo, network: string): NetworkHolder | null {
  const own = info.NetworkSettings?.Networks[network];
  const isConnected = own !== undefined || LABEL.guestAt in info.Labels;
  return info.State === 'running' && isConnected ? holderOf(info.Id, info.Labels, own) : null;
}

/** An entry of the Engine's container list. `holder` is null if that is no longer running. */
export type ListedDyno = ContainerInfo & { readonly holder: NetworkHolder | null };

export function dynosAmong(infos: readonly ContainerInfo[], network: string): readonly ListedDyno[] {
  const holders = new Map(infos.map((info) => [info.Id, networkHolderOf(info, network)]));
  return infos
    .filter(({ Labels }) => Labels[LABEL.role] === 'dyno')
    .map((info) => ({ ...info, holder: holders.get(networkHolderIdOf(info.Labels)) ?? null }));
}

/** Where the holder's dyno may listen, best first. */
export function listeningHosts(holder: NetworkHolder | null): readonly string[] {
  return holder?.hosts.concat(holder.linkLocal ?? []) ?? [];
}

export function networkHolderIdOf(labels: Readonly<Record<string, string>>): string {
  return labels[LABEL.networkHolder] ?? '';
}

function holderOf(
  id: string,
  labels: Readonly<Record<string, string>>,
  endpoint: { IPAddress: string; GlobalIPv6Address: string; MacAddress: string } | undefined,
): NetworkHolder {
  const { [LABEL.guestAt]: address, [LABEL.ownNames]: ownNames, [LABEL.extraHosts]: extra } = labels;
  if (address !== undefined) return { id, hosts: address === '' ? [] : [address], isGuest: true };
  const { IPAddress = '', GlobalIPv6Address = '', MacAddress = '' } = endpoint ?? {};
  const bridge = labels[LABEL.linkLocalOn];
  return {
    id,
    hosts: [IPAddress, GlobalIPv6Address].filter((each) => each !== ''),
    ...(bridge !== undefined && MacAddress !== '' && { linkLocal: linkLocalAddress(MacAddress, bridge) }),
    ...(ownNames !== undefined && { ownNames }),
    ...(extra !== undefined && { extraHosts: extra.split(' ') }),
    ...(labels[LABEL.hostPorts] === 'yes' && { hasHostPorts: true }),
  };
}
