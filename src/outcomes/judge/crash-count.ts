import type { DynoResource } from '../../api/dynos/dyno.ts';

/**
 * A dyno that crashes a few seconds after each start moves from host to host, and each host counts from zero. Only an
 * observer can add these crashes up.
 */
export type CrashCount = {
  /** The dynos of the last look that had crashed. */
  readonly seen: readonly DynoResource[];
  /** Crashes that no host reports any more, by dyno name. */
  readonly earlier: ReadonlyMap<string, number>;
  readonly firstAt: number | null;
  readonly lastAt: number | null;
};

export const NO_CRASHES: CrashCount = { seen: [], earlier: new Map(), firstAt: null, lastAt: null };

export function countCrashes(before: CrashCount, dynos: readonly DynoResource[], now: number): CrashCount {
  const seen = dynos.filter(({ crashes }) => crashes > 0);
  const earlier = new Map(before.earlier);
  for (const { name, peer, crashes = 0 } of before.seen) {
    if (!seen.some((dyno) => dyno.name === name && dyno.peer?.id === peer?.id))
      earlier.set(name, (earlier.get(name) ?? 0) + crashes);
  }
  const hasNew = seen.some(
    ({ name, peer, crashes }) =>
      !before.seen.some(
        (dyno) => dyno.name === name && dyno.peer?.id === peer?.id && dyno.crashes === crashes,
      ),
  );
  return {
    seen,
    earlier,
    firstAt: before.firstAt ?? (hasNew ? now : null),
    lastAt: hasNew ? now : before.lastAt,
  };
}

/** A dyno that has not crashed on its new host gets its chance there. */
export function withEarlierCrashes(
  { earlier }: CrashCount,
  dynos: readonly DynoResource[],
): readonly DynoResource[] {
  return dynos.map((dyno) =>
    dyno.crashes ? { ...dyno, crashes: dyno.crashes + (earlier.get(dyno.name) ?? 0) } : dyno,
  );
}
