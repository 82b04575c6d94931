import { UsageError } from './cli-error.ts';

/** @throws UsageError unless the flag's value is a non-negative integer */
export function parseCount(flag: string, text: string | undefined, fallback: number, digitsMax = 6): number {
  if (text === undefined) return fallback;
  if (!/^\d+$/.test(text) || text.length > digitsMax)
    throw new UsageError(`--${flag} takes a number, found "${text}"`);
  return Number(text);
}
