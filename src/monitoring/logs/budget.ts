import type { Segment } from './segment.ts';

const MIB = 1024 ** 2;
/** The minimum is for a full disk, whose cause may be in the logs. */
const BUDGET_BYTES = { min: 16 * MIB, max: 1024 * MIB };
const DISK_BLOCK_BYTES = 4096;
/** Text that packs better is charged as if it did not. That limits the number of files, and the time of a search. */
const RATIO_MAX = 16;

/**
 * Logs take at most a quarter of the space that would be free above the disk's reserve without them.
 * @param roomBytes the free space above the reserve; negative once that is in use
 */
export function logBudgetBytes(roomBytes: number, usedBytes: number): number {
  return Math.min(BUDGET_BYTES.max, Math.max(BUDGET_BYTES.min, (roomBytes + usedBytes) / 4));
}

/**
 * The segments to delete. Each is the oldest of the largest lane of the largest app, so a flood displaces only itself.
 * @param apps the segments of each app, oldest first
 */
export function overBudget(apps: readonly (readonly Segment[])[], budgetBytes: number): ReadonlySet<Segment> {
  const shares = apps.map((all) => ({
    bytes: costOf(all),
    lanes: [...Map.groupBy(all, ({ lane }) => lane).values()].map((segments) => ({
      segments,
      bytes: costOf(segments),
    })),
  }));
  const excess = new Set<Segment>();
  for (let total = shares.reduce((sum, { bytes }) => sum + bytes, 0); total > budgetBytes;) {
    const app = largest(shares);
    const lane = largest(app.lanes);
    const oldest = lane.segments.shift();
    if (oldest === undefined) break;
    const bytes = costOf([oldest]);
    excess.add(oldest);
    lane.bytes -= bytes;
    app.bytes -= bytes;
    total -= bytes;
  }
  return excess;
}

function costOf(segments: readonly Segment[]): number {
  let blocks = 0;
  for (const { packedBytes, rawBytes } of segments)
    blocks += Math.ceil(Math.max(packedBytes ?? rawBytes, rawBytes / RATIO_MAX) / DISK_BLOCK_BYTES);
  return blocks * DISK_BLOCK_BYTES;
}

function largest<Share extends { readonly bytes: number }>(shares: readonly Share[]): Share {
  return shares.reduce((a, b) => (b.bytes > a.bytes ? b : a));
}
