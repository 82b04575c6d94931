import { PlatformError } from '../../errors.ts';
import type { PeerId } from '../../ids.ts';
import type { View } from '../../ledger/view.ts';
import { STACKS } from '../../stacks.ts';
import { hasImage } from './default-stack.ts';
import type { HostRuntime } from './runtime-types.ts';
import { needsDefault } from './host-stack.ts';
import {
  builderOf,
  canUseDocker,
  hasGivenUp,
  hasStack,
  runsOnlyImages,
  missingStack,
  NO_STACK,
  ordersContainers,
  runsContainers,
  type OrderHost,
  type OrderPeer,
} from './stack-order.ts';
import { restartsSoon } from './plan-helpers.ts';

const EARLY = 'runs ready-made images now, and your code and databases';
const WAIT_HINT = 'This takes some minutes. Follow it with `kith stack --wait`';

export function hostRuntimes(view: View, peers: readonly OrderPeer[]): readonly HostRuntime[] {
  return liveHosts(peers).map((host) => hostRuntime(view, peers, host));
}

function liveHosts(peers: readonly OrderPeer[]): readonly OrderHost[] {
  return peers
    .flatMap(({ verdict, facts }) => (verdict === 'alive' && facts?.docker !== undefined ? facts : []))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

function hasOnlyContainers(view: View): boolean {
  return ordersContainers(view) && !needsDefault(view);
}

/** The hosts that will get their first stack. Where apps run as processes already, builds go on meanwhile. */
function waitingHosts(view: View, peers: readonly OrderPeer[]): readonly OrderHost[] {
  const isNew = hasOnlyContainers(view);
  return liveHosts(peers).filter(
    (host) =>
      (runsOnlyImages(host) || (isNew && !runsContainers(host))) &&
      hostRuntime(view, peers, host).state === 'pending',
  );
}

/** Why a new database server must wait, or null. It gets the stack's version, and any host may have to follow it. */
export function awaitedStack(view: View, peers: readonly OrderPeer[]): PlatformError | null {
  const [waiting] = waitingHosts(view, peers);
  if (waiting === undefined) return null;
  const lacking = runsContainers(waiting) ? 'The stack is' : 'Containers are';
  const { message } = hostRuntime(view, peers, waiting);
  return new PlatformError('conflict', `${lacking} not ready yet. ${message}`, {
    hint: 'Try again after `kith stack --wait`',
  });
}

/** What a build on this peer waits for, or null. One that ran as a process would keep waiting hosts on processes. */
export function awaitedByBuild(view: View, peers: readonly OrderPeer[], self: PeerId): HostRuntime | null {
  const waiting = waitingHosts(view, peers);
  const isDocker = peers.some(({ facts }) => facts?.peer === self && runsContainers(facts));
  const host =
    waiting.find(({ peer }) => peer === self) ?? waiting.find((each) => !isDocker && !runsContainers(each));
  return host === undefined ? null : hostRuntime(view, peers, host);
}

/** Refuses an install on a peer that would lose it in a restart, or that may find no host with containers. */
export function mustNotAwaitContainers(view: View, peers: readonly OrderPeer[], self: PeerId): void {
  if (peers.some(({ facts }) => facts?.peer === self && runsContainers(facts))) return;
  const awaited = awaitedByBuild(view, peers, self);
  if (awaited === null) return;
  throw new PlatformError('conflict', `Containers are not ready yet. ${awaited.message}`, {
    hint: 'Nothing was changed. Try again when the page Hosts shows "Docker" for that host',
  });
}

function hostRuntime(view: View, peers: readonly OrderPeer[], host: OrderHost): HostRuntime {
  const { name, runtime, arch, docker } = host;
  const says = (state: HostRuntime['state'], text: string, hint: string | null = null): HostRuntime => ({
    name,
    runtime,
    state,
    message: `Host "${name}" ${text}`,
    ...((state === 'pending' || state === 'unused') && { predicate: text }),
    hint,
  });
  const waits = (text: string, progress: string | undefined): HostRuntime => ({
    ...says('pending', text, WAIT_HINT),
    ...(progress !== undefined && { progress }),
  });
  const [isDocker, isEarly] = [hasStack(host), runsOnlyImages(host)];
  const inDocker = isEarly ? 'runs only ready-made images' : 'runs no dynos';
  const without = runtime === 'docker' ? inDocker : 'runs dynos as processes';
  const runs = isDocker ? 'runs dynos in containers' : without;
  if (docker?.state === 'broken')
    return says(
      'broken',
      `${runs}. ${docker.detail}`,
      'Fix that, then run `sudo systemctl restart kith` there',
    );
  if (docker?.state === 'absent')
    return says(
      'settled',
      `${runs}. ${docker.detail}`,
      'For containers and the catalogue, install Docker and run `sudo kith service:install` there',
    );
  if (!canUseDocker(host)) return says('settled', `${runs}, because its settings say so`);
  if (restartsSoon(view, peers, host)) {
    const text = isEarly
      ? 'gets no stack, so it restarts its agent without containers'
      : 'is preparing Docker, and then restarts its agent to use containers';
    return { ...says('pending', text, WAIT_HINT), restarts: true };
  }
  const isOrdered = view.stackOrder !== null;
  const isStored = STACKS.some((each) => hasImage(view, arch, each));
  if (runtime === 'docker' && !isDocker && !isOrdered && !isStored)
    return says(
      'unused',
      `${runs}, because ${NO_STACK}`,
      'Run `kith stack:build` or `kith stack:import FILE`',
    );
  if (runtime !== 'docker' && !ordersContainers(view))
    return says(
      'unused',
      `${runs}, although it has Docker: ${isOrdered ? 'an app was deployed before the stack was ready' : docker?.detail}`,
      'To move dynos into containers, run `kith stack:build`',
    );
  const stack = missingStack(view, arch);
  // A host without a stack installs an imported one, even if the build of another is still running or has failed.
  const getsFirst = !isDocker && isStored && (isEarly || hasOnlyContainers(view));
  if (stack === undefined || getsFirst) {
    if (isDocker) return says('settled', `${runs}, because it has Docker and the stack`);
    const progress = docker?.installing === undefined ? '' : ` (${docker.installing})`;
    if (isEarly) return waits(`${EARLY} once it has installed the stack${progress}`, docker?.installing);
    const text = `is installing the stack${progress}, and then restarts its agent to use containers`;
    return { ...waits(text, docker?.installing), ...(getsFirst && { restarts: true }) };
  }
  const builder = builderOf(view, peers, arch);
  if (builder === undefined && hasGivenUp(view, host))
    return says(
      'failed',
      `${runs}, and cannot build the stack ${stack.name}: ${docker?.detail}`,
      `Fix that and run \`kith stack:build\`. Without internet access, use \`kith stack:import FILE\` with a stack of Debian ${stack.suite} for ${arch}`,
    );
  const step = builder?.docker?.state === 'building' ? builder.docker.detail : 'starting';
  const who = peers.length === 1 ? 'it has' : `"${builder?.name}" has`;
  const first = isEarly ? EARLY : 'will run dynos in containers';
  const then = isDocker ? `${runs}, and gets a new image` : first;
  return waits(`${then} once ${who} built the stack ${stack.name}: ${step}`, step);
}
