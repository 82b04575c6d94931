/* All of this runs as the administrator, so it also works while an app holds every connection of its plan. */
import type { Client } from 'pg';
import type { ConnectionResource, ConnectionsResource } from '../../../../src/api/addons/connection.ts';
import {
  NO_LIMIT,
  shortageWarning,
  type ConnectionBudget,
} from '../../../../src/data/databases/postgres-plans.ts';
import type { ConnectionEnding } from '../../../../src/interfaces/addon-provider.ts';
import { makeRole } from './postgres-roles.ts';

/** `services/postgresql/connections` sets it. Null on other servers. */
const SHARE = `current_setting('kith.connection_share', true)::int`;
const BUDGET = `SELECT
  current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int AS room,
  array(SELECT rolconnlimit FROM pg_roles JOIN pg_database ON rolname = datname || '_a'
    WHERE datname ~ '^kith_[0-9a-f]{32}$') AS limits,
  CASE WHEN ${SHARE} > 0 THEN 'current'
    WHEN ${SHARE} IS NULL AND current_setting('kith.rebuilds_indexes', true) IS NOT NULL THEN 'older-scripts'
    ELSE 'own' END AS server`;
const SESSIONS = `pg_stat_activity WHERE usename = ANY($1) AND backend_type = 'client backend'`;

/** On a server that Kith runs, NO_LIMIT becomes a share that leaves room for other add-ons. */
export async function limitConnections(
  client: Client,
  logins: readonly string[],
  limit: number,
): Promise<void> {
  const { rows } = await client.query<{ share: number | null }>(`SELECT ${SHARE} AS share`);
  const share = rows[0]?.share ?? null;
  const isShared = share !== null && limit === NO_LIMIT;
  const comment = isShared ? `'connection share ${share}'` : 'NULL';
  for (const login of logins) {
    await makeRole(client, login);
    const alter = `ALTER ROLE ${login} CONNECTION LIMIT ${isShared ? share : limit}`;
    await client.query(share === null ? alter : `${alter}; COMMENT ON ROLE ${login} IS ${comment}`);
  }
}

/** A warning if the plans of all add-ons exceed the server's connections. */
export async function findShortage(client: Client): Promise<string | null> {
  const { rows } = await client.query<ConnectionBudget>(BUDGET);
  return rows.map(shortageWarning)[0] ?? null;
}

export async function listConnections(
  client: Client,
  logins: readonly string[],
): Promise<ConnectionsResource> {
  const limits = await client.query<{ limit: number | null }>(
    `SELECT nullif(max(rolconnlimit), ${NO_LIMIT}) AS "limit" FROM pg_roles WHERE rolcanlogin AND rolname = ANY($1)`,
    [logins],
  );
  const { rows } = await client.query<ConnectionResource>(
    `SELECT pid, coalesce(state, 'starting') AS state, application_name AS application, query,
       greatest(extract(epoch FROM now() - state_change), 0)::int AS state_seconds,
       CASE wait_event_type WHEN 'Lock' THEN pg_blocking_pids(pid) ELSE '{}' END AS blocked_by
     FROM ${SESSIONS} ORDER BY state = 'idle', state_change, pid`,
    [logins],
  );
  return { limit: limits.rows[0]?.limit ?? null, connections: rows };
}

export async function endConnections(
  client: Client,
  logins: readonly string[],
  { pid, closes }: ConnectionEnding,
): Promise<readonly number[]> {
  // A cancelled wait for the follower would confirm a commit that a failover can lose.
  // The signals stay out of WHERE, whose conditions run in any order.
  const { rows } = await client.query<{ pid: number }>(
    `SELECT pid, CASE WHEN $3 OR wait_event = 'SyncRep' THEN pg_terminate_backend(pid) ELSE pg_cancel_backend(pid) END
     FROM ${SESSIONS} AND pid = coalesce($2, pid)`,
    [logins, pid, closes],
  );
  return rows.map((row) => row.pid);
}
