/*
 * Runs the format, lint and type checks and the tests. The last line of the output is `N passed, N failed`.
 *
 * - `npm test` runs the quick tier of `scripts/test/tiers.ts`, and leaves the host as it is.
 * - `npm test -- NAME...` runs the files whose paths contain a NAME, from any tier.
 * - `--ci` runs `npm test` on a fresh machine and then the CI tier, `--long [AREA...]` the long tier, and `--all` every
 *   test. These three install packages and start Docker. A test whose needs stay unmet then fails.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { addAbortListener, once } from 'node:events';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setup as buildKith } from '../test/cluster/bundle-agent.ts';
import { fetchTheirNode } from '../test/cluster/old-agents.ts';
import { isMet, NEED_NAMES, NEEDS } from '../test/helpers/needs.ts';
import { tempDir } from '../test/helpers/temp-dir.ts';
import { ROOT } from './lib/agent-process.ts';
import { costliestFiles } from './test/costs.ts';
import { startNewUsersHost } from './test/new-users-host.ts';
import {
  failed,
  outcomeOfRun,
  outcomesOf,
  PASSED,
  summarize,
  type Outcome,
  type Report,
} from './test/outcome.ts';
import { projectOf, usesBuild, type Project } from './test/projects.ts';
import { select, type Selection } from './test/selection.ts';
import {
  buildStack,
  FRESH_MACHINE,
  hasStack,
  installPackages,
  mountCgroups,
  newestStackFile,
  startEngine,
  unmetNeeds,
} from './test/set-up.ts';
import { textOf, tierOf } from './test/tiers.ts';
import { returnCaches, useEmptyHome, watchCgroups } from './test/traces.ts';

/** The same as `npm run check`, but in one thread, because each thread would work out the same types again. */
const CHECKS = {
  format: ['oxfmt', '--check', '.'],
  lint: ['oxlint', '--type-aware', '--deny-warnings'],
  types: ['tsc', '--noEmit', '--singleThreaded'],
  "the dashboard's types": ['tsc', '--project', 'dashboard', '--singleThreaded'],
} as const;

const TOOLS = join(ROOT, 'node_modules', '.bin');
const HERE = join(import.meta.dirname, 'test');
const REAPER = join(HERE, 'reaper.ts');
/** Chromium aborts its requests when a network interface comes or goes, as with each container. */
const PRIVATE_NETWORK = ['unshare', '--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh'];
/** npm passes a Ctrl-C on, so it arrives twice. */
const ECHO_MS = 1_000;

type Run = Selection & {
  readonly scratch: string;
  /** Goes before the command of vitest. */
  readonly prefix?: readonly string[];
};

const outcomes: Outcome[] = [];
const selection = select(process.argv.slice(2));
if (typeof selection === 'string') {
  process.stderr.write(`${selection}\n`);
  process.exit(2);
}

// Docker starts a dozen Go programs per container, and each would spend a third of its time collecting garbage.
process.env['GOGC'] ??= '400';
// The first signal ends the tests, so that the run can still stop Docker and delete its files.
const interrupt = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM'])
  process.on(signal, () => {
    interrupt.abort();
    setTimeout(() => process.removeAllListeners(signal), ECHO_MS).unref();
  });
await main(selection);
if (interrupt.signal.aborted)
  outcomes.push(failed(`The run was interrupted. Its tests may have left folders in ${tmpdir()}/kith-*`));
await returnCaches();
const { text, isGood } = summarize(outcomes, selection.mayChangeHost);
process.stdout.write(`The run took ${(process.uptime() / 60).toFixed(1)} minutes.\n${text}`);
process.exitCode = isGood ? 0 : 1;

async function main(selection: Selection): Promise<void> {
  if ((selection.tier === 'ci' || selection.tier === 'long') && process.getuid?.() !== 0) {
    outcomes.push(
      failed('This tier needs root. Run it with `sudo` in a virtual machine, or run `npm test` here.'),
    );
    return;
  }
  await using scratch = await tempDir('kith-test-');
  await using started = new AsyncDisposableStack();
  started.use(watchCgroups());
  if (selection.tier === 'ci' && !(await passesOnFreshMachine(scratch.path))) return;
  if (selection.mayChangeHost) await installPackages();
  else await useEmptyHome(scratch.path);
  const costs = (process.env['KITH_TEST_COSTS'] ??= join(scratch.path, 'costs.jsonl'));
  await mkdir(dirname(costs), { recursive: true });
  await writeFile(costs, '');
  await runSideBySide({ ...selection, scratch: scratch.path }, started);
  process.stdout.write(costliestFiles(await readFile(costs, 'utf8')));
}

/** Meanwhile, this host gets its packages for the next tier. */
async function passesOnFreshMachine(scratch: string): Promise<boolean> {
  await installPackages([FRESH_MACHINE]);
  const args = [REAPER, join(HERE, 'fresh-machine.sh'), join(scratch, 'debian'), 'npm', 'test'];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (output += text));
  child.stdout.pipe(process.stdout);
  const [isOk] = await Promise.all([endsWell(child), installPackages()]);
  const outcome = outcomeOfRun('`npm test` on a fresh machine', output, isOk);
  outcomes.push(outcome);
  return outcome.failures.length === 0;
}

