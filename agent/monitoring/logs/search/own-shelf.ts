import type { AppId, PeerId } from '../../../../src/ids.ts';
import type { Reach } from '../../../../src/monitoring/logs/findings.ts';
import type { LogFilter } from '../../../../src/monitoring/logs/line.ts';
import type { LogQuery } from '../../../../src/monitoring/logs/query-types.ts';
import { lanesFor, type Segment } from '../../../../src/monitoring/logs/segment.ts';
import { unlessLate } from '../../../lib/waiting/unless-late.ts';
import { cutsOf } from '../files/cuts.ts';
import { expiryOf, type KeptLog } from '../files/upkeep.ts';
import type { RingStore } from '../ring-store.ts';
import { blocksOf, ringShelf, type Block, type Shelf } from './shelf.ts';

const WRITE_MS_MAX = 2_000;
const PLAUSIBLE_US_MIN = Date.UTC(2020, 0) * 1_000;

/** The ring supplies the latest lines, which a flood or a full disk may keep from the files. Segments supply the rest. */
export async function ownShelf(store: RingStore, peer: PeerId, app: AppId, query: LogQuery): Promise<Shelf> {
  const log = store.logOf(app);
  const latest = log?.ring.after(-1) ?? [];
  const ringSeq = latest[0]?.seq ?? Infinity;
  if (store.retentionMs !== null) await unlessLate(store.flush(), WRITE_MS_MAX);
  const expiry = expiryOf(store);
  if (log === null || expiry === null)
    return ringShelf(peer, latest, (latest[0]?.seq ?? 1) > 1 ? 'space' : undefined);
  const { files } = log;
  const cuts = await cutsOf(files);
  const all = [...files.segments];
  const hasExpired = expiry.ofLines(all);
  const segments = all.filter((segment) => !expiry.hasExpired(segment));
  const ring = blocksOf(latest.filter((line) => !hasExpired(line)));
  const stored = segments
    .filter(({ firstSeq }) => firstSeq < ringSeq)
    .map((each): Block => ({
      minUs: each.minUs,
      maxUs: each.maxUs,
      firstSeq: each.firstSeq,
      lastSeq: each.lastSeq,
      lane: each.lane,
      read: async () => (await files.read(each)) ?? Buffer.alloc(0),
    }));

  const reach = (): Reach => {
    const isAsked = lanesFor(query);
    const leftOut = leftOutOf(log, segments, ringSeq, query);
    const beginUs = ({ minUs, firstSeq }: Segment): number =>
      hasExpired({ timeUs: minUs, seq: firstSeq }) ? expiry.horizonUs : minUs;
    const asked = [...cuts].filter(([lane]) => isAsked(lane));
    const oldestUs = (some: readonly Segment[]): number => {
      const times = [...some.map(beginUs), ...ring.map(({ minUs }) => minUs)].sort((a, b) => a - b);
      // The lines of a boot in 1970 do not make the log reach back that far.
      return times.find((us) => us >= PLAUSIBLE_US_MIN) ?? times[0] ?? Infinity;
    };
    const short = asked.filter(([, { by, untilUs }]) => by === 'space' && untilUs >= expiry.horizonUs);
    const sinceUs = Math.max(
      oldestUs(segments),
      ...short.map(([lane, { untilUs }]) =>
        Math.min(untilUs + 1, oldestUs(segments.filter((each) => each.lane === lane))),
      ),
    );
    const common = { sinceUs: sinceUs === Infinity ? null : sinceUs, ...(leftOut > 0 && { leftOut }) };
    if (short.length > 0)
      return {
        ...common,
        cutBy: 'space',
        cutTypes: [...new Set(short.map(([lane]) => lane.replace(/.*\./, '')))],
      };
    const isAged = asked.length > 0 || all.some((each) => beginUs(each) !== each.minUs);
    return isAged ? { ...common, cutBy: 'age' } : common;
  };
  const blocks = (filter: LogFilter): readonly Block[] => {
    const isAsked = lanesFor(filter);
    return [...stored.filter(({ lane }) => isAsked(lane)), ...ring];
  };
  return {
    peer,
    blocks,
    reach,
    shows: (block, row) => block === ring[0] || (row.seq < ringSeq && !hasExpired(row)),
  };
}

function leftOutOf(
  { files }: KeptLog,
  segments: readonly Segment[],
  ringSeq: number,
  query: LogQuery,
): number {
  const { sinceUs = 0, untilUs = Infinity } = query;
  const isAsked = lanesFor(query);
  /** The lines that a segment lacks may be from any time after the lane's previous segment. */
  const endsUs = new Map<string, number>();
  let count = 0;
  for (const segment of segments) {
    const { lane, minUs, maxUs, leftOut, lines } = segment;
    if (maxUs >= sinceUs && Math.min(minUs, endsUs.get(lane) ?? 0) <= untilUs && isAsked(lane))
      count += leftOut + (files.damaged.has(segment) ? lines : 0);
    endsUs.set(lane, maxUs);
  }
  for (const [lane, writer] of files.lanes)
    if (isAsked(lane) && (endsUs.get(lane) ?? 0) <= untilUs) count += writer.missingBefore(ringSeq);
  return count;
}
