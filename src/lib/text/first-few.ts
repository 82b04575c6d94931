const SHOWN_MAX = 20;

/** Keeps a file with thousands of flaws from flooding the output. */
export function firstFew(warnings: readonly string[]): readonly string[] {
  const hidden = warnings.length - SHOWN_MAX;
  return hidden > 1
    ? [...warnings.slice(0, SHOWN_MAX), `${hidden} more such warnings are not shown`]
    : warnings;
}
