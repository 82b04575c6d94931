import { PlatformError } from '../../errors.ts';
import type { PeerFacts } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import type { Span } from './span-types.ts';
import { holdersOf, writerOf } from '../../ledger/volumes/holders.ts';
import { bestFirst, nearTo } from '../../hosts/nearness/best-first.ts';
import { placesOf } from '../../hosts/nearness/places.ts';
import { FLOOR_MIB } from '../../lib/limits/disk-need.ts';

export function scratchMiB({ baseBytes, start, end }: Span): number {
  return Math.ceil((baseBytes + end - start) / 1024 ** 2);
}

/** The hosts for a scratch server, best first. Those with a copy are known to have PostgreSQL. */
export function scratchHosts(
  volume: Volume,
  peers: readonly PeerStatus[],
  neededMiB: number,
  action: string = 'roll back',
): readonly PeerId[] {
  const primary = peers.find(({ peer }) => peer === writerOf(volume))?.facts;
  const rank = ({ peer }: PeerFacts): number => holdersOf(volume).findIndex((each) => each.peer === peer);
  const able = liveFacts(peers).filter(
    (host) => host.arch === primary?.arch && host.runtime === primary.runtime && hasRoom(host, neededMiB),
  );
  if (able.length > 0) return bestFirst(able, [rank, nearTo(placesOf(peers), [writerOf(volume)])]);
  throw new PlatformError(
    'disk_full',
    `Cannot ${action}: no host with the server's architecture and runtime has ${neededMiB + FLOOR_MIB} MiB of free disk space`,
    { hint: 'See `kith peers`' },
  );
}

/** A load in place also needs the room, because the old rows stay until it commits. */
export function mustFitLoad(
  volume: Volume,
  peers: readonly PeerStatus[],
  neededMiB: number,
  action: string = 'roll back',
): void {
  const full = liveFacts(peers).find(
    (host) => holdersOf(volume).some(({ peer }) => peer === host.peer) && !hasRoom(host, neededMiB),
  );
  if (full === undefined) return;
  throw new PlatformError(
    'disk_full',
    `Cannot ${action}: "${full.name}" needs ${neededMiB + FLOOR_MIB} MiB of free disk space for a second copy of the database, and has ${full.disk?.freeMiB}`,
    { hint: 'Free some space on that host' },
  );
}

function liveFacts(peers: readonly PeerStatus[]): readonly PeerFacts[] {
  return peers.flatMap(({ verdict, facts }) =>
    verdict === 'down' || verdict === 'gone' ? [] : (facts ?? []),
  );
}

function hasRoom({ disk }: PeerFacts, neededMiB: number): boolean {
  return (disk?.freeMiB ?? Infinity) >= neededMiB + FLOOR_MIB;
}
