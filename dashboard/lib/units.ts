import { formatMs, formatNumber } from './format.ts';
import { formatMiB } from '../../src/lib/text/format-size.ts';

export type Unit = {
  readonly format: (value: number) => string;
  /** The smallest round step that is at least this large. */
  readonly roundUp: (step: number) => number;
};

const STEPS_MAX = 4;

export const NUMBERS: Unit = { format: formatNumber, roundUp: decimalStep };
export const PER_SECOND: Unit = { format: (value) => `${formatNumber(value)}/s`, roundUp: decimalStep };
export const CORES: Unit = { format: (cores) => `${formatNumber(cores * 100)}%`, roundUp: decimalStep };
export const CELSIUS: Unit = { format: (value) => `${formatNumber(value)} °C`, roundUp: decimalStep };
export const MS: Unit = { format: formatMs, roundUp: decimalStep };
/** Only powers of two are round in both MiB and GiB. */
export const MIB: Unit = { format: formatMiB, roundUp: (step) => 2 ** Math.ceil(Math.log2(step)) };

/** Round values from 0 to at least `max`. */
export function axisTicks(max: number, { roundUp }: Unit): number[] {
  if (!(max > 0)) return [0, 1];
  const step = roundUp(max / STEPS_MAX);
  return Array.from({ length: Math.ceil(max / step) + 1 }, (_, at) => at * step);
}

function decimalStep(step: number): number {
  const power = 10 ** Math.floor(Math.log10(step));
  return power * ([1, 2, 5].find((times) => times * power >= step) ?? 10);
}
