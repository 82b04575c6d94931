import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { findStackEngine } from '../agent/lib/docker/stack-engine.ts';
import { STACK_IMAGE } from '../src/api/stack.ts';

/**
 * Runs the format, lint and type checks, then vitest. Finally it prints the failures and one line of totals, `N passed,
 * N failed`, and sets the exit status. `npm test -- NAME...` runs only the test files whose names contain a NAME.
 */
type Totals = { passed: number; failed: number };

/** The fields of vitest's JSON report that this script uses. */
type Report = {
  numPassedTests: number;
  numFailedTests: number;
  numPendingTests: number;
  testResults: readonly {
    name: string;
    status: string;
    message: string;
    assertionResults: readonly { fullName: string; status: string; failureMessages: readonly string[] }[];
  }[];
};

/** How many lines of a failure's text are repeated at the end. */
const FAILURE_LINES = 25;

const root = join(import.meta.dirname, '..');
const filters = process.argv.slice(2);
const failures: string[] = [];

async function run(command: string, args: readonly string[]): Promise<number> {
  const child = spawn(join(root, 'node_modules', '.bin', command), args, { cwd: root, stdio: 'inherit' });
  const [status] = (await once(child, 'exit')) as [number | null];
  return status ?? 1;
}

async function check(name: string, command: string, args: readonly string[]): Promise<Totals> {
  const status = await run(command, args);
  process.stdout.write(`${status === 0 ? 'ok' : 'FAILED'}: ${name}\n`);
  if (status !== 0) failures.push(`${name}: run \`npm run check\` for details`);
  return status === 0 ? { passed: 1, failed: 0 } : { passed: 0, failed: 1 };
}

/** Returns why the Docker tests cannot run, or null if they can. They need a Docker Engine and the stack image. */
async function lackForContainers(): Promise<string | null> {
  const engine = await findStackEngine();
  if (engine === null) return 'cannot reach a Docker Engine';
  const found = await engine.image(STACK_IMAGE);
  return found === null ? `the image "${STACK_IMAGE}" is missing. Build it with scripts/stack.` : null;
}

/** Runs the Docker tests. If they cannot run, they are skipped, or fail with KITH_TEST_DOCKER=required. */
async function containers(): Promise<Totals> {
  const lack = await lackForContainers();
  if (lack === null) return vitest('docker');
  const isRequired = process.env['KITH_TEST_DOCKER'] === 'required';
  process.stdout.write(`${isRequired ? 'FAILED' : 'left out'}: Docker tests: ${lack}\n`);
  if (isRequired) failures.push(`Docker tests: ${lack}`);
  return { passed: 0, failed: isRequired ? 1 : 0 };
}

/** Lists failed tests, skipped tests and files that failed to load, each with the start of its error message. */
function failuresOf(report: Report): string[] {
  return report.testResults.flatMap((file) => {
    const name = relative(root, file.name);
    const tests = file.assertionResults.filter(({ status }) => status !== 'passed');
    if (tests.length === 0) return file.status === 'failed' ? [`${name}\n${startOf(file.message)}`] : [];
    return tests.map(
      (test) => `${name}: ${test.fullName} (${test.status})\n${startOf(test.failureMessages.join('\n'))}`,
    );
  });
}

function startOf(text: string): string {
  return text.split('\n').slice(0, FAILURE_LINES).join('\n');
}

/** Runs the named projects from `vitest.config.ts`. */
async function vitest(...projects: readonly string[]): Promise<Totals> {
  const report = join(tmpdir(), `kith-test-${process.pid}-${projects.join('-')}.json`);
  const status = await run('vitest', [
    'run',
    ...filters,
    ...projects.map((project) => `--project=${project}`),
    // A filter may match no file in these projects.
    '--passWithNoTests',
    '--reporter=default',
    '--reporter=json',
    `--outputFile.json=${report}`,
  ]);
  try {
    const found = JSON.parse(await readFile(report, 'utf8')) as Report;
    const told = failuresOf(found);
    failures.push(...told);
    // Load errors, skipped tests and unhandled errors all count as failures.
    const others = found.numPendingTests + (found.numFailedTests === 0 && status !== 0 ? 1 : 0);
    if (others > 0 && told.length === 0)
      failures.push(`${projects.join(', ')}: an error occurred outside the tests (see above)`);
    return { passed: found.numPassedTests, failed: found.numFailedTests + others };
  } catch (error) {
    failures.push(`${projects.join(', ')}: cannot read the vitest report: ${String(error)}`);
    return { passed: 0, failed: 1 };
  } finally {
    await rm(report, { force: true });
  }
}

const totals: Totals[] = [];
// These must not overlap with tests that use Docker. See `vitest.config.ts`.
const browser = vitest('browser');
if (filters.length === 0) {
  totals.push(await check('format', 'oxfmt', ['--check', '.']));
  totals.push(await check('lint', 'oxlint', ['--type-aware', '--deny-warnings']));
  totals.push(await check('types', 'tsc', ['--noEmit']));
}
totals.push(await browser);
totals.push(await vitest('parts', 'together'));
// Run these in parallel, because both spend most of their time waiting for peers or for Docker.
totals.push(...(await Promise.all([vitest('peers'), containers()])));
const passed = totals.reduce((sum, part) => sum + part.passed, 0);
const failed = totals.reduce((sum, part) => sum + part.failed, 0);
// Repeat the failures, so that they appear at the end of a long log.
for (const failure of failures) process.stdout.write(`FAILED: ${failure}\n`);
process.stdout.write(`${passed} passed, ${failed} failed\n`);
process.exitCode = failed === 0 && passed > 0 ? 0 : 1;
