import { DEFAULT_SIZE } from '../../dyno-sizes.ts';
import { reservedBy, unreservedIn } from '../../limits/memory-use.ts';
import { PlatformError } from '../../errors.ts';
import type { PeerFacts } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';
import { diskTrouble } from '../../limits/disk-need.ts';
import type { ServerKind } from '../servers.ts';

/** A live host. `hasPrograms` is null if it did not say whether it has the server's programs. */
export type ServerHost = {
  readonly facts: Pick<
    PeerFacts,
    'peer' | 'name' | 'draining' | 'runtimeDown' | 'disk' | 'capacity' | 'dynos'
  >;
  readonly hasPrograms: boolean | null;
};

const PACKAGES = { postgresql: 'postgresql', redis: 'redis-server' } as const;

/**
 * The suitable host with the most unreserved memory, which keeps the data off a small board.
 * @throws PlatformError that says what each host lacks
 */
export function chooseHost(kind: ServerKind, hosts: readonly ServerHost[]): PeerId {
  const [best] = hosts
    .filter((host) => obstacleOf(kind, host) === null)
    .sort(
      (a, b) =>
        Number(b.hasPrograms) - Number(a.hasPrograms) ||
        unusedMiB(b) - unusedMiB(a) ||
        (a.facts.peer < b.facts.peer ? -1 : 1),
    );
  if (best !== undefined) return best.facts.peer;
  const reasons = hosts.map((host) => `${host.facts.name} ${obstacleOf(kind, host)}`).sort();
  throw new PlatformError(
    'setup_failed',
    `No host can run the server of ${kind.provider}: ${reasons.join(', ')}`,
    {
      hint: `Fix that on one host and try again, or use your own server: kith providers:set ${kind.provider} server`,
    },
  );
}

function obstacleOf({ engine }: ServerKind, host: ServerHost): string | null {
  const { draining, runtimeDown, disk } = host.facts;
  if (host.hasPrograms === false) return `lacks the package ${PACKAGES[engine]}`;
  if (draining) return 'is draining';
  if (runtimeDown !== undefined) return 'cannot start dynos';
  if (diskTrouble(disk) !== null) return 'cannot write to its disk';
  return spareMiB(host) < DEFAULT_SIZE.memoryMiB
    ? `has no room for a dyno of ${DEFAULT_SIZE.memoryMiB} MiB`
    : null;
}

function unusedMiB(host: ServerHost): number {
  return spareMiB(host) - unreservedIn(host.facts.dynos);
}

function spareMiB({ facts }: ServerHost): number {
  return facts.dynos.reduce((spare, dyno) => spare - reservedBy(dyno), facts.capacity.memoryMiB);
}
