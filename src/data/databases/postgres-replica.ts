import type { Order } from '../roles/replica-types.ts';

export type LeadOrder = Extract<Order, { readonly tag: 'lead' }>;

/** A follower's slot. `flushed` and `repliedAt` are null unless the follower itself streams from it. */
export type Slot = {
  readonly follower: string;
  readonly isLost: boolean;
  readonly isSync: boolean;
  readonly flushed: number | null;
  readonly replayed: number | null;
  /** By the follower's clock, so only a change means something. */
  readonly repliedAt: string | null;
};

export type PrimaryRow = {
  readonly position: number;
  readonly awaited: string;
  /** The oldest WAL that the rollback history still needs, or null if there is no history. */
  readonly uncopiedFrom: number | null;
  readonly hasSafeSettings: boolean;
  readonly hasNewOverrides: boolean;
  readonly slots: readonly Slot[];
};

export type StandbyRow = {
  readonly position: number;
  readonly hasReceiver: boolean;
  readonly streamsAs: string | null;
  readonly needsRepair: boolean;
};

/** When the follower last answered, and last confirmed something or had nothing to confirm. Times are in ms. */
export type Signs = {
  readonly slot: Slot;
  /** The first position that it was seen to confirm. It may lack the segments before that. */
  readonly joinedAt: number;
  readonly isBehind: boolean;
  readonly heardAt: number;
  readonly confirmedAt: number;
  /** A position of the primary, renewed once the follower has confirmed it. */
  readonly mark: { readonly position: number; readonly at: number };
};

export const HISTORY_SLOT = 'kith_history';

/** A follower may be this far behind before the time counts as silence. Every commit waits that long. */
const BEHIND_MS = 2_000;
const WAL_PAGE_BYTES = 8_192;

/** See `services/postgresql/replication/overrides`. */
const OVERRIDES_DIFFER = `(md5(coalesce(pg_read_binary_file('postgresql.auto.conf', 0, 1000000, true), '')) IS DISTINCT FROM
  (SELECT shobj_description(oid, 'pg_tablespace') FROM pg_tablespace WHERE spcname = 'pg_global'))`;

/** Returns no row on a standby. */
export const PRIMARY_QUERY = `
SELECT (pg_current_wal_flush_lsn() - '0/0')::float8 AS position, current_setting('synchronous_standby_names') AS awaited,
  current_setting('synchronous_commit') = 'on' AND current_setting('restart_after_crash') = 'off'
    AND current_setting('fsync') = 'on' AND current_setting('full_page_writes') = 'on'
    AND pg_size_bytes(current_setting('max_slot_wal_keep_size')) = pg_size_bytes(current_setting('kith.slot_cap')) AS "hasSafeSettings",
  ${OVERRIDES_DIFFER} AS "hasNewOverrides",
  (SELECT (restart_lsn - '0/0')::float8 FROM pg_replication_slots WHERE slot_name = '${HISTORY_SLOT}') AS "uncopiedFrom",
  (SELECT coalesce(json_agg(slot), '[]') FROM (
    SELECT follower, wal_status IS NOT DISTINCT FROM 'lost' AS "isLost", sync_state IS NOT DISTINCT FROM 'sync' AS "isSync",
      flush_lsn - '0/0' AS flushed, replay_lsn - '0/0' AS replayed, reply_time AS "repliedAt"
    FROM pg_replication_slots CROSS JOIN substring(slot_name FROM '^kith_follower_(.*)') follower
    LEFT JOIN pg_stat_replication ON pid = active_pid AND application_name = follower
    WHERE follower IS NOT NULL) slot) AS slots
WHERE NOT pg_is_in_recovery()`;

/** Returns no row on a primary. */
export const STANDBY_QUERY = `
SELECT (greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) - '0/0')::float8 AS position,
  EXISTS (SELECT FROM pg_stat_wal_receiver) AS "hasReceiver",
  (SELECT substring(slot_name FROM '^kith_follower_(.*)') FROM pg_stat_wal_receiver WHERE status = 'streaming') AS "streamsAs",
  pg_is_wal_replay_paused() OR current_setting('restore_command') <> '' OR current_setting('fsync') = 'off'
    OR ${OVERRIDES_DIFFER} AS "needsRepair"
WHERE pg_is_in_recovery()`;

/** ALTER SYSTEM can override the script's settings at any time. */
export function hasSettingsOf(order: LeadOrder, row: PrimaryRow): boolean {
  const awaited = order.waits && order.follower !== null ? `"${order.follower}"` : '';
  return row.hasSafeSettings && row.awaited === awaited;
}

export function hasSlotsOf({ follower, former }: LeadOrder, row: PrimaryRow): boolean {
  const slots = row.slots.filter(
    (slot) => slot.follower === follower || slot.follower !== former || slot.isLost,
  );
  const count = follower === null ? 0 : 1;
  return slots.length === count && slots.every((slot) => slot.follower === follower && !slot.isLost);
}

/**
 * A restarted copy reports the end of its last whole record, so this never counts a part of a record. PostgreSQL splits
 * records only between pages (XLogSendPhysical in walsender.c), and replays only whole ones.
 */
export function confirmedBy({ flushed, replayed }: Slot, position: number): number {
  if (flushed === null) return 0;
  return Math.min(position, flushed, flushed % WAL_PAGE_BYTES === 0 ? (replayed ?? 0) : flushed);
}

export function noteSigns(before: Signs | null, slot: Slot, position: number, now: number): Signs {
  const isBehind = (slot.flushed ?? 0) < position;
  const mark = { position, at: now };
  if (before?.slot.follower !== slot.follower)
    return { slot, joinedAt: slot.flushed ?? 0, isBehind, heardAt: now, confirmedAt: now, mark };
  const isStuck = before.isBehind && slot.flushed === before.slot.flushed;
  return {
    slot,
    joinedAt: before.joinedAt,
    isBehind,
    heardAt: slot.repliedAt === before.slot.repliedAt ? before.heardAt : now,
    confirmedAt: isStuck ? before.confirmedAt : now,
    mark: (slot.flushed ?? 0) < before.mark.position ? before.mark : mark,
  };
}

/** A follower that makes progress, but too slowly, holds up commits as a silent one does. */
export function silenceOf({ heardAt, confirmedAt, mark }: Signs, now: number): number {
  return Math.round(now - Math.min(heardAt, confirmedAt, mark.at + BEHIND_MS));
}
