import { relative } from 'node:path';
import { ROOT } from '../lib/agent-process.ts';

/** The result of one check or one run of vitest. */
export type Outcome = {
  readonly passed: number;
  /** A description of each failure. */
  readonly failures: readonly string[];
  /** For each test that was left out, the needs that it lacks. */
  readonly leftOut: readonly (readonly string[])[];
};

type TestResult = {
  readonly fullName: string;
  readonly status: string;
  readonly tags: readonly string[];
  readonly failureMessages: readonly string[];
};

/** The fields of vitest's JSON report that we use. */
export type Report = {
  readonly testResults: readonly {
    readonly name: string;
    readonly status: string;
    readonly message: string;
    readonly assertionResults: readonly TestResult[];
  }[];
};

/** How many lines of a failure's text are repeated at the end. */
const FAILURE_LINES = 25;

export const PASSED: Outcome = { passed: 1, failures: [], leftOut: [] };

export function failed(why: string): Outcome {
  return { passed: 0, failures: [why], leftOut: [] };
}

/** Only an unmet need excuses a skipped test. Any other is a failure, as is a file that fails outside its tests. */
export function outcomesOf(report: Report, unmet: readonly string[]): Outcome[] {
  return report.testResults.flatMap((file) => {
    const name = relative(ROOT, file.name);
    const outcomes = file.assertionResults.map((test): Outcome => {
      if (test.status === 'passed') return PASSED;
      const lacks = test.tags.filter((tag) => unmet.includes(tag));
      if (lacks.length > 0) return { passed: 0, failures: [], leftOut: [lacks] };
      return failed(
        `${name}: ${test.fullName} (${test.status})\n${startOf(test.failureMessages.join('\n'))}`,
      );
    });
    const isExplained = file.status !== 'failed' || outcomes.some(({ failures }) => failures.length > 0);
    return isExplained ? outcomes : [...outcomes, failed(`${name}\n${startOf(file.message)}`)];
  });
}

/**
 * The end of the output: the failures, what was left out, and `N passed, N failed` as the last line.
 * @param isStrict count the tests that were left out as failed
 * @param slow the files that were not run, to save time
 */
export function summarize(
  outcomes: readonly Outcome[],
  isStrict: boolean,
  slow: readonly string[] = [],
): { text: string; isGood: boolean } {
  const passed = outcomes.reduce((sum, outcome) => sum + outcome.passed, 0);
  const failures = outcomes.flatMap((outcome) => outcome.failures);
  const leftOut = outcomes.flatMap((outcome) => outcome.leftOut);
  const lines = failures.map((failure) => `FAILED: ${failure}`);
  const tests = leftOut.length === 1 ? '1 test that needs' : `${leftOut.length} tests that need`;
  const lacking = `${tests} ${[...new Set(leftOut.flat())].toSorted().join(', ')}`;
  if (leftOut.length > 0 && isStrict) lines.push(`FAILED: Cannot run ${lacking}. See test/helpers/needs.ts.`);
  else if (leftOut.length > 0) lines.push(`Left out ${lacking}.`);
  if (slow.length > 0)
    lines.push(`Left out slow files in ${countByFolder(slow)}.`, `To run one: npm test -- ${slow[0]}`);
  if (!isStrict && leftOut.length + slow.length > 0)
    lines.push('To install packages, allow root and Docker, and run all tests, on Debian 12: sudo .ci/run');
  const failedCount = failures.length + (isStrict ? leftOut.length : 0);
  lines.push(`${passed} passed, ${failedCount} failed`);
  return { text: `${lines.join('\n')}\n`, isGood: failedCount === 0 && passed + leftOut.length > 0 };
}

function countByFolder(files: readonly string[]): string {
  const folders = Map.groupBy(files.toSorted(), (file) => file.split('/')[1]);
  return [...folders].map(([folder, { length }]) => `${folder} (${length})`).join(', ');
}

function startOf(text: string): string {
  return text.split('\n').slice(0, FAILURE_LINES).join('\n');
}
