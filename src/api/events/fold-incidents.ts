import type { EventRow } from '../monitoring/event.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { canExplain, causesOf, CRASHES, outageExplains, type Absence } from './can-explain.ts';
import { withSteps } from './describe-act.ts';
import type { ToldIncident } from './tell-incidents.ts';

/**
 * Groups occurrences by their first cause: a host's outage, or an incident. Such an incident is in its own group.
 * Repeats become one incident again if they have the same reason and the same first cause.
 */
export function groupByCause<Away extends Absence>(
  occurrences: readonly ToldIncident[],
  outages: readonly Away[],
): ReadonlyMap<Away | ToldIncident, readonly ToldIncident[]> {
  const byProblem = Map.groupBy(occurrences, ({ problem }) => problem);
  const rootOf = (effect: ToldIncident, path: readonly ToldIncident[]): Away | ToldIncident => {
    const outage = outages.find((each) => outageExplains(each, effect));
    if (outage !== undefined) return outage;
    for (const { problem, link } of causesOf(effect)) {
      const cause = byProblem
        .get(problem)
        ?.find((each) => canExplain(each, link, effect) && !path.includes(each));
      if (cause !== undefined) return rootOf(cause, [...path, effect]);
    }
    return effect;
  };
  const byRoot = Map.groupBy(
    occurrences.toSorted((a, b) => a.from - b.from),
    (each) => {
      const root = rootOf(each, []);
      return 'series' in root ? root.series : root;
    },
  );
  return new Map(
    [...byRoot].map(([root, members]) => {
      const group = [...Map.groupBy(members, ({ series }) => series).values()].map(joined);
      const head =
        typeof root === 'string' ? (group.find(({ series }) => series === root) ?? group[0]) : root;
      return [head as Away | ToldIncident, group];
    }),
  );
}

/** A crash loop lasts as long as the outage that it causes. */
export function incidentRow(cause: ToldIncident, group: readonly ToldIncident[]): EventRow {
  const row = withSteps(
    cause.event,
    group.filter((each) => each !== cause).map(({ event }) => event),
  );
  if (row.incident === undefined || !CRASHES.includes(cause.problem)) return row;
  const to = Math.max(
    cause.to,
    ...group.filter(({ problem }) => problem === 'app_down').map((each) => each.to),
  );
  return { ...row, incident: { ...row.incident, ended_at: to === Infinity ? null : isoTime(to) } };
}

/** The latest describes them all, unless an earlier one was graver. */
function joined(repeats: readonly ToldIncident[]): ToldIncident {
  return repeats.reduce((earlier, later) => {
    const { id, at, level, message, incident } = earlier.event;
    const latest = later.event.incident;
    const event = {
      ...later.event,
      id,
      at,
      ...(level === 'error' && later.event.level !== 'error' && { level, message }),
      ...(incident && latest && { incident: { ...latest, times: incident.times + latest.times } }),
    };
    return { ...later, from: earlier.from, event };
  });
}
