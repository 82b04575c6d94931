import { PlatformError } from '../errors.ts';
import type { PeerFacts } from '../facts.ts';
import type { PeerStatus } from '../interfaces/local-peer.ts';
import { FORMAT_WITH_PRIVILEGES } from '../ledger/format.ts';

/** A peer that would count and run unsized dynos as Basic. Peers without Docker matter too, because all must rank alike. */
export function findSizingPeer(peers: readonly PeerStatus[]): PeerFacts | undefined {
  return peers.flatMap(({ facts }) => facts ?? []).find(({ format = 1 }) => format < FORMAT_WITH_PRIVILEGES);
}

export function mustKnowOwnLimits(peers: readonly PeerStatus[]): void {
  const older = findSizingPeer(peers);
  if (older === undefined) return;
  throw new PlatformError(
    'conflict',
    `Cannot set limits: "${older.name}" runs an older version of Kith, which knows only dyno sizes`,
    { hint: 'Upgrade that host first: see `kith help upgrade`' },
  );
}
