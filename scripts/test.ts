/*
 * Runs the format, lint and type checks and the tests. The last line of the output is `N passed, N failed`.
 *
 * - `npm test` leaves the host as it is. It leaves out slow files, and tests that need root or a missing program.
 * - `npm test -- NAME...` runs only the files whose paths contain a NAME, slow or not.
 * - `--all` installs packages, starts Docker and builds the stack image. A test whose needs stay unmet then fails.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { tempDir } from '../test/helpers/temp-dir.ts';
import { ROOT } from './lib/agent-process.ts';
import { failed, outcomesOf, PASSED, summarize, type Outcome, type Report } from './test/outcome.ts';
import { buildStack, hasStack, installPackages, startEngine, unmetNeeds } from './test/set-up.ts';
import { quickFiles, slowFiles, testFiles } from './test/slow-files.ts';
import { returnCaches, useEmptyHome, watchCgroups } from './test/traces.ts';

/** The same as `npm run check`, but in one thread, because each thread would work out the same types again. */
const CHECKS = {
  format: ['oxfmt', '--check', '.'],
  lint: ['oxlint', '--type-aware', '--deny-warnings'],
  types: ['tsc', '--noEmit', '--singleThreaded'],
  "the dashboard's types": ['tsc', '--project', 'dashboard', '--singleThreaded'],
} as const;

const isAll = process.argv.includes('--all');
const filters = process.argv.slice(2).filter((word) => word !== '--all');
const slow = isAll || filters.length > 0 ? [] : slowFiles();
const outcomes: Outcome[] = [];

// Docker starts a dozen Go programs per container, and each would spend a third of its time collecting garbage.
process.env['GOGC'] ??= '400';
await main();
await returnCaches();
const { text, isGood } = summarize(outcomes, isAll, slow);
process.stdout.write(text);
process.exitCode = isGood ? 0 : 1;

async function main(): Promise<void> {
  await using scratch = await tempDir('kith-test-');
  await using started = new AsyncDisposableStack();
  started.use(watchCgroups());
  if (!isAll) await useEmptyHome(scratch.path);
  if (filters.length > 0) await runNamed(scratch.path, started);
  else if (isAll) await runAll(scratch.path, started);
  else await runQuick(scratch.path);
}

async function runQuick(scratch: string): Promise<void> {
  await Promise.all([
    check().then(() => vitest(scratch, 'together', 'sim')),
    vitest(scratch, 'agents', 'agents-shared', 'mocking', 'parts'),
  ]);
}

async function runNamed(scratch: string, started: AsyncDisposableStack): Promise<void> {
  if (isAll) await installPackages();
  const usesDocker =
    isAll && testFiles(['docker/*']).some((file) => filters.some((name) => file.includes(name)));
  if (usesDocker) started.use(await startEngine(scratch));
  if (usesDocker && !(await hasStack())) await stack(scratch);
  await vitest(scratch);
}

async function runAll(scratch: string, started: AsyncDisposableStack): Promise<void> {
  const checks = check();
  await installPackages();
  started.use(await startEngine(scratch));
  // Containers need the stack image, and no network may come or go while the browser runs. See `vitest.config.ts`.
  const built = stack(scratch);
  const browsed = vitest(scratch, 'browser');
  const computed = checks.then(() => vitest(scratch, 'together'));
  await Promise.all([
    // The simulator runs at a low priority. It fills the time in which the other tests wait.
    computed.then(() => vitest(scratch, 'sim')),
    Promise.all([built, browsed]).then(() => vitest(scratch, 'docker', 'docker-shared')),
    Promise.all([computed, browsed]).then(() => vitest(scratch, 'agents-shared')),
    Promise.all([computed, browsed]).then(() => vitest(scratch, 'agents', 'mocking', 'parts')),
  ]);
}

async function stack(scratch: string): Promise<void> {
  if (!(await buildStack(scratch))) outcomes.push(failed('the stack image (see above)'));
}

async function check(): Promise<void> {
  for (const [name, [tool, ...args]] of Object.entries(CHECKS)) {
    const isOk = await succeeds(tool, args, { GOMAXPROCS: '1' });
    process.stdout.write(`${isOk ? 'ok' : 'FAILED'}: ${name}\n`);
    outcomes.push(isOk ? PASSED : failed(`${name}: run \`npm run check\` for details`));
  }
}

/** Runs the named projects from `vitest.config.ts`, or all of them, without the tests whose needs are unmet. */
async function vitest(scratch: string, ...projects: readonly string[]): Promise<void> {
  const name = projects.join(', ') || 'vitest';
  const report = join(scratch, `${name}.json`);
  const unmet = await unmetNeeds(isAll);
  const isOk = await succeeds('vitest', [
    'run',
    ...filters,
    ...(slow.length > 0 ? quickFiles() : []),
    ...projects.map((project) => `--project=${project}`),
    ...unmet.map((need) => `--tagsFilter=!${need}`),
    // A filter may match no file in these projects.
    '--passWithNoTests',
    '--reporter=default',
    '--reporter=json',
    `--outputFile.json=${report}`,
  ]);
  try {
    const found = outcomesOf(JSON.parse(await readFile(report, 'utf8')) as Report, unmet);
    outcomes.push(...found);
    if (!isOk && found.every(({ failures }) => failures.length === 0))
      outcomes.push(failed(`${name}: an error occurred outside the tests (see above)`));
  } catch (error) {
    outcomes.push(failed(`${name}: cannot read the vitest report: ${String(error)}`));
  }
}

async function succeeds(
  tool: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Promise<boolean> {
  const niceness = isAll && args.includes('--project=sim') ? '5' : '0';
  const child = spawn('nice', ['-n', niceness, join(ROOT, 'node_modules', '.bin', tool), ...args], {
    cwd: ROOT,
    stdio: 'inherit',
    env: { ...process.env, ...env },
  });
  const [status] = (await once(child, 'exit')) as [number | null];
  return status === 0;
}
