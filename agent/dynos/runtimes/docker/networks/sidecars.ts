/*
 * A sidecar runs in the network of another dyno, its lender, which is usually a VPN. No packet may bypass that:
 *
 * 1. The sidecar starts once the lender is up (src/dynos/placement/shared-networks.ts) and its guard is armed.
 * 2. Before Kith signals the lender, which may then remove its routes, it stops the sidecars.
 * 3. If the lender exits by itself, the guard cuts the network (sidecar-guard.pl). The next lender gets a new one.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Container } from 'dockerode';
import { tunnelRule } from '../../../../../src/dynos/containers/tunnel-rule.ts';
import { PlatformError } from '../../../../../src/errors.ts';
import type { DynoSpec } from '../../../../../src/interfaces/runtime.ts';
import { lenderOf } from '../../../../../src/ledger/containers/network-mode.ts';
import { isAlive } from '../../../../lib/docker/docker.ts';
import { inspectContainer, unlessGone, within } from '../../../../lib/docker/engine.ts';
import type { KnownDynos } from '../known-dynos.ts';
import { LABEL } from '../labels.ts';
import { Frames } from '../output/frames.ts';
import { ownContainers, removeContainer } from '../own-containers.ts';
import type { DockerParts } from '../parts.ts';
import { ARMED, FAILED, TUNNEL_SECONDS, TUNNELLED, type Lending } from './sidecar-guard.ts';
import { managesNetwork } from './tun-device.ts';

const ASK_MS_MAX = 30_000;
const POLL_MS = 200;
const REASON_LINES_MAX = 3;
/** Docker's default. It counts towards the lender's own time to stop. */
const STOP_SECONDS = 10;

export class Sidecars {
  readonly #parts: DockerParts;
  readonly #dynos: KnownDynos;
  /** Lenders that take no more sidecars. */
  readonly #closed = new WeakSet<object>();

  constructor(parts: DockerParts, dynos: KnownDynos) {
    this.#parts = parts;
    this.#dynos = dynos;
  }

  /** Null for a dyno that is not a sidecar. */
  async lendingFor(spec: DynoSpec): Promise<Lending | null> {
    if (lenderOf(spec.container) === undefined) return null;
    const { dyno, container, hosts } = this.#mustLend(spec).parts;
    const { State, Config, HostConfig, Mounts } = await inspectContainer(container, ASK_MS_MAX);
    const [address] = hosts;
    const hostsFile = Mounts.find(({ Destination }) => Destination === '/etc/hosts')?.Source;
    if (!State.Running || address === undefined || hostsFile === undefined) throw notUp();
    return {
      dyno,
      container: container.id,
      pid: State.Pid,
      address,
      hostname: Config.Hostname.replace('\0', ''),
      hostsFile,
      tunnel: tunnelRule({
        setting: spec.container?.needsTunnel,
        isChecked: spec.lender?.isChecked === true,
        managesNetwork: managesNetwork(HostConfig),
        env: Config.Env,
      }),
    };
  }

  async untilArmed(spec: DynoSpec, guard: string): Promise<void> {
    const container = this.#parts.engine.getContainer(guard);
    const deadline = performance.now() + TUNNEL_SECONDS * 1_000;
    while (performance.now() < deadline) {
      const said = await within(ASK_MS_MAX, 'a request for container logs', container.logs({ stdout: true }));
      this.#mustLend(spec);
      if (said.includes(ARMED)) return;
      if (said.includes(FAILED)) throw await notGuarded(container);
      await sleep(POLL_MS);
    }
    throw new PlatformError(
      'unavailable',
      `This dyno uses the network of another dyno, which set up no tunnel within ${TUNNEL_SECONDS} seconds. If the other dyno is not a VPN client, give this one the container setting tunnel=false`,
    );
  }

  async hasUnaskedTunnel(dyno: DynoSpec['dyno']): Promise<boolean> {
    for (const { Id, Labels } of await ownContainers(this.#parts)) {
      if (Labels[LABEL.lender] !== dyno) continue;
      const logs = this.#parts.engine.getContainer(Id).logs({ stdout: true });
      if ((await within(ASK_MS_MAX, 'a request for container logs', logs)).includes(TUNNELLED)) return true;
    }
    return false;
  }

  /** Resolves once no sidecar of this dyno runs or can start. Does nothing for a dyno that is not a lender. */
  async stopAll(dyno: DynoSpec['dyno'], how: 'gently' | 'now'): Promise<void> {
    const lender = this.#dynos.get(dyno);
    if (lender?.parts.isLender !== true) return;
    this.#closed.add(lender);
    const { engine } = this.#parts;
    const all = await ownContainers(this.#parts);
    const guards = all.filter(({ Labels }) => Labels[LABEL.lender] === dyno).map(({ Id }) => Id);
    const sidecars = all.filter(
      ({ Labels, State }) => isAlive(State) && guards.includes(Labels[LABEL.networkHolder] ?? ''),
    );
    await Promise.all(sidecars.map(({ Id }) => this.#stop(Id, how === 'gently' ? STOP_SECONDS : 0)));
    for (const guard of guards) {
      const isStarting = !sidecars.some(({ Labels }) => Labels[LABEL.networkHolder] === guard);
      // On SIGTERM the guard cuts the network, in case its sidecar has started meanwhile.
      if (isStarting) await this.#stop(guard, STOP_SECONDS);
      else await removeContainer(engine, guard);
    }
  }

  async #stop(id: string, seconds: number): Promise<void> {
    const stopping = this.#parts.engine.getContainer(id).stop({ t: seconds });
    await within(ASK_MS_MAX, 'a request to stop a container', unlessGone(stopping));
  }

  #mustLend({ lender }: DynoSpec): ReturnType<KnownDynos['mustRun']> {
    const running = lender === undefined ? null : this.#dynos.running(lender.dyno);
    if (running?.parts.isLender !== true || this.#closed.has(running)) throw notUp();
    return running;
  }
}

async function notGuarded(guard: Container): Promise<PlatformError> {
  const logs = guard.logs({ stderr: true, tail: REASON_LINES_MAX });
  let said = '';
  new Frames((bytes) => void (said += bytes.toString())).push(
    await within(ASK_MS_MAX, 'a request for container logs', logs),
  );
  return new PlatformError(
    'unavailable',
    `This dyno did not start, because Kith could not block the ways around its VPN's tunnel: ${said.trim().replaceAll('\n', '; ')}`,
    { hint: "Check the VPN's routes. If `ip` is missing, add the package iproute2 to the stack" },
  );
}

function notUp(): PlatformError {
  return new PlatformError(
    'unavailable',
    'This dyno uses the network of another dyno, which is not up on this host',
  );
}
