/** Nothing can listen on port 0, so a replica of this address is idle. `services/redis/start` uses it too. */
export const NOWHERE = ['127.0.0.1', '0'] as const;

/**
 * A primary counts a follower until its last confirmation is 3 s old, and checks once a second. One more second covers
 * the rounding of `quietSeconds`.
 */
const FENCED_AFTER_SECONDS = 5;

/** What `INFO` says about replication and writes. Valkey uses the same field names. */
export type ReplicationInfo = {
  readonly role: 'primary' | 'follower' | 'idle';
  /** Bytes of the replication stream. Redis forgets them at a restart. */
  readonly offset: number;
  /** The server can continue a stream without a full sync. */
  readonly canResume: boolean;
  /** A full sync has dropped the old data from memory, and has not loaded all of the new data. */
  readonly isPartial: boolean;
  /** False during any rewrite, because `INFO` does not single out the one that ends a full sync. */
  readonly isOnDisk: boolean;
  /** The files have all writes, and no rewrite is changing them. */
  readonly areFilesStill: boolean;
  /** What Redis believes its append-only files to hold. */
  readonly fileBytes: number;
  readonly isFsyncing: boolean;
  readonly cannotWrite: boolean;
  /** Names this process. */
  readonly runId: string;
  /** Counts the changes of the data. */
  readonly changes: number;
  /** The used part of `maxmemory`. */
  readonly memoryShare: number;
  readonly evicts: boolean;
  /** Counts the commands that failed for lack of memory. */
  readonly rejectedForMemory: number;
  readonly isCopying: boolean;
  readonly isStreaming: boolean;
  /** How long a streaming follower has heard nothing from its primary. */
  readonly unheardSeconds: number;
  /** How long this server has not been connected to a primary. */
  readonly quietSeconds: number;
  /** Changes with each full sync that this server sends. */
  readonly lastSync: string;
  readonly fullSyncs: number;
  readonly follower: { readonly offset: number; readonly lagSeconds: number } | null;
};

export function parseReplicationInfo(text: string): ReplicationInfo {
  const lines = `\n${text}\n`;
  const field = (name: string): string => {
    const at = lines.indexOf(`\n${name}:`);
    return at < 0 ? '' : lines.slice(at + name.length + 2, lines.indexOf('\n', at + 1)).trimEnd();
  };
  const isSet = (name: string): boolean => field(name) === '1';
  const follower = /^slave\d+:.*state=online,offset=(\d+),lag=(-?\d+)/m.exec(text);
  const replicaRole = field('master_port') === NOWHERE[1] ? 'idle' : 'follower';
  const role = field('role') === 'master' ? 'primary' : replicaRole;
  const canResume = isSet('repl_backlog_active');
  const downSeconds = Number(field('master_link_down_since_seconds'));
  const isOnDisk =
    !isSet('aof_rewrite_in_progress') &&
    !isSet('aof_rewrite_scheduled') &&
    field('aof_last_write_status') === 'ok';
  const usedBytes = Number(field('used_memory')) - Number(field('mem_not_counted_for_evict'));
  return {
    role,
    offset: canResume ? Number(field('master_repl_offset')) : 0,
    canResume,
    isPartial: isSet('loading') || (role !== 'primary' && !isSet('aof_enabled')),
    isOnDisk,
    areFilesStill: isOnDisk && field('aof_buffer_length') === '0',
    fileBytes: Number(field('aof_current_size')),
    isFsyncing: field('aof_pending_bio_fsync') !== '0',
    runId: field('run_id'),
    changes: Number(field('rdb_changes_since_last_save')),
    memoryShare: usedBytes / (Number(field('maxmemory')) || Infinity),
    evicts: field('maxmemory_policy') !== 'noeviction',
    rejectedForMemory: Number(field('errorstat_OOM').replace('count=', '')),
    cannotWrite: field('aof_last_write_status') === 'err',
    isCopying: isSet('master_sync_in_progress'),
    isStreaming: field('master_link_status') === 'up',
    unheardSeconds: Number(field('master_last_io_seconds_ago')),
    // -1 means never, but the previous process may have been connected.
    quietSeconds: downSeconds === -1 ? Number(field('uptime_in_seconds')) : downSeconds,
    lastSync: `${field('run_id')}-${field('sync_full')}`,
    fullSyncs: Number(field('sync_full')),
    follower: follower === null ? null : { offset: Number(follower[1]), lagSeconds: Number(follower[2]) },
  };
}

/** Whether a primary that waits for this server has stopped acknowledging writes. */
export function isOldPrimaryFenced({ role, quietSeconds }: ReplicationInfo): boolean {
  return role === 'idle' && quietSeconds >= FENCED_AFTER_SECONDS;
}