async function runSideBySide(run: Run, started: AsyncDisposableStack): Promise<void> {
  const withDocker = run.files
    .map(projectOf)
    .filter((name) => run.mayChangeHost && name.startsWith('docker'));
  if (withDocker.length > 0) await mountCgroups();
  const usesDocker = withDocker.some((name) => name !== 'docker-current');
  if (usesDocker) started.use(await startEngine(run.scratch));
  const checks = run.hasChecks ? Object.entries(CHECKS).map(([name, command]) => check(name, command)) : [];
  const built = usesDocker ? stack(run) : Promise.resolve();
  // Otherwise each run of vitest would make the same build.
  if (run.files.some(usesBuild)) buildKith();
  const shared = vitest(run, 'together').then(() => vitest(run, 'agents-shared'));
  await Promise.all([
    built.then(() => vitest(run, 'docker', 'docker-shared')),
    withDocker.includes('docker-current') && isMet(NEEDS['docker-current'])
      ? onNewUsersHost(run)
      : vitest(run, 'docker-current'),
    vitest(run, 'browser').then(() => vitest(run, 'agents', 'mocking', 'parts')),
    Promise.all([built, shared]).then(() => vitest(run, 'docker-apart')),
    vitest(run, 'sim'),
    ...checks,
  ]);
}

async function onNewUsersHost(run: Run): Promise<void> {
  try {
    await using parts = new AsyncDisposableStack();
    const prefix = await startNewUsersHost(parts, await newestStackFile(run.scratch), interrupt.signal);
    await vitest({ ...run, prefix }, 'docker-current');
  } catch (error) {
    outcomes.push(failed(`the host with a current Docker Engine: ${String(error)}`));
  }
}

async function stack({ scratch }: Run): Promise<void> {
  if (await hasStack()) return;
  if (!(await buildStack(scratch))) outcomes.push(failed('the stack image (see above)'));
}

async function check(name: string, [tool = '', ...args]: readonly string[]): Promise<void> {
  const isOk = await succeeds([join(TOOLS, tool), ...args], { GOMAXPROCS: '1' });
  process.stdout.write(`${isOk ? 'ok' : 'FAILED'}: ${name}\n`);
  outcomes.push(isOk ? PASSED : failed(`${name}: run \`npm run check\` for details`));
}

/** Runs the selected tests that belong to these projects of `vitest.config.ts`. */
async function vitest(run: Run, ...projects: readonly Project[]): Promise<void> {
  const files = run.files.filter((file) => projects.includes(projectOf(file)));
  // A quick file's tests that have a need belong to CI.
  const split = files.filter((file) => run.tier !== null && tierOf(file) === 'quick');
  const anyNeed = `(${NEED_NAMES.join(' || ')})`;
  await runFiles(
    run,
    files.filter((file) => !split.includes(file)),
    [],
  );
  await runFiles(run, split, [run.tier === 'quick' ? `!${anyNeed}` : anyNeed]);
}

async function runFiles(run: Run, files: readonly string[], tagFilters: readonly string[]): Promise<void> {
  if (files.length === 0) return;
  const projects = [...new Set(files.map(projectOf))];
  const name = projects.join(', ');
  const report = join(run.scratch, `${randomUUID()}.json`);
  const unmet = run.tier === 'quick' ? [] : await unmetNeeds(run.mayChangeHost);
  // The browser's private network does not reach npm.
  if (name === 'browser' && files.some((file) => textOf(file).includes('unpackAgent')))
    await fetchTheirNode().catch((error: unknown) => outcomes.push(failed(String(error))));
  const isOk = await succeeds([
    ...(run.prefix ?? []),
    // The simulator fills the time in which the other tests wait.
    ...(name === 'sim' && run.mayChangeHost ? ['nice', '-n', '5'] : []),
    ...(name === 'browser' && !unmet.includes('netlab') ? PRIVATE_NETWORK : []),
    join(TOOLS, 'vitest'),
    'run',
    ...files,
    ...projects.map((project) => `--project=${project}`),
    ...[...tagFilters, ...unmet.map((need) => `!${need}`)].map((filter) => `--tagsFilter=${filter}`),
    '--reporter=default',
    '--reporter=json',
    `--outputFile.json=${report}`,
  ]);
  if (interrupt.signal.aborted) return;
  try {
    const isAsked = (file: string, tags: readonly string[]): boolean =>
      run.tier === null || tierOf(file, tags) === run.tier;
    const found = outcomesOf(JSON.parse(await readFile(report, 'utf8')) as Report, { files, unmet, isAsked });
    outcomes.push(...found);
    if (!isOk && found.every(({ failures }) => failures.length === 0))
      outcomes.push(failed(`${name}: an error occurred outside the tests (see above)`));
  } catch (error) {
    outcomes.push(failed(`${name}: cannot read the vitest report: ${String(error)}`));
  }
}

function succeeds(command: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<boolean> {
  const child = spawn(process.execPath, [REAPER, ...command], {
    cwd: ROOT,
    stdio: 'inherit',
    env: { ...process.env, ...env },
  });
  return endsWell(child);
}

async function endsWell(child: ChildProcess): Promise<boolean> {
  using _ = addAbortListener(interrupt.signal, () => child.kill());
  const [status] = (await once(child, 'close')) as [number | null];
  return status === 0;
}
