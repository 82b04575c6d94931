import { judge, REDIS_LOSS_MS, seconds, violations, type Ack, type Verdict } from '../databases/verdict.ts';
import type { Problem } from '../../../src/monitoring/problems/problem-types.ts';

export const STORES = ['postgresql', 'redis', 'volume'] as const;
export type StoreName = (typeof STORES)[number];

export type Outage = { readonly from: number; readonly to: number };

/** What `doctor` said on one host. No answer counts as no problems. */
export type Diagnosis = {
  readonly host: string;
  readonly askedAt: number;
  readonly endedAt: number;
  readonly problems: readonly Pick<Problem, 'id' | 'severity'>[];
};

/** How long `doctor` may say nothing while writes fail. */
const SILENCE_MS_MAX = 30_000;
/** The warnings that explain an outage. One about a spare copy, for example, does not. */
const OUTAGE_WARNINGS = new Set([
  'address_without_agent',
  'database_down',
  'dyno_crashing',
  'dyno_slow_start',
  'dyno_unplaced',
  'live_copy_available',
  'peer_not_alive',
]);

/**
 * Reports two writers, and acknowledged writes that are neither served nor kept. Redis may lose a few seconds.
 * @param kept the rows that were read from kept data
 * @param uncopied when the volume's writer had writes that only the lab's own fault has destroyed
 */
export function dataViolations(
  store: StoreName,
  { lost, rivals }: Verdict,
  kept: ReadonlySet<string>,
  uncopied: Outage | null,
): readonly string[] {
  const isExcused = ({ sentAt, endedAt }: Ack): boolean =>
    store === 'volume' && uncopied !== null && endedAt > uncopied.from && sentAt < uncopied.to;
  const destroyed = judge(
    lost.filter((ack) => !isExcused(ack)),
    kept,
  );
  return violations({ ...destroyed, rivals }, store === 'redis' ? REDIS_LOSS_MS : null).map(
    (text) => `${store}: ${text}`,
  );
}

/** The times between acknowledged writes, including one that has not ended. */
export function findOutages(acks: readonly Ack[], since: number, now: number): readonly Outage[] {
  const times = acks.map(({ endedAt }) => endedAt).filter((at) => at > since && at < now);
  return [since, ...times.toSorted((a, b) => a - b)].map((from, index, all) => ({
    from,
    to: all[index + 1] ?? now,
  }));
}

/** Reports each host whose `doctor` kept explaining nothing within one outage. */
export function silences(
  store: StoreName,
  outages: readonly Outage[],
  diagnoses: readonly Diagnosis[],
): readonly string[] {
  return outages.flatMap(({ from, to }) => {
    const during = diagnoses.filter(({ askedAt, endedAt }) => askedAt > from && endedAt < to);
    return [...Map.groupBy(during, ({ host }) => host)]
      .map(([host, own]) => ({ host, ms: longestSilenceMs(own) }))
      .filter(({ ms }) => ms > SILENCE_MS_MAX)
      .map(
        ({ host, ms }) =>
          `${store}: doctor on ${host} was silent for ${seconds(ms)} of an outage of ${seconds(to - from)}`,
      );
  });
}

function longestSilenceMs(diagnoses: readonly Diagnosis[]): number {
  let [longest, since, last] = [0, Infinity, -Infinity];
  for (const { askedAt, endedAt, problems } of diagnoses) {
    // A host that was off meanwhile was not asked.
    if (askedAt - last > SILENCE_MS_MAX / 2) since = Infinity;
    const explains = problems.some(({ id, severity }) => severity === 'error' || OUTAGE_WARNINGS.has(id));
    since = explains ? Infinity : Math.min(since, askedAt);
    longest = Math.max(longest, askedAt - since);
    last = endedAt;
  }
  return longest;
}
