import { DAY_MS } from '../../durations.ts';
import { DEFAULT_HISTORY } from '../../ledger/wal-history/history-types.ts';
import { changedSetting } from '../../lib/changed-setting.ts';
import { formatTime } from '../../lib/text/zoned-time.ts';
import { formatSize } from '../../lib/text/format-size.ts';

const MIB = 1024 ** 2;

/** The base backups and WAL of a PostgreSQL server. */
export type HistoryResource = {
  readonly server: { readonly id: string; readonly name: string };
  readonly enabled: boolean;
  /** Null if Kith chooses the host. */
  readonly target: string | null;
  /** The first receives new WAL. */
  readonly locations: readonly string[];
  readonly days: number;
  readonly budget_bytes: number;
  /** The budget if none is set. */
  readonly default_budget_bytes?: number;
  readonly bytes: number;
  /** The times that a rollback can reach, oldest first. Between them are gaps. */
  readonly periods: readonly { readonly from: string; readonly to: string }[];
  readonly problems: readonly string[];
  /** The answering peer's clock, which the periods use. */
  readonly now: string;
  /** What the change that was just made deletes. */
  readonly notes?: readonly string[];
};

export type RollbackResource = {
  readonly to: string;
  readonly time_zone: string;
  /** The add-on that got the data. Null if the time was only checked. */
  readonly into: { readonly id: string; readonly name: string } | null;
  /** The time just before the load. A rollback to it undoes this one. */
  readonly undo_to: string | null;
  /** How far the server's clock was ahead of the client's. */
  readonly server_ahead_ms: number;
};

/** What lower limits delete, or null. A limit that is null has its default, and one that is undefined stays. */
export function historyLoss(
  history: HistoryResource,
  change: { readonly days?: number | null | undefined; readonly budget_mb?: number | null | undefined },
): string | null {
  const [oldest] = history.periods;
  if (oldest === undefined) return null;
  const days = changedSetting(change.days, history.days, DEFAULT_HISTORY.days);
  const since = Date.parse(history.now) - days * DAY_MS;
  const budgetBytes =
    change.budget_mb === null ? history.default_budget_bytes : change.budget_mb && change.budget_mb * MIB;
  const begins = `It now begins at ${formatTime(Date.parse(oldest.from), 'UTC')}`;
  if (budgetBytes !== undefined && budgetBytes < Math.min(history.bytes, history.budget_bytes))
    return `This deletes the oldest ${formatSize(history.bytes - budgetBytes)} or more of the rollback history. ${begins}`;
  return days < history.days && Date.parse(oldest.from) < since
    ? `This deletes the rollback history from before ${formatTime(since, 'UTC')}. ${begins}`
    : null;
}
