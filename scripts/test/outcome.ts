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

/** What a run of vitest was given. */
export type Order = {
  readonly files: readonly string[];
  readonly unmet: readonly string[];
  /** False for a test of another tier. */
  readonly isAsked: (file: string, tags: readonly string[]) => boolean;
};

/**
 * Only another tier or an unmet need excuses a skipped test. Any other is a failure, as is a file that did not run, or
 * that failed outside its tests.
 */
export function outcomesOf(report: Report, { files, unmet, isAsked }: Order): Outcome[] {
  const ran = new Set(report.testResults.map(({ name }) => relative(ROOT, name)));
  const missed = files.filter((file) => !ran.has(file)).map((file) => failed(`${file} did not run`));
  const found = report.testResults.flatMap((file) => {
    const name = relative(ROOT, file.name);
    const asked = file.assertionResults.filter(
      ({ status, tags }) => status === 'failed' || isAsked(name, tags),
    );
    const outcomes = asked.map((test): Outcome => {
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
  return [...missed, ...found];
}

/** Reads the output of a whole run, which ends with the text of `summarize`. */
export function outcomeOfRun(name: string, output: string, isOk: boolean): Outcome {
  const passed = Number(/^(\d+) passed, \d+ failed$/m.exec(output)?.[1] ?? 0);
  return { passed, failures: isOk && passed > 0 ? [] : [`${name} (see above)`], leftOut: [] };
}

/**
 * The end of the output: the failures, what was left out, and `N passed, N failed` as the last line.
 * @param isStrict count the tests that were left out as failed
 */
export function summarize(
  outcomes: readonly Outcome[],
  isStrict: boolean,
): { text: string; isGood: boolean } {
  const passed = outcomes.reduce((sum, outcome) => sum + outcome.passed, 0);
  const failures = outcomes.flatMap((outcome) => outcome.failures);
  const leftOut = outcomes.flatMap((outcome) => outcome.leftOut);
  const lines = failures.map((failure) => `FAILED: ${failure}`);
  const tests = leftOut.length === 1 ? '1 test that needs' : `${leftOut.length} tests that need`;
  const lacking = `${tests} ${[...new Set(leftOut.flat())].toSorted().join(', ')}`;
  if (leftOut.length > 0 && isStrict) lines.push(`FAILED: Cannot run ${lacking}. See test/helpers/needs.ts.`);
  else if (leftOut.length > 0)
    lines.push(
      `Left out ${lacking}.`,
      'To install packages and allow root and Docker, in a virtual machine with Debian 12: sudo .ci/run NAME',
    );
  const failedCount = failures.length + (isStrict ? leftOut.length : 0);
  lines.push(`${passed} passed, ${failedCount} failed`);
  return { text: `${lines.join('\n')}\n`, isGood: failedCount === 0 && passed + leftOut.length > 0 };
}

function startOf(text: string): string {
  return text.split('\n').slice(0, FAILURE_LINES).join('\n');
}
