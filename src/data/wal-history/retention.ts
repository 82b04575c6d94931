import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { HistoryStore, HistoryWish } from '../../ledger/wal-history/history-types.ts';
import { mergePeriods } from './periods.ts';
import type { Catalogue, Ending, Period, Span, WalHead } from './span-types.ts';
import { driftMs, SKEW_MS_MIN } from '../../clock-skew.ts';
import { DAY_MS } from '../../durations.ts';
import { formatSize } from '../../lib/text/format-size.ts';

export type Limits = {
  readonly days: number;
  readonly budgetBytes: number;
  /** Nothing expires. */
  readonly isSpared?: boolean;
};

const MIB = 1024 ** 2;
const OUTSIDE_BUDGET_MIB = 20 * 1024;
/** These bound the time and disk space of a rollback, which reads all files of a span up to its time. */
const WAL_FILES_MAX = 3_000;
const WAL_BYTES_MAX = 1024 * MIB;
/** How long a gap counts as a problem after a new base backup has ended it. */
const GAP_NEWS_MS = 3_600_000;
/** The other endings are planned. */
const FAULTS: Partial<Record<Ending, string>> = {
  lost: 'the server was restored, or lacks WAL that was not copied in time',
  clock: "a host's clock jumped",
  diverged: 'the server went back to older data',
};

/** Each store gets the full budget, also an earlier one that waits to expire after a change of target. */
export function limitsOf(
  { days, budgetMiB }: HistoryWish,
  store: HistoryStore | undefined,
  peers: readonly PeerStatus[],
): Limits {
  const disk = peers.find(({ peer }) => store?.target.type === 'peer' && peer === store.keeper)?.facts?.disk;
  return {
    days,
    budgetBytes:
      (budgetMiB ?? (disk === undefined ? OUTSIDE_BUDGET_MIB : Math.floor(disk.totalMiB / 10))) * MIB,
  };
}

export function storedBytes(spans: readonly Span[]): number {
  return spans.reduce((sum, span) => sum + span.storedBaseBytes + span.storedWalBytes, 0);
}

/** Only whole spans expire, so each must stay a small part of the limits. */
export function needsBase(span: Span, head: WalHead, { days, budgetBytes }: Limits): boolean {
  return (
    span.ending !== null ||
    driftMs(head, span.skewMs) > SKEW_MS_MIN ||
    span.to - span.from > days * DAY_MS ||
    span.walFiles > WAL_FILES_MAX ||
    span.end - span.start > Math.max(2 * span.baseBytes, WAL_BYTES_MAX) ||
    span.storedWalBytes > Math.max(span.storedBaseBytes, budgetBytes / 4)
  );
}

/**
 * The present, if only the time that later spans cover had passed since the oldest one. A clock that is wrong from the
 * start, or weeks without power, then expire nothing.
 */
export function recordedTime([oldest, ...later]: readonly Period[]): number {
  const since = oldest?.to ?? 0;
  return mergePeriods(later, since).reduce((time, { from, to }) => time + to - from, since);
}

export function isExpired({ to }: Period, { days }: Limits, now: number): boolean {
  return to < now - days * DAY_MS;
}

/** Moves old spans to the trash. One that still receives WAL always stays. */
export function pruned(catalogue: Catalogue, limits: Limits, now: number): Catalogue {
  const [oldest, ...spans] = catalogue.spans;
  if (limits.isSpared === true) return catalogue;
  if (oldest === undefined || (spans.length === 0 && oldest.ending === null)) return catalogue;
  const isOld = isExpired(oldest, limits, now);
  // A large mistake can itself cause a new base backup, which must not displace the time before it.
  const isFresh = oldest.to > now - DAY_MS;
  const isOver = isFresh
    ? spans.length > 1 && storedBytes(spans) > 2 * limits.budgetBytes
    : spans.length > 0 && storedBytes(catalogue.spans) > limits.budgetBytes;
  if (!isOld && !isOver) return catalogue;
  return pruned(
    { ...catalogue, spans, trash: [...catalogue.trash, oldest], cutAt: isOld ? null : oldest.to },
    limits,
    now,
  );
}

/** What a user should know about a store that works. The text stays the same while the cause lasts. */
export function shortcoming(
  { spans, cutAt }: Catalogue,
  { days, budgetBytes }: Limits,
  now: number,
): string | null {
  const [before, last] = [spans.at(-2), spans.at(-1)];
  const fault = before?.ending == null ? undefined : FAULTS[before.ending];
  if (fault !== undefined && last !== undefined && now - last.from < GAP_NEWS_MS)
    return `It has a gap, because ${fault}. It continues from a new base backup`;
  const isTight = storedBytes(spans) > budgetBytes / 4 && cutAt !== null && cutAt > now - days * DAY_MS;
  if (!isTight && Math.max(storedBytes(spans), 2 * (last?.storedBaseBytes ?? 0)) <= budgetBytes) return null;
  return `Its budget of ${formatSize(budgetBytes)} is too small for ${days === 1 ? 'a day' : `${days} days`}`;
}
