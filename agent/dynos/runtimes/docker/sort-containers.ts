import type { ContainerInfo } from 'dockerode';
import { networkHolderIdOf, networkHolderOf, type NetworkHolder } from './networks/network-holders.ts';
import { LABEL } from './labels.ts';

export type SortedContainers = {
  readonly dynos: readonly ContainerInfo[];
  /** Running holders that have no dyno and are not in the pool. */
  readonly idleNetworkHolders: readonly NetworkHolder[];
  /** Containers that were never fully set up, or whose dyno is gone. */
  readonly strays: readonly ContainerInfo[];
};

type Known = {
  readonly network: string;
  isWanted(dyno: ContainerInfo): boolean;
  isSpare(holderId: string): boolean;
};

/** Classifies this peer's containers for housekeeping. */
export function sortContainers(infos: readonly ContainerInfo[], known: Known): SortedContainers {
  const dynos = infos.filter((info) => info.Labels[LABEL.role] === 'dyno' && known.isWanted(info));
  const taken = new Set([
    ...dynos.map(({ Id }) => Id),
    ...dynos.map(({ Labels }) => networkHolderIdOf(Labels)),
  ]);
  const others = infos.filter(({ Id }) => !taken.has(Id) && !known.isSpare(Id));
  const idle = others.flatMap((info) => {
    const isReusable = info.Labels[LABEL.role] === 'berth' && info.Labels[LABEL.guard] === undefined;
    const networkHolder = isReusable ? networkHolderOf(info, known.network) : null;
    return networkHolder === null ? [] : [networkHolder];
  });
  const idleIds = new Set(idle.map(({ id }) => id));
  return { dynos, idleNetworkHolders: idle, strays: others.filter(({ Id }) => !idleIds.has(Id)) };
}
