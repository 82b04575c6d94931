/*
 * The dynos' network is only a cache. This file looks at it after each connection to the Engine, when a holder fails to
 * start, and when the bridge changes. It mends what it finds, in the same address range:
 *
 * - A network that is gone is created again, and duplicates of its name are removed.
 * - A bridge that is down or lacks its address gets them back, which restarts nothing.
 * - The network is rebuilt if its bridge is gone, or if it is empty and no container can join it.
 * - A dyno that is cut off from the network is killed, so that it starts again on a new holder.
 */
import { readdirSync } from 'node:fs';
import type { ContainerInfo } from 'dockerode';
import { readScript } from '../../../../../outside/read-script.ts';
import { messageOf } from '../../../../../src/errors.ts';
import { overlappingRoutes } from '../../../../../src/dynos/networks/address-ranges.ts';
import type { Problem } from '../../../../../src/monitoring/problems/problem-types.ts';
import { problem } from '../../../../../src/monitoring/problems/problem.ts';
import { isAlive } from '../../../../lib/docker/docker.ts';
import { isAway, reasonOf, statusOf, unlessGone, within } from '../../../../lib/docker/engine.ts';
import { textOrEmpty } from '../../../../lib/files/text-or-empty.ts';
import { oneAtATime } from '../../../../lib/waiting/one-at-a-time.ts';
import { runHostScript } from '../host-script.ts';
import { helperContainer, LABEL } from '../labels.ts';
import { ownContainers, removeContainer } from '../own-containers.ts';
import type { DockerParts } from '../parts.ts';
import { hostRoutes, mainRoutes } from './host-routes.ts';
import { networkHolderIdOf } from './network-holders.ts';
import {
  ensureNetwork,
  findNetwork,
  freeRange,
  makeNetwork,
  rangeOf,
  removeNetwork,
  type DynoNetwork,
} from './network.ts';

const RAISE_BRIDGE = readScript(import.meta.dirname, 'raise-bridge.sh');
const LOOK_EVERY_MS = 5_000;
const ROUTES_EVERY_MS = 300_000;
/** After a failure. Each attempt may start a container. */
const RETRY_MS = 30_000;
const ASK_MS_MAX = 30_000;

type Overlap = { readonly route: string; readonly hasFreeRange: boolean };

export class NetworkKeeper {
  readonly #parts: DockerParts;
  readonly #inTurn = oneAtATime();
  #waiting: Promise<void> | null = null;
  #mends = 0;
  /** A holder has failed to start since the last check. */
  #isDoubted = false;
  /** No holder has started since the last rebuild, so another one would not help. */
  #isRebuilt = false;
  /** Describes the bridge at the last check. */
  #bridge = '';
  #failure: { readonly reason: string; readonly at: number } | null = null;
  /** The Engine's bridge is in another network namespace than the agent. */
  #isBridgeHidden = false;
  #overlap: Overlap | null = null;

  constructor(parts: DockerParts) {
    this.#parts = parts;
    parts.chores.keep({
      name: "look at the dynos' network",
      firstMs: LOOK_EVERY_MS,
      everyMs: LOOK_EVERY_MS,
      run: () => (this.#isDue() ? this.mend() : undefined),
    });
    parts.chores.keep({
      name: "compare the dynos' network with the host's routes",
      everyMs: ROUTES_EVERY_MS,
      run: () => this.examine(),
    });
  }

  get isBroken(): boolean {
    return this.#failure !== null;
  }

  /** Starts a container on the network, and tries once more if that had to be mended. */
  async withNetwork<T>(start: () => Promise<T>): Promise<T> {
    const mends = this.#mends;
    const started = await start().catch(async (error: unknown) => {
      this.#isDoubted = true;
      await this.mend();
      if (this.#mends === mends) throw error;
      return await start();
    });
    this.#isRebuilt = false;
    return started;
  }

  /** One check runs at a time, and at most one waits. Never rejects. */
  mend(): Promise<void> {
    this.#waiting ??= this.#inTurn(() => {
      this.#waiting = null;
      return this.#attempt();
    });
    return this.#waiting;
  }

