import type { DynoResource } from '../../api/dynos/dyno.ts';
import type { Failure } from '../../ledger/outcomes/outcome-types.ts';
import { CRASHES_FINAL } from '../limits.ts';

type LaunchDyno = Pick<
  DynoResource,
  | 'name'
  | 'state'
  | 'crashes'
  | 'last_end'
  | 'check_problem'
  | 'overdue'
  | 'ended_overdue'
  | 'peer'
  | 'created_at'
> & {
  readonly release: Pick<DynoResource['release'], 'id'>;
};

/** A release's dynos that keep crashing and run nowhere else, one per name. */
export function hopelessDynos<Dyno extends LaunchDyno>(
  dynos: readonly Dyno[],
  release: string,
): readonly Dyno[] {
  const byName = Map.groupBy(
    dynos.filter((dyno) => dyno.release.id === release && !isReplaced(dyno, dynos)),
    ({ name }) => name,
  );
  return [...byName.values()].flatMap((same) => (same.every(isHopeless) ? same.slice(0, 1) : []));
}

/** The reason if the dyno did not pass its health check in time. It may still be running. */
export function checkFailure(dyno: LaunchDyno): string | null {
  if (dyno.overdue) return dyno.check_problem ?? null;
  return dyno.ended_overdue ? (dyno.last_end ?? null) : null;
}

/** `web.1 keeps crashing: it exited with status 1` */
export function describeCrash(dyno: LaunchDyno): string {
  const { name, last_end: end } = dyno;
  const failure = checkFailure(dyno);
  if (failure !== null) return `${name} ${failure}`;
  return `${name} keeps crashing${end ? `: it ${end}` : ''}`;
}

export function crashFailure(dyno: LaunchDyno): Failure {
  // The brackets hold the output of a check or of the runtime.
  const reason = describeCrash(dyno).replace(/ \(.*/s, '');
  return { cause: checkFailure(dyno) !== null ? 'health_check' : 'crash', reason };
}

/** A changed setting replaces a dyno without a new release. The old one stays up, which says nothing about the new. */
export function isReplaced(old: LaunchDyno, dynos: readonly LaunchDyno[]): boolean {
  return (
    old.state === 'up' &&
    dynos.some(
      ({ name, peer, release, created_at: at }) =>
        name === old.name &&
        peer?.id === old.peer?.id &&
        release.id === old.release.id &&
        at > old.created_at,
    )
  );
}

function isHopeless(dyno: LaunchDyno): boolean {
  const { state, crashes } = dyno;
  // A health check has its own retries.
  if (state === 'starting' && dyno.overdue) return true;
  return state !== 'up' && crashes >= (dyno.ended_overdue ? 1 : CRASHES_FINAL.release);
}
