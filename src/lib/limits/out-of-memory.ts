/*
 * Who is killed when a host runs out of memory. The kernel takes the process with the highest sum of its score and its
 * share of the host's memory, in thousandths. Agent and router have a score of 0.
 * @see https://man7.org/linux/man-pages/man5/proc_pid_oom_score_adj.5.html
 */

/** A sized dyno is killed at this multiple of its memory quota, the same threshold as Heroku's R15. */
export const MEMORY_HARD_FACTOR = 2;

/** Sized dynos, which include the servers of database add-ons. */
export const SIZED_SCORE = 500;
/** Builds, backups, and unsized dynos without a reservation. */
export const UNRESERVED_SCORE = 1_000;

/** Killing a smaller dyno would not help: something else has taken the memory. */
const EXCESS_MIB_MIN = 128;

type Use = { readonly usedMiB: number; readonly reservedMiB: number };

/** Makes the kernel count only the use beyond the reservation. */
export function unsizedScore(reservedMiB: number, hostMiB: number): number {
  return Math.max(SIZED_SCORE, UNRESERVED_SCORE - Math.ceil((1_000 * reservedMiB) / hostMiB));
}

/** The unsized dyno that is furthest above its reservation. */
export function chooseVictim<Dyno extends Use>(dynos: readonly Dyno[]): Dyno | undefined {
  const excessMiB = ({ usedMiB, reservedMiB }: Use): number => usedMiB - reservedMiB;
  return dynos
    .filter((each) => excessMiB(each) >= EXCESS_MIB_MIN)
    .sort((a, b) => excessMiB(b) - excessMiB(a))[0];
}
