import type { Client } from 'pg';
import { LOG_SETTINGS } from '../../../../../src/data/databases/postgres-log/log-settings.ts';

/**
 * Uses ALTER SYSTEM, which needs neither a restart nor new scripts, and reaches the follower. Leaves an admin's own
 * values alone.
 */
export async function setLogging(client: Client): Promise<void> {
  const { rows } = await client.query<{ name: string; setting: string }>(
    `SELECT name, setting FROM pg_file_settings WHERE sourcefile LIKE '%/postgresql.auto.conf'`,
  );
  const stored = new Map(rows.map(({ name, setting }) => [name, setting]));
  const prefix = stored.get('log_line_prefix');
  // With an admin's prefix, nothing would mark the statements for removal.
  const isOn = prefix === undefined || prefix === LOG_SETTINGS.log_line_prefix;
  // Kith's own statements set passwords.
  if (prefix === undefined)
    await client.query(
      'SET synchronous_commit = local; ALTER ROLE CURRENT_USER SET log_min_duration_statement = -1',
    );
  const settings = Object.entries(LOG_SETTINGS);
  for (const [name, value] of isOn ? settings : settings.toReversed()) {
    if (isOn && !stored.has(name))
      await client.query(`ALTER SYSTEM SET ${name} = ${client.escapeLiteral(value)}`);
    if (!isOn && stored.get(name) === value) await client.query(`ALTER SYSTEM RESET ${name}`);
  }
  await client.query('SELECT pg_reload_conf()');
}
