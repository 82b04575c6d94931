/*
 * How a cluster builds its own stack:
 *
 * 1. The installer of a new cluster, or `kith stack:build`, writes the op `stack.order`. No agent builds without one.
 * 2. For each architecture that lacks an ordered image, all peers choose the same builder from their facts. This is
 *    not a duty, because only some hosts can do it, and it must not move when a host joins.
 * 3. The builder tries a few times (agent/deploys/stack/stack-builder.ts). If it gives up, the next host takes over.
 * 4. The image spreads like an imported one, and the hosts switch to containers (agent/boot/stacks/follow-order.ts).
 *    Those of a new cluster have usually switched already (plan-helpers.ts).
 */
import type { PeerFacts, Verdict } from '../../facts.ts';
import type { View } from '../../ledger/view.ts';
import { DEFAULT_STACK, NEWEST_STACK, stackKey, STACKS, type StackSpec } from '../../stacks.ts';
import { needsDefault } from './host-stack.ts';

export type OrderHost = Pick<
  PeerFacts,
  'peer' | 'name' | 'arch' | 'runtime' | 'runtimeDown' | 'capacity' | 'docker'
>;
export type OrderPeer = { readonly verdict: Verdict; readonly facts: OrderHost | null };

/**
 * The `runtimeDown` of a host whose settings require Docker, until it has a stack.
 * Other agents compare this value, so it is part of the protocol and must not be reworded.
 */
export const NO_STACK = 'Docker has no stack image yet';
export const IMPORTING_STACK = 'Docker is importing the stack image';

/** The repository of Debian's base image. */
export const DEFAULT_BASE = 'debian';

export function runsContainers({ runtime, runtimeDown }: OrderHost): boolean {
  return runtime === 'docker' && runtimeDown !== NO_STACK;
}

/** Whether the host runs containers, but has no stack yet. */
export function runsOnlyImages({ docker }: Pick<OrderHost, 'docker'>): boolean {
  return docker?.lacksStack === true;
}

export function hasStack(host: OrderHost): boolean {
  return runsContainers(host) && !runsOnlyImages(host);
}

/** The stack that lets hosts switch from processes to containers; see `hostStack`. */
export function neededStack(view: View): StackSpec {
  return needsDefault(view) ? DEFAULT_STACK : NEWEST_STACK;
}

/** False if apps were deployed as processes after the order, and need a stack that it lacks. */
export function ordersContainers(view: View): boolean {
  return (
    view.stackOrder?.stacks.some((name) => [DEFAULT_STACK.name, neededStack(view).name].includes(name)) ??
    false
  );
}

/** The next ordered stack to build for an architecture. */
export function missingStack({ stackOrder: order, stacks }: View, arch: string): StackSpec | undefined {
  return STACKS.find((stack) => {
    if (order?.stacks.includes(stack.name) !== true) return false;
    const image = stacks.get(stackKey(arch, stack));
    return image === undefined || order.replaces.includes(image.blob);
  });
}

export function canUseDocker({ docker }: Pick<OrderHost, 'docker'>): boolean {
  return ['usable', 'building', 'failed', 'switching'].includes(docker?.state ?? '');
}

export function hasGivenUp({ stackOrder }: View, { docker }: OrderHost): boolean {
  return docker?.state === 'failed' && docker.order === stackOrder?.id;
}

/** The host that began first, or else the one with the most memory. */
export function builderOf(view: View, peers: readonly OrderPeer[], arch: string): OrderHost | undefined {
  const began = ({ docker }: OrderHost): number =>
    (docker?.order === view.stackOrder?.id ? docker?.since : undefined) ?? Number.MAX_SAFE_INTEGER;
  return ableHosts(peers, arch)
    .filter((host) => !hasGivenUp(view, host))
    .sort((a, b) => began(a) - began(b))[0];
}

/** The hosts that can build for an architecture, with the most memory first. */
export function ableHosts(peers: readonly OrderPeer[], arch: string): readonly OrderHost[] {
  return peers
    .flatMap(({ verdict, facts }) => (verdict === 'down' || verdict === 'gone' ? [] : (facts ?? [])))
    .filter((host) => host.arch === arch && canUseDocker(host))
    .sort((a, b) => b.capacity.memoryMiB - a.capacity.memoryMiB || (a.peer < b.peer ? -1 : 1));
}