  knownProblems(host: string): readonly Problem[] {
    const { network } = this.#parts;
    const named = { host, name: network.name };
    return [
      ...(this.#failure === null ? [] : [problem('dyno_network_broken', { ...named, ...this.#failure })]),
      ...(this.#overlap === null
        ? []
        : [problem('dyno_network_overlaps', { ...named, range: rangeOf(network), ...this.#overlap })]),
    ];
  }

  #isDue(): boolean {
    if (this.#failure !== null) return performance.now() - this.#failure.at > RETRY_MS;
    return JSON.stringify(bridgeOf(this.#parts.network)) !== this.#bridge;
  }

  async #attempt(): Promise<void> {
    const { network, closing, log } = this.#parts;
    if (closing.aborted) return;
    this.#bridge = JSON.stringify(bridgeOf(network));
    try {
      if (await this.#check()) this.#mends += 1;
      this.#failure = null;
    } catch (err) {
      // An absent or silent Engine has its own alarm, and its return brings another check.
      if (isAway(err) || (err as { code?: string }).code === 'timeout' || closing.aborted) {
        this.#bridge = '';
        return;
      }
      if (this.#failure === null) log.error({ err }, "could not rebuild the dynos' network");
      this.#failure = {
        reason: statusOf(err) === null ? messageOf(err) : reasonOf(err),
        at: performance.now(),
      };
    }
  }

  /** @returns whether it has mended something */
  async #check(): Promise<boolean> {
    const { engine, network, log } = this.#parts;
    const found = await findNetwork(engine, network.name, log);
    if (found?.hadDuplicates === true) this.#mends += 1;
    if (found !== null && !isLike(found, network)) return this.#renumber();
    const damage = found === null ? 'it was removed' : await this.#damage();
    if (found !== null && damage === null) {
      const isRaised = await this.#raiseBridge();
      return (await this.#endCutOff(found.id)) || isRaised;
    }
    await this.#endCutOff(null);
    if (found !== null) await removeNetwork(engine, found.id);
    const range = rangeOf(network);
    // Another network may have taken the range.
    const made = await makeNetwork(engine, network, range).catch(() =>
      ensureNetwork(engine, network.name, range),
    );
    if (!isLike(made, network)) return this.#renumber();
    this.#isRebuilt = true;
    log.warn({ network: network.name, range, reason: damage }, "rebuilt the dynos' network");
    return true;
  }

  /** The gateway's address is in the route table and in dynos' settings, so only a new start can change it. */
  #renumber(): false {
    const { network, log, startOver } = this.#parts;
    if (startOver === undefined) throw new Error(`its range ${rangeOf(network)} is no longer free`);
    log.warn({ range: rangeOf(network) }, "the dynos' network has lost its range, restarting to get another");
    startOver();
    return false;
  }

  /** Why the network must be rebuilt, if it must. Only a container that cannot join proves it. */
  async #damage(): Promise<string | null> {
    const { engine, network, helper, toolbox } = this.#parts;
    const lacksBridge = !this.#isBridgeHidden && !bridgeOf(network).exists;
    const isDoubted = this.#isDoubted && !this.#isRebuilt;
    this.#isDoubted = false;
    if (!lacksBridge && !isDoubted) return null;
    // The failure may have another cause, so containers that work are never cut off.
    const filters = { network: [network.name] };
    if (!lacksBridge && (await ask(engine.listContainers({ filters }))).length > 0) return null;
    await toolbox.mend();
    const probe = await ask(
      engine.createContainer({
        ...helperContainer('network-test', helper),
        Entrypoint: ['/bin/sleep', '0'],
        Cmd: [],
        HostConfig: { NetworkMode: network.name, CapDrop: ['ALL'] },
      }),
    );
    try {
      await ask(probe.start());
      this.#isBridgeHidden ||= lacksBridge;
      return null;
    } catch (error) {
      if (statusOf(error) === null) throw error;
      return lacksBridge ? `its bridge ${network.bridge} was deleted` : reasonOf(error);
    } finally {
      await ask(removeContainer(engine, probe.id));
    }
  }

  async #raiseBridge(): Promise<boolean> {
    const { network, helper, log } = this.#parts;
    const { exists, hasRoute } = bridgeOf(network);
    if (!exists || hasRoute) return false;
    const range = rangeOf(network);
    await runHostScript(
      RAISE_BRIDGE,
      [network.bridge, range.replace(/.*\//, `${network.gateway}/`), range],
      helper,
    );
    log.warn({ bridge: network.bridge }, "restored the address of the dynos' bridge");
    return true;
  }

  /**
   * Removes this peer's holders that are not connected to the network with this id. Their dynos are only killed,
   * because their files may still be needed.
   */
  async #endCutOff(id: string | null): Promise<boolean> {
    const { engine, network, log } = this.#parts;
    const all = await ownContainers(this.#parts);
    const isCutOff = ({ Labels, State, HostConfig, NetworkSettings }: ContainerInfo): boolean =>
      Labels[LABEL.role] === 'berth' &&
      State === 'running' &&
      HostConfig.NetworkMode === network.name &&
      (id === null || NetworkSettings.Networks[network.name]?.NetworkID !== id);
    const holders = new Set(all.filter(isCutOff).map(({ Id }) => Id));
    const dynos = all.filter(({ Labels, State }) => isAlive(State) && holders.has(networkHolderIdOf(Labels)));
    if (dynos.length > 0) log.warn({ count: dynos.length }, 'restarting dynos that have lost their network');
    const note = (err: unknown): void =>
      log.warn({ err }, 'could not end a container that has lost its network');
    await Promise.all(dynos.map(({ Id }) => ask(unlessGone(engine.getContainer(Id).kill())).catch(note)));
    await Promise.all([...holders].map((holder) => ask(removeContainer(engine, holder)).catch(note)));
    return holders.size > 0;
  }

  /** Compares the network's range with the host's routes. */
  async examine(): Promise<void> {
    const { engine, network } = this.#parts;
    const [found] = overlappingRoutes(rangeOf(network), network.bridge, await hostRoutes());
    if (found === undefined) return void (this.#overlap = null);
    const { range, via, device } = found;
    const route = `${range}${via === undefined ? '' : ` via ${via}`}${device === '' ? '' : ` on ${device}`}`;
    if (route === this.#overlap?.route && this.#overlap.hasFreeRange) return;
    const free = await freeRange(engine, network.bridge, null).catch(() => 'unknown');
    this.#overlap = { route, hasFreeRange: free !== null };
  }
}

function isLike(a: DynoNetwork, b: DynoNetwork): boolean {
  return a.gateway === b.gateway && a.hasIpv6 === b.hasIpv6;
}

/** Costs no request to the Engine. The ports change when a container joins or is disconnected. */
function bridgeOf({ bridge }: DynoNetwork): { exists: boolean; hasRoute: boolean; ports: readonly string[] } {
  const devices = textOrEmpty('/proc/self/net/dev').split('\n');
  const exists = devices.some((line) => line.trimStart().startsWith(`${bridge}:`));
  const hasRoute = mainRoutes().some(({ device }) => device === bridge);
  try {
    return { exists, hasRoute, ports: readdirSync(`/sys/class/net/${bridge}/brif`) };
  } catch {
    return { exists, hasRoute, ports: [] };
  }
}

function ask<T>(request: Promise<T>): Promise<T> {
  return within(ASK_MS_MAX, "a request about the dynos' network", request);
}
