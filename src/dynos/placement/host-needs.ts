import type { PeerFacts } from '../../facts.ts';
import type { ContainerRules } from '../../ledger/containers/container-of.ts';
import { folderObstacle } from '../../lib/reports/folder-state.ts';
import { privilegesOf } from '../../ledger/containers/privileges.ts';
import { lacksLender } from './shared-networks.ts';

/** Why a host cannot give a container its privileges, as words that follow the host's name. Null if it can. */
export function unmetNeed(
  facts: PeerFacts,
  container: Pick<ContainerRules, 'privileges' | 'isOffline'> | null | undefined,
): string | null {
  if (!container || (container.privileges === undefined && container.isOffline !== true)) return null;
  if (lacksLender(facts, container)) return 'is not running the dyno whose network it shares';
  const { gpus = 0 } = facts;
  if (gpus >= gpusNeeded(container)) return null;
  return gpus === 0 ? 'has no NVIDIA GPU that Docker can use' : 'has too few GPUs';
}

/** Like `unmetNeed`, for a new dyno. It also needs its host folders to be ready. */
export function whyNoStart(
  facts: PeerFacts,
  container: Pick<ContainerRules, 'privileges'> | null | undefined,
): string | null {
  return unmetNeed(facts, container) ?? folderObstacle(facts, container);
}

export function gpusNeeded(container: Pick<ContainerRules, 'privileges'>): number {
  const [asked] = privilegesOf(container, 'gpus');
  if (asked === undefined) return 0;
  const [, ids] = asked.which.split('=');
  if (ids === undefined) return Number(asked.which) || 1;
  // An id is an index or a UUID.
  return Math.max(...ids.split(',').map((id) => (Number(id) || 0) + 1));
}
