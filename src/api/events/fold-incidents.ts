import { EXPECTED_MS } from '../../monitoring/problems/alarm-rules.ts';
import { KINDS } from '../../monitoring/problems/problem.ts';
import type { EventRow } from '../monitoring/event.ts';
import { isoTime } from '../time.ts';
import { withSteps } from './describe-act.ts';
import type { ToldIncident } from './tell-incidents.ts';
import { SLACK_MS, type Outage } from './tell-outages.ts';

type Absence = Pick<Outage, 'hosts' | 'from' | 'to'>;

const CRASHES = ['out_of_memory', 'dyno_crashed'];
/** The causes that `explainedBy` lacks, because they are not problems or would silence a notification. Likeliest first. */
const FURTHER_CAUSES: Readonly<Record<string, readonly string[]>> = {
  app_down: [...CRASHES, 'database_down'],
  app_errors: ['database_down', ...CRASHES, 'app_down', 'lock_wait', 'refused_connection'],
  database_down: CRASHES,
  dyno_crashing: CRASHES,
  health_check_failing: CRASHES,
  refused_connection: ['lock_wait'],
};

/** Groups incidents by their first cause: a host's outage, or an incident. Such an incident is in its own group. */
export function groupByCause<Away extends Absence>(
  incidents: readonly ToldIncident[],
  outages: readonly Away[],
): ReadonlyMap<Away | ToldIncident, readonly ToldIncident[]> {
  const byProblem = Map.groupBy(incidents, ({ problem }) => problem);
  const rootOf = (effect: ToldIncident, path: readonly ToldIncident[]): Away | ToldIncident => {
    const outage = outages.find((each) => isDuring(effect, each));
    if (outage !== undefined) return outage;
    const cause = [...(FURTHER_CAUSES[effect.problem] ?? []), ...causesOf(effect)]
      .map((id) => byProblem.get(id)?.find((each) => explains(each, effect) && !path.includes(each)))
      .find((each) => each !== undefined);
    return cause === undefined ? effect : rootOf(cause, [...path, effect]);
  };
  return Map.groupBy(
    incidents.toSorted((a, b) => a.from - b.from),
    (each) => rootOf(each, []),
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

function causesOf({ problem }: ToldIncident): readonly string[] {
  return KINDS.get(problem)?.explainedBy ?? [];
}

function isDuring(effect: ToldIncident, { hosts, from, to }: Absence): boolean {
  const host = effect.away ?? (causesOf(effect).includes('peer_not_alive') ? effect.host : null);
  return host !== null && hosts.includes(host) && follows(effect, from, to);
}

function explains(cause: ToldIncident, effect: ToldIncident): boolean {
  if (!follows(effect, cause.steadyFrom, cause.to)) return false;
  if (cause.app === null) return cause.host !== null && cause.host === effect.host;
  if (effect.app !== null && cause.clients.includes(effect.app)) return true;
  return (
    cause.app === effect.app &&
    (cause.process === null || cause.process === (effect.process ?? cause.process))
  );
}

/** An effect that has long outlasted its supposed cause has another one. */
function follows(effect: ToldIncident, from: number, to: number): boolean {
  return (
    from - SLACK_MS <= effect.steadyFrom &&
    effect.steadyFrom <= to + SLACK_MS &&
    effect.seenUntil <= to + EXPECTED_MS
  );
}
