import type { BlobId, PeerId } from '../../ids.ts';
import { unitOf } from '../../prng.ts';

export type HeldBlob = {
  readonly id: BlobId;
  readonly bytes: number;
  /** When the blob arrived, in wall ms by this host's clock. */
  readonly since: number;
};

export type CollectInput = {
  readonly me: PeerId;
  readonly held: readonly HeldBlob[];
  /** Blobs that the ledger still needs: see `blobsInReach`. */
  readonly inReach: ReadonlySet<string>;
  /** Blobs that local dynos are running, or would use at their next start. */
  readonly inUse: ReadonlySet<string>;
  /** See `successorsOf`. */
  readonly successors?: ReadonlyMap<BlobId, BlobId>;
  /** Other live peers that hold a blob. */
  readonly holders: (blob: BlobId) => readonly PeerId[];
  /** Above this total size, blobs with enough copies on other peers are removed. */
  readonly budgetBytes: number;
  /** Wall ms. */
  readonly now: number;
};

/**
 * Grace period for unreferenced blobs. A slug is stored before its release is written, and a peer that was offline
 * learns late which blobs are needed.
 */
export const UNKNOWN_KEPT_MS = 24 * 3_600_000;
/** Minimum number of live peers that must keep a needed blob before this peer drops its copy. */
const COPIES_MIN = 3;

/**
 * Selects the blobs that this peer may remove: unneeded blobs that are superseded or a day old and, while over budget,
 * the oldest blobs that enough other peers keep. The blob's id determines which peers keep it, so two peers that
 * collect at the same time never rely on each other's copy.
 */
export function blobsToRemove(input: CollectInput): readonly BlobId[] {
  const { held, inReach, inUse, budgetBytes, now } = input;
  const isNeeded = ({ id }: HeldBlob): boolean => inReach.has(id) || inUse.has(id);
  const arrivals = new Map(held.map(({ id, since }) => [id, since]));
  // A blob that arrived after its successor was built again, and may be about to be released.
  const isSuperseded = ({ id, since }: HeldBlob): boolean =>
    since < (arrivals.get(input.successors?.get(id) ?? id) ?? since);
  const unknown = held.filter(
    (blob) => !isNeeded(blob) && (now - blob.since >= UNKNOWN_KEPT_MS || isSuperseded(blob)),
  );
  let bytes = held.reduce((sum, blob) => sum + blob.bytes, 0);
  for (const blob of unknown) bytes -= blob.bytes;
  const removed = unknown.map(({ id }) => id);
  for (const blob of held.filter(isNeeded).sort(oldestFirst)) {
    if (bytes <= budgetBytes) break;
    if (inUse.has(blob.id) || !isSpare(input, blob.id)) continue;
    removed.push(blob.id);
    bytes -= blob.bytes;
  }
  return removed;
}

function isSpare({ me, holders }: CollectInput, blob: BlobId): boolean {
  const before = holders(blob).filter((peer) => peer !== me && compareKeepers(blob, peer, me) < 0);
  return before.length >= COPIES_MIN;
}

function compareKeepers(blob: BlobId, a: PeerId, b: PeerId): number {
  return unitOf(`${blob} ${a}`) - unitOf(`${blob} ${b}`) || (a < b ? -1 : 1);
}

function oldestFirst(a: HeldBlob, b: HeldBlob): number {
  return a.since - b.since || (a.id < b.id ? -1 : 1);
}
