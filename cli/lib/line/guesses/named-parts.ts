/* Advice for a line that names a part of an app must not act on the whole app, or on another part. */
import type { FormationResource } from '../../../../src/api/dynos/formation.ts';
import type { Rest, Wish } from './read-line.ts';
import { shellQuote } from '../../../../src/lib/text/shell-quote.ts';

/** A word such as `worker`, `worker.1` or `worker=3`. */
export type Part = {
  readonly word: string;
  readonly type: string;
  readonly isDyno: boolean;
  readonly count: string | undefined;
};

export const DYNO = /^[a-z][\w-]*\.\d+$/i;

/** Numbers are counts, or the values of unknown flags. */
export function partsIn({ plain }: Rest): readonly Part[] {
  return plain
    .filter((word) => !/^[+-]?\d+$/.test(word))
    .map((word) => ({
      word,
      type: word.replace(/\.\d+$|=.*/, ''),
      isDyno: DYNO.test(word),
      count: /=(\d+)$/.exec(word)?.[1],
    }));
}

/** Replaces the task's advice, or is null if that fits. `formation` is empty if it is unknown. */
export function adviceForParts(
  { task }: Wish,
  rest: Rest,
  formation: readonly FormationResource[],
): readonly string[] | null {
  const parts = partsIn(rest);
  const commands = (name: string): string =>
    parts
      .map(({ word, type, isDyno }) =>
        isDyno || formation.some((each) => each.type === type) ? word : 'DYNO',
      )
      .map((word) => `\`kith ${name} ${shellQuote(word)} -a APP\``)
      .join(' and ');
  const hasDyno = parts.some(({ isDyno }) => isDyno);
  if (task?.verb === 'restart' && parts.length > 0)
    return [`To restart only that, run ${commands('ps:restart')}`];
  if (task?.verb === 'rollback') {
    const number = /(?:^| |--to-revision[= ])v?([1-9]\d*)(?: |$)/.exec(
      rest.plain.concat(rest.flags).join(' '),
    )?.[1];
    return number === undefined
      ? null
      : [`To go back to v${number}, run \`kith rollback v${number} -a APP\``];
  }
  if (task?.verb !== 'stop' || !hasDyno) return null;
  // Scaling stops all dynos of a type, and no one-off dyno.
  const isOnly = ({ word, type, isDyno }: Part): boolean =>
    formation.some((each) => each.type === type && (!isDyno || (each.quantity <= 1 && word === `${type}.1`)));
  if (parts.every(isOnly)) return null;
  return [
    `To stop only that, run ${commands('ps:stop')}. Kith starts it again, unless it is a one-off dyno`,
    'To run fewer dynos, see `kith help ps:scale`',
  ];
}
