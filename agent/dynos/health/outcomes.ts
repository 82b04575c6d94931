import { stripVTControlCharacters } from 'node:util';
import type { Outcome } from '../../../src/ledger/health-checks/check-types.ts';
import { plainLine } from '../../../src/lib/text/plain-text.ts';

/** With its cause, the output must fit into a dyno's `lastEnd`. */
export const OUTPUT_LENGTH_MAX = 180;
const CAUSE_LENGTH_MAX = 80;

export function failed(cause: string, output: string = ''): Exclude<Outcome, { tag: 'passed' }> {
  const parts = [
    plainLine(cause, CAUSE_LENGTH_MAX),
    plainLine(stripVTControlCharacters(output), OUTPUT_LENGTH_MAX),
  ];
  return { tag: 'failed', why: parts.filter((part) => part !== '').join(': ') };
}

export function answered(cause: string, output: string): Outcome {
  return { ...failed(cause, output), hasAnswered: true };
}

export function timedOut(cause: string, output: string = ''): Outcome {
  return { ...failed(cause, output), isTimeout: true };
}

export function unknown(reason: string): Outcome {
  return { tag: 'unknown', why: `Kith could not run the check: ${plainLine(reason, OUTPUT_LENGTH_MAX)}` };
}
