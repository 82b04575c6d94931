/*
 * Sets up what the tests need, and runs the format, lint and type checks and all tests. The last line of the output is
 * `N passed, N failed`.
 *
 * - `npm test -- NAME...` runs only the test files whose names contain a NAME.
 * - `--all` fails the tests whose needs are unmet instead of leaving them out, and always builds the stack image.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { tempDir } from '../test/helpers/temp-dir.ts';
import { ROOT } from './lib/agent-process.ts';
import { run } from './lib/kith.ts';
import { failed, outcomesOf, PASSED, summarize, type Outcome, type Report } from './test/outcome.ts';
import { buildStack, hasStack, installPackages, startEngine, unmetNeeds } from './test/set-up.ts';

/** The same as `npm run check`, but in one thread, because each thread would work out the same types again. */
const CHECKS = {
  format: ['oxfmt', '--check', '.'],
  lint: ['oxlint', '--type-aware', '--deny-warnings'],
  types: ['tsc', '--noEmit', '--singleThreaded'],
  "the dashboard's types": ['tsc', '--project', 'dashboard', '--singleThreaded'],
} as const;

const isStrict = process.argv.includes('--all');
const filters = process.argv.slice(2).filter((word) => word !== '--all');
const outcomes: Outcome[] = [];

// Docker starts a dozen Go programs per container, and each would spend a third of its time collecting garbage.
process.env['GOGC'] ??= '400';
await runAll();
await returnCaches();
const { text, isGood } = summarize(outcomes, isStrict);
process.stdout.write(text);
process.exitCode = isGood ? 0 : 1;

async function runAll(): Promise<void> {
  await using scratch = await tempDir('kith-test-');
  const checks = filters.length === 0 ? check() : Promise.resolve();
  await installPackages();
  const usesDocker = selectsDocker();
  await using started = new AsyncDisposableStack();
  if (usesDocker) started.use(await startEngine(scratch.path));
  // Containers need the stack image, and no network may come or go while the browser runs. See `vitest.config.ts`.
  const built = usesDocker ? stack(scratch.path) : null;
  const browsed = vitest(scratch.path, 'browser');
  const computed = checks.then(() => vitest(scratch.path, 'together'));
  await Promise.all([
    // The simulator runs at a low priority. It fills the time in which the other tests wait.
    computed.then(() => vitest(scratch.path, 'sim')),
    Promise.all([built, browsed]).then(() => vitest(scratch.path, 'docker')),
    Promise.all([computed, browsed]).then(() => vitest(scratch.path, 'agents', 'mocking', 'parts')),
  ]);
}

function selectsDocker(): boolean {
  const files = globSync('test/docker/*.test.ts', { cwd: ROOT });
  return filters.length === 0 || files.some((file) => filters.some((filter) => file.includes(filter)));
}

async function stack(scratch: string): Promise<void> {
  if (!isStrict && (await hasStack())) return;
  if (!(await buildStack(scratch)) && isStrict) outcomes.push(failed('the stack image (see above)'));
}

async function check(): Promise<void> {
  for (const [name, [tool, ...args]] of Object.entries(CHECKS)) {
    const isOk = await succeeds(tool, args, { GOMAXPROCS: '1' });
    process.stdout.write(`${isOk ? 'ok' : 'FAILED'}: ${name}\n`);
    outcomes.push(isOk ? PASSED : failed(`${name}: run \`npm run check\` for details`));
  }
}

/** Runs the named projects from `vitest.config.ts`, without the tests whose needs are unmet. */
async function vitest(scratch: string, ...projects: readonly string[]): Promise<void> {
  const name = projects.join(', ');
  const report = join(scratch, `${projects.join('-')}.json`);
  const unmet = await unmetNeeds();
  const isOk = await succeeds('vitest', [
    'run',
    ...filters,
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
  const niceness = args.includes('--project=sim') ? '5' : '0';
  const child = spawn('nice', ['-n', niceness, join(ROOT, 'node_modules', '.bin', tool), ...args], {
    cwd: ROOT,
    stdio: 'inherit',
    env: { ...process.env, ...env },
  });
  const [status] = (await once(child, 'exit')) as [number | null];
  return status === 0;
}

/** After `sudo`, gives the tools' caches back to the owner of the checkout, who could not update them otherwise. */
async function returnCaches(): Promise<void> {
  const { uid, gid } = statSync(ROOT);
  const caches = globSync(['.cache', 'node_modules/.{cache,vite*}'], { cwd: ROOT });
  if (process.getuid?.() === 0 && uid !== 0) await run('chown', ['-hR', `${uid}:${gid}`, ...caches]);
}
