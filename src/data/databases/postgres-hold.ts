/*
 * Holds the app's writers from before the trash's dump until a load commits, so that no committed row misses both.
 *
 * The load's own transaction locks the tables against writes, which still lets `pg_dump` read them. Then it waits for
 * the advisory lock `gate`, which a second session, the guard, holds during the dump. The guard takes `saved` before it
 * opens the gate. So a load whose guard has died rolls back.
 */
import type { DumpEntry } from './postgres-archive.ts';
import { literal } from './postgres-settings.ts';

export type Hold = {
  /** The first SQL of the load's transaction. */
  readonly first: string;
  /** The guard's first SQL. The server ends a silent guard. */
  readonly close: string;
  /** The guard repeats this until the load ends. */
  readonly unblock: string;
  /** Yields a row once the writers are held. */
  readonly isHeld: string;
  readonly open: string;
};

const LOCK = { load: 0, gate: 1, saved: 2 };

/**
 * @param key a random positive 32-bit integer
 * @param entries the dump, if only its tables are replaced
 */
export function planHold(key: number, entries: readonly DumpEntry[] | null): Hold {
  const locks = (id: number): string =>
    `pg_locks WHERE (locktype, classid, objid, objsubid) = ('advisory', ${key}, ${id}, 2)`;
  // A transaction that has used a table and now waits for the load would deadlock with it. One that wants a table for
  // itself would block the dump.
  const cancel = `DECLARE waiter int; BEGIN
    FOR waiter IN WITH locks AS (SELECT * FROM pg_locks WHERE relation >= 16384), load AS (SELECT pid FROM ${locks(LOCK.load)})
      SELECT waiting.pid FROM locks waiting, load WHERE NOT granted AND load.pid = ANY (pg_blocking_pids(waiting.pid))
      AND EXISTS (SELECT FROM locks its WHERE its.pid = waiting.pid AND (its.mode = 'AccessExclusiveLock'
        OR its.granted AND its.relation IN (SELECT relation FROM locks WHERE pid = load.pid)))
    LOOP BEGIN PERFORM pg_cancel_backend(waiter); EXCEPTION WHEN insufficient_privilege THEN NULL; END; END LOOP;
  END`;
  const names = entries?.flatMap(({ type, schema, name }) => (type === 'TABLE' ? `${schema}.${name}` : []));
  const isReplaced = names
    ? `nspname || '.' || relname = ANY (ARRAY[${names.map(literal).join(', ')}]::text[])`
    : 'true';
  // Only the login itself may cancel its sessions' statements.
  const lock = (mode: string): string => `deadline := clock_timestamp() + '2min';
    FOR held IN SELECT c.oid FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE relkind IN ('r', 'p')
      AND relpersistence <> 't' AND c.oid >= 16384 AND pg_has_role(relowner, 'USAGE') AND ${isReplaced} ORDER BY 1
    LOOP LOOP BEGIN
      PERFORM set_config('lock_timeout', greatest(1, 1000 * extract(epoch FROM deadline - clock_timestamp()))::int::text, true);
      EXECUTE format('LOCK TABLE ONLY %s IN ${mode} MODE', held); EXIT;
    EXCEPTION WHEN deadlock_detected THEN
      IF clock_timestamp() > deadline THEN RAISE; END IF;
      SET LOCAL ROLE NONE; ${cancel}; RESET ROLE; PERFORM pg_sleep(0.001);
    END; END LOOP; END LOOP;`;
  const body = `DECLARE held regclass; deadline timestamptz; BEGIN
    PERFORM pg_advisory_xact_lock(${key}, ${LOCK.load});
    ${lock('EXCLUSIVE')}
    SET LOCAL lock_timeout = 0; PERFORM pg_advisory_xact_lock(${key}, ${LOCK.gate});
    IF NOT EXISTS (SELECT FROM ${locks(LOCK.saved)}) THEN RAISE 'the present data was not saved in the trash'; END IF;
    ${lock('ACCESS EXCLUSIVE')}
  END`;
  return {
    first: `SET TRANSACTION ISOLATION LEVEL READ COMMITTED, READ WRITE; SET statement_timeout = 0; DO ${literal(body)};\n`,
    close: `BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL idle_in_transaction_session_timeout = '1min';
      SELECT pg_advisory_lock(${key}, ${LOCK.gate})`,
    unblock: `DO ${literal(cancel)}`,
    isHeld: `SELECT FROM ${locks(LOCK.gate)} AND NOT granted`,
    open: `SELECT pg_advisory_lock(${key}, ${LOCK.saved}); SELECT pg_advisory_unlock(${key}, ${LOCK.gate})`,
  };
}
