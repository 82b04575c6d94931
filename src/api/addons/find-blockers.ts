import type { ConnectionResource } from './connection.ts';
import type { BlockerResource } from './postgres.ts';
import { maskStatement } from '../../data/databases/postgres-log/mask-statement.ts';

const BLOCKERS_MAX = 5;

/** The processes that others wait for. Those that wait for nobody are the cause, and come first. */
export function findBlockers(connections: readonly ConnectionResource[]): readonly BlockerResource[] {
  const byPid = new Map(connections.map((each) => [each.pid, each]));
  const waitsFor = (pid: number): number => byPid.get(pid)?.blocked_by.length ?? 0;
  return [...new Set(connections.flatMap(({ blocked_by }) => blocked_by))]
    .toSorted((a, b) => waitsFor(a) - waitsFor(b))
    .slice(0, BLOCKERS_MAX)
    .map((pid) => {
      const own = byPid.get(pid);
      const waiting = connections.filter(({ blocked_by }) => blocked_by.includes(pid));
      return {
        pid,
        session:
          own === undefined
            ? null
            : {
                state: waitsFor(pid) > 0 ? 'waiting' : own.application === 'pg_dump' ? 'dumping' : own.state,
                state_seconds: own.state_seconds,
                // A statement that has failed may have values outside of quotes.
                query: own.state.endsWith('(aborted)')
                  ? ''
                  : maskStatement(own.query, { hasSucceeded: own.state === 'idle in transaction' }),
              },
        blocks: waiting.map((each) => each.pid),
        blocked_query: maskStatement(waiting[0]?.query ?? ''),
      };
    });
}
