import { UsageError } from '../../../line/cli-error.ts';

/** An ordinary file uses about five for each line. */
const VALUES_MAX = 1_000_000;
const TEXT_MIB_MAX = 64;
const DEPTH_MAX = 200;

/**
 * Bounds the work for one project. With aliases, variables, `extends` and `include`, a few lines can stand for billions
 * of values, so a value counts each time it is read, copied or merged.
 */
export class Budget {
  #values = 0;
  #chars = 0;

  /** @param at the file or place to name in the error */
  spend(at: string, values: number, chars = 0): void {
    this.#values += values;
    this.#chars += chars;
    if (this.#values <= VALUES_MAX && this.#chars <= TEXT_MIB_MAX * 1024 ** 2) return;
    const limit =
      this.#values > VALUES_MAX ? `${VALUES_MAX.toLocaleString('en')} values` : `${TEXT_MIB_MAX} MiB`;
    throw new UsageError(
      `The project is too large: at ${at}, it expands past the limit of ${limit}`,
      'Look for aliases, variables, `extends` or `include` that repeat each other, or split the project',
    );
  }

  /** Counts a value with everything below it. */
  spendOn(at: string, value: unknown, depth = 0): void {
    this.spend(at, 1, typeof value === 'string' ? value.length : 0);
    if (typeof value !== 'object' || value === null) return;
    mustBeShallow(depth, 'values', at);
    for (const [key, item] of Object.entries(value)) {
      this.#chars += key.length;
      this.spendOn(at, item, depth + 1);
    }
  }
}

/** Refuses nesting long before it would overflow the stack. */
export function mustBeShallow(depth: number, what: string, at: string): void {
  if (depth <= DEPTH_MAX) return;
  throw new UsageError(
    `Cannot read ${at}: ${what} are nested deeper than the limit of ${DEPTH_MAX} levels`,
    'Use fewer levels',
  );
}
