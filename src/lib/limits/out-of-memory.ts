/** A sized dyno is killed at this multiple of its memory quota, the same threshold as Heroku's R15. */
export const MEMORY_HARD_FACTOR = 2;

/** Killing a smaller dyno would not help: something else has taken the memory. */
const EXCESS_MIB_MIN = 128;

type Use = { readonly usedMiB: number; readonly reservedMiB: number };

/** The unsized dyno that is furthest above its reservation. */
export function chooseVictim<Dyno extends Use>(dynos: readonly Dyno[]): Dyno | undefined {
  const excessMiB = ({ usedMiB, reservedMiB }: Use): number => usedMiB - reservedMiB;
  return dynos
    .filter((each) => excessMiB(each) >= EXCESS_MIB_MIN)
    .sort((a, b) => excessMiB(b) - excessMiB(a))[0];
}
