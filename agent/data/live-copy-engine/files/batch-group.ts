/*
 * The batches in a journal are applied as one, because the syncs are the same for a batch of any length. A group that is
 * planned again after a crash is never shorter than before, so its first half can be repeated.
 */
import { type Change, type Extent, readChanges } from './changes.ts';
import type { FileIndex } from './file-index.ts';

export type StoredBatch = Extent & { readonly token: string };
export type Group = {
  readonly changes: readonly Change[];
  /** The same changes with their data. */
  readonly entries: Iterable<readonly [Change, Buffer]>;
  /** Of the first batch and of the last. */
  readonly tokens: readonly [string, string];
};

/** These bound the memory, and the room that the files need before the journal shrinks. */
const GROUP_BYTES = 16 * 1024 ** 2;
const GROUP_CHANGES = 20_000;
/** Every file system takes such a name. eCryptfs has the lowest limit. */
const PLAIN_NAME = /^[ -~]{1,143}$/;
const GROWTH_BYTES_MAX = 1024 ** 3;

/** Reads the next group, and checks its sums. `count` says how many of the batches it has. */
export function readGroup(
  fd: number,
  batches: readonly StoredBatch[],
  index: FileIndex,
): Group & { readonly count: number } {
  const token = index.fact('token');
  const halfDone = batches.findIndex((batch) => batch.token === token) + 1;
  const changes: Change[] = [];
  const forgotten = new Set<number>();
  let [count, bytes] = [0, 0];
  for (const batch of halfDone > 0 ? batches.slice(0, halfDone) : batches) {
    const mayEnd = count > 0 && halfDone === 0;
    if (mayEnd && (bytes + batch.bytes > GROUP_BYTES || changes.length >= GROUP_CHANGES)) break;
    const next = Array.from(readChanges(fd, batch), ([change]) => change);
    // What an unclear change replaces must be on the disk to be saved. A restarted writer may use an id again.
    if (mayEnd && next.some(({ id, isUnclear }) => isUnclear === true || forgotten.has(id))) break;
    for (const change of next) {
      changes.push(change);
      if (change.tag === 'forget') forgotten.add(change.id);
    }
    count += 1;
    bytes += batch.bytes;
  }
  const members = batches.slice(0, count);
  return {
    count,
    changes,
    entries: members
      .values()
      .flatMap(({ offset, bytes: length }) => readChanges(fd, { offset, bytes: length })),
    tokens: [members[0]?.token ?? token, members.at(-1)?.token ?? token],
  };
}

/** False if this file system might refuse the change, or if a user must hear of it. Neither may wait for a failover. */
export function canWait(change: Change, index: FileIndex): boolean {
  if (change.isUnclear === true) return false;
  if (change.tag === 'link') return PLAIN_NAME.test(change.name);
  return change.tag !== 'size' || change.size - (index.node(change.id)?.size ?? 0) < GROWTH_BYTES_MAX;
}
