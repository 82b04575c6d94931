import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { NEED_NAMES } from './test/helpers/needs.ts';

/** Tests that start whole agents, with their routers, keepers and dynos. */
const WHOLE_PEERS = [
  'test/cluster/**/*.test.ts',
  'test/security/**/*.test.ts',
  'test/heroku-cli/**/*.test.ts',
  'test/package/**/*.test.ts',
];

/** Tests that start few or no processes. Their files share workers and loaded modules. */
const TOGETHER = [
  'api',
  'boot',
  'cli',
  'collections',
  'compose',
  'config',
  'dashboard',
  'databases',
  'deltas',
  'dynos',
  'export',
  'health',
  'ledger',
  'logs',
  'membership',
  'metrics',
  'names',
  'notifications',
  'one-offs',
  'pages',
  'parsers',
  'peer',
  'pipelines',
  'placement',
  'protection',
  'release-phase',
  'roles',
  'routing',
  'schedule',
  'sync',
  'text',
].map((folder) => `test/${folder}/**/*.test.ts`);

/** These only compute, under a virtual clock. */
const SIMULATED = ['test/sim/**/*.test.ts'];

/** Tests of the Docker runtime. They share one Docker Engine, so they run one after another. */
const ENGINE = ['test/docker/**/*.test.ts'];

/** Chromium aborts its requests when a network interface comes or goes, so no container may start or stop meanwhile. */
const BROWSER = ['test/cluster/dashboard.test.ts', 'test/browser/**/*.test.ts'];

/** Tests that call `vi.mock`, which requires Vite's module runner. */
const MOCKING = filesWith('vi.mock(', ['test/**/*.test.ts']);

/** Files that take turns on one cluster. See `test/cluster/shared-cluster.ts`. */
const SHARING_PEERS = filesWith('/shared-cluster.ts', WHOLE_PEERS);
const SHARING_ENGINE = filesWith('/shared-cluster.ts', ENGINE);

const COMMON = {
  // Some tests need 30 s of CPU on an idle host, and the host may be busy.
  testTimeout: 240_000,
  hookTimeout: 240_000,
  // Most tests spend half their time waiting for other processes. Many more workers would cause spurious timeouts.
  maxWorkers: 4,
  // Without this flag, V8 collects the whole heap for every few dozen MB of buffers that pass through a stream.
  execArgv: ['--external-memory-accounted-in-global-limit'],
  // Node loads the sources itself, as in production. They load and run faster than in Vite's module runner.
  experimental: { viteModuleRunner: false, nodeLoader: false },
  setupFiles: 'test/helpers/record-cost.ts',
  // Workers and the programs that they start share one cache, even those with a new home folder.
  env: {
    NODE_COMPILE_CACHE: join(import.meta.dirname, '.cache', 'node'),
    // A first bash whose input is a socket, as Node's pipes are, takes itself for a remote login and runs ~/.bashrc.
    SHLVL: '1',
  },
};

const WITH_AGENTS = { ...COMMON, testTimeout: 400_000, globalSetup: 'test/cluster/bundle-agent.ts' };
const SHARING = { ...WITH_AGENTS, isolate: false, maxWorkers: 1 };

/** `scripts/test.ts` decides which projects overlap. Within one run, they start in the order of their names. */
const PROJECTS = [
  { ...WITH_AGENTS, name: 'agents', include: WHOLE_PEERS, exclude: [...BROWSER, ...SHARING_PEERS] },
  { ...COMMON, name: 'mocking', include: MOCKING, experimental: { viteModuleRunner: true } },
  {
    ...COMMON,
    name: 'parts',
    include: ['test/**/*.test.ts'],
    exclude: [...TOGETHER, ...SIMULATED, ...WHOLE_PEERS, ...ENGINE, ...BROWSER, ...MOCKING],
  },
  {
    ...COMMON,
    name: 'together',
    include: TOGETHER,
    exclude: MOCKING,
    isolate: false,
    maxWorkers: 2,
    sequence: { groupOrder: 1 },
  },
  {
    ...WITH_AGENTS,
    name: 'docker',
    include: ENGINE,
    exclude: SHARING_ENGINE,
    maxWorkers: 1,
    sequence: { groupOrder: 2 },
  },
  // The files of a worker share Chromium and an agent. See `test/browser/dashboard.ts`.
  {
    ...WITH_AGENTS,
    name: 'browser',
    include: BROWSER,
    isolate: false,
    maxWorkers: 3,
    sequence: { groupOrder: 3 },
  },
  {
    ...COMMON,
    name: 'sim',
    include: SIMULATED,
    exclude: MOCKING,
    isolate: false,
    maxWorkers: 2,
    // In a full run, other tests go first.
    testTimeout: 3_600_000,
    // Most of a simulation's objects then die before their first collection.
    execArgv: ['--min-semi-space-size=64', '--initial-old-space-size=1024', '--single-threaded-gc'],
    sequence: { groupOrder: 4 },
  },
  { ...SHARING, name: 'agents-shared', include: SHARING_PEERS, sequence: { groupOrder: 5 } },
  { ...SHARING, name: 'docker-shared', include: SHARING_ENGINE, sequence: { groupOrder: 6 } },
];

/** Vitest orders files by their last results. Files that share a cluster must always run in the same order. */
class Sequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sharing = files.filter(({ project }) => project.name.endsWith('-shared'));
    const others = await super.sort(files.filter((file) => !sharing.includes(file)));
    return [...others, ...sharing.toSorted((a, b) => (a.moduleId < b.moduleId ? -1 : 1))];
  }
}

function filesWith(text: string, patterns: readonly string[]): string[] {
  return globSync(patterns, { cwd: import.meta.dirname }).filter((file) =>
    readFileSync(join(import.meta.dirname, file), 'utf8').includes(text),
  );
}

export default defineConfig({
  test: {
    pool: 'forks',
    sequence: { sequencer: Sequencer },
    tags: NEED_NAMES.map((name) => ({ name })),
    projects: PROJECTS.map((test) => ({ test })),
  },
});
