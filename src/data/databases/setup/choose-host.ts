import type { ServerKind } from '../../../lib/databases/engines.ts';
import { DEFAULT_SIZE } from '../../../dyno-sizes.ts';
import { reservedBy, unreservedIn } from '../../../lib/limits/memory-use.ts';
import { PlatformError } from '../../../errors.ts';
import type { PeerFacts } from '../../../facts.ts';
import type { PeerId } from '../../../ids.ts';
import { diskTrouble } from '../../../lib/limits/disk-need.ts';
import { bestFirst, nearTo } from '../../../hosts/nearness/best-first.ts';
import { ANYWHERE, type NearApp } from '../../../hosts/nearness/near-app.ts';
import { ONE_PLACE, type Places } from '../../../hosts/nearness/places.ts';
import { hasRoomToGrow, keepsReserve } from '../../../lib/limits/disk-reserve.ts';

/** A live host. `hasPrograms` is null if it did not say whether it has the server's programs. */
export type ServerHost = {
  readonly facts: Pick<
    PeerFacts,
    | 'peer'
    | 'name'
    | 'arch'
    | 'runtime'
    | 'stacks'
    | 'format'
    | 'draining'
    | 'runtimeDown'
    | 'disk'
    | 'capacity'
    | 'dynos'
  >;
  readonly hasPrograms: boolean | null;
};

/** Without `memory`, the server reserves a dyno of the default size. */
type ServerNeed = ServerKind & {
  readonly memory?: { readonly limitMiB: number; readonly reservedMiB: number };
};

export type HostTest = (host: ServerHost) => boolean;

/**
 * Prefers a suitable host near the app, with a near partner for the follower. Then takes one with room to
 * grow and the most unreserved memory, which keeps the data off a small board.
 * @param runsScripts whether a host could run the server's first release
 * @throws PlatformError that says what each host lacks
 */
export function chooseHost(
  kind: ServerNeed,
  hosts: readonly ServerHost[],
  runsScripts: HostTest = () => true,
  near: NearApp = ANYWHERE,
): PeerId {
  const paired = pairedHosts(kind, hosts.filter(runsScripts));
  const pairedInPlace = pairedHosts(kind, paired, near.places);
  const able = hosts.flatMap((host) =>
    obstacleOf(kind, host) === null ? { peer: host.facts.peer, host } : [],
  );
  const [best] = bestFirst(able, [
    ({ host }) => host.hasPrograms === true,
    ({ host }) => runsScripts(host),
    ({ host }) => keepsReserve(host.facts.disk),
    // A second copy matters more than low latency, because other apps may come to share the server.
    ({ host }) => paired.includes(host),
    near.bound,
    ({ host }) => pairedInPlace.includes(host),
    near.running,
    // The largest place is the likeliest to have a witness too.
    nearTo(
      near.places,
      hosts.map(({ facts }) => facts.peer),
    ),
    ({ host }) =>
      mayGrowOn(
        host,
        able.map((each) => each.host),
      ),
    ({ host }) => unusedMiB(host),
  ]);
  if (best !== undefined) return best;
  const reasons = hosts.map((host) => `${host.facts.name} ${obstacleOf(kind, host)}`).sort();
  throw new PlatformError(
    'setup_failed',
    `No host can run the server of ${kind.provider}: ${reasons.join(', ')}`,
    {
      hint: `Fix that on one host and try again, or use your own server: kith providers:set ${kind.provider} server`,
    },
  );
}

/** Keeps the host that the user has contacted, unless it lacks room to grow, or only another architecture allows a follower. */
export function hostNear(kind: ServerNeed, hosts: readonly ServerHost[], self: PeerId): PeerId {
  const host = hosts.find(({ facts }) => facts.peer === self);
  const own = host?.facts.arch;
  const paired = pairedHosts(kind, hosts);
  const able = paired.length > 0 ? paired : hosts.filter((each) => obstacleOf(kind, each) === null);
  if (host !== undefined && !mayGrowOn(host, able)) return chooseHost(kind, able);
  return paired.length === 0 || paired.some(({ facts }) => facts.arch === (own ?? facts.arch))
    ? self
    : chooseHost(kind, paired);
}

/** The host of a related server, if the new one could fill up there, and no other host gives it a follower that it would lack. */
export function hostBeside(need: ServerNeed, hosts: readonly ServerHost[], peer: PeerId): PeerId | null {
  const paired = pairedHosts(need, hosts);
  const host = (paired.length > 0 ? paired : hosts).find(({ facts }) => facts.peer === peer);
  if (host === undefined || obstacleOf(need, host) !== null || !keepsReserve(host.facts.disk)) return null;
  return unusedMiB(host) >= (need.memory?.limitMiB ?? 0) ? peer : null;
}

/** A follower needs the architecture and runtime of its primary. */
function pairedHosts(
  kind: ServerNeed,
  hosts: readonly ServerHost[],
  places: Places = ONE_PLACE,
): readonly ServerHost[] {
  const able = hosts.filter((host) => obstacleOf(kind, host) === null);
  const groups = Map.groupBy(
    able,
    ({ facts }) => `${facts.arch} ${facts.runtime} ${places.get(facts.peer) ?? ''}`,
  );
  return [...groups.values()].filter((group) => group.length > 1).flat();
}

function obstacleOf({ package: name, isFetched, memory }: ServerNeed, host: ServerHost): string | null {
  const { draining, runtimeDown, disk } = host.facts;
  if (host.hasPrograms === false && !isFetched) return `lacks the package ${name}`;
  if (draining) return 'is draining';
  if (runtimeDown !== undefined) return 'cannot start dynos';
  if (diskTrouble(disk) !== null) return 'cannot write to its disk';
  const { limitMiB = DEFAULT_SIZE.memoryMiB, reservedMiB = limitMiB } = memory ?? {};
  return spareMiB(host) < reservedMiB || host.facts.capacity.memoryMiB < limitMiB
    ? `has no room for a dyno of ${limitMiB} MiB`
    : null;
}

function mayGrowOn({ facts }: ServerHost, able: readonly ServerHost[]): boolean {
  return hasRoomToGrow(
    facts.disk,
    able.map((each) => each.facts.disk),
  );
}

function unusedMiB(host: ServerHost): number {
  return spareMiB(host) - unreservedIn(host.facts.dynos);
}

function spareMiB({ facts }: ServerHost): number {
  return facts.dynos.reduce((spare, dyno) => spare - reservedBy(dyno), facts.capacity.memoryMiB);
}
