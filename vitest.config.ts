import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { projectOf, type Project } from './scripts/test/projects.ts';
import { testFiles } from './scripts/test/tiers.ts';
import { NEED_NAMES } from './test/helpers/needs.ts';

const FILES = Map.groupBy(testFiles(), projectOf);

const COMMON = {
  // Some tests need 30 s of CPU on an idle host, and the host may be busy.
  testTimeout: 240_000,
  hookTimeout: 240_000,
  expect: { poll: { timeout: 60_000 } },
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
    // Otherwise each new peer would download Node, and results would change with its releases.
    KITH_NODE_UPDATES: 'off',
  },
};

const WITH_AGENTS = { ...COMMON, testTimeout: 400_000, globalSetup: 'test/cluster/bundle-agent.ts' };
const SHARING = { ...WITH_AGENTS, isolate: false, maxWorkers: 1 };

/** `scripts/test.ts` decides which projects overlap. Within one run, they start in the order of their names. */
const PROJECTS = {
  // Whole agents, with their routers, keepers and dynos.
  agents: WITH_AGENTS,
  // `vi.mock` requires Vite's module runner.
  mocking: { ...COMMON, experimental: { viteModuleRunner: true } },
  parts: COMMON,
  // Quick files share workers and loaded modules.
  together: { ...COMMON, isolate: false, maxWorkers: 3, sequence: { groupOrder: 1 } },
  // These share one Docker Engine, so they run one after another.
  docker: { ...WITH_AGENTS, maxWorkers: 1, sequence: { groupOrder: 2 } },
  'docker-apart': { ...WITH_AGENTS, maxWorkers: 1, sequence: { groupOrder: 2 } },
  'docker-current': { ...WITH_AGENTS, maxWorkers: 1, sequence: { groupOrder: 2 } },
  // The files of a worker share Chromium and an agent. See `test/browser/dashboard.ts`.
  browser: { ...WITH_AGENTS, isolate: false, maxWorkers: 3, sequence: { groupOrder: 3 } },
  // These only compute, under a virtual clock.
  sim: {
    ...COMMON,
    isolate: false,
    maxWorkers: 2,
    // In a full run, other tests go first.
    testTimeout: 3_600_000,
    // Most of a simulation's objects then die before their first collection.
    execArgv: ['--min-semi-space-size=64', '--initial-old-space-size=1024', '--single-threaded-gc'],
    sequence: { groupOrder: 4 },
  },
  // These files take turns on one cluster. See `test/cluster/shared-cluster.ts`.
  'agents-shared': { ...SHARING, sequence: { groupOrder: 5 } },
  'docker-shared': { ...SHARING, sequence: { groupOrder: 6 } },
} satisfies Record<Project, object>;

/** Vitest orders files by their last results. Files that share a cluster must always run in the same order. */
class Sequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sharing = files.filter(({ project }) => project.name.endsWith('-shared'));
    const others = await super.sort(files.filter((file) => !sharing.includes(file)));
    return [...others, ...sharing.toSorted((a, b) => (a.moduleId < b.moduleId ? -1 : 1))];
  }
}

export default defineConfig({
  test: {
    pool: 'forks',
    sequence: { sequencer: Sequencer },
    tags: NEED_NAMES.map((name) => ({ name })),
    projects: [...FILES].map(([name, include]) => ({ test: { ...PROJECTS[name], name, include } })),
  },
});
