import { preciseDuration } from '../../lib/text/duration.ts';
import type { BlockerResource, OutlierResource, PostgresResource } from './postgres.ts';
import { formatSize } from '../../lib/text/format-size.ts';

const PIDS_MAX = 5;

/** The facts that `pg:info` and the dashboard share. */
export function describePostgres({
  version,
  bytes,
  connections,
  connection_limit: limit,
  logs_to_app,
}: PostgresResource): Readonly<Record<string, string | undefined>> {
  return {
    Version: `PostgreSQL ${version}`,
    Size: bytes === null ? 'unknown' : formatSize(bytes),
    Connections: limit === null ? String(connections) : `${connections} of ${limit}`,
    Log: logs_to_app
      ? undefined
      : "The app's log gets no lines from this database. That needs a server that Kith runs with its own log settings",
  };
}

export function describeBlocker({ pid, session, blocks, blocked_query }: BlockerResource): string {
  const more = blocks.length > PIDS_MAX ? ` and ${blocks.length - PIDS_MAX} more` : '';
  const waiting = `${blocks.slice(0, PIDS_MAX).join(', ')}${more} (${blocked_query})`;
  const who = `${blocks.length === 1 ? `process ${waiting} is` : `processes ${waiting} are`} blocked by process ${pid}`;
  if (session === null) return `${who}, which belongs to the server or its administrator`;
  const { state, state_seconds, query } = session;
  return `${who}, ${state} for ${preciseDuration(state_seconds * 1_000)}${query && `: ${query}`}`;
}

export function describeCost({ total_ms: ms, calls }: OutlierResource): string {
  return `${ms < 1_000 ? `${Math.ceil(ms)} ms` : preciseDuration(ms)} in ${calls} ${calls === 1 ? 'call' : 'calls'}`;
}
