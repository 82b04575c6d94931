import { defineConfig } from 'vitest/config';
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
  'cli',
  'dashboard',
  'dynos',
  'ledger',
  'logs',
  'membership',
  'peer',
  'placement',
  'routing',
  'sim',
].map((folder) => `test/${folder}/**/*.test.ts`);

/** Tests of the Docker runtime. They all share one Docker Engine. */
const ENGINE = ['test/docker/**/*.test.ts'];

/** Chromium aborts its requests when a network interface comes or goes, so no container may start or stop meanwhile. */
const BROWSER = ['test/cluster/dashboard.test.ts'];

/** Settings for the tests of individual components. */
const PARTS = {
  // Some tests need 30 s of CPU on an idle host, and the host may be busy.
  testTimeout: 240_000,
  hookTimeout: 240_000,
  // Real servers and dynos share the host. More workers than cores would cause spurious timeouts.
  maxWorkers: 3,
  sequence: { groupOrder: 0 },
};

export default defineConfig({
  test: {
    pool: 'forks',
    tags: NEED_NAMES.map((name) => ({ name })),
    projects: [
      {
        test: {
          name: 'parts',
          include: ['test/**/*.test.ts'],
          exclude: [...TOGETHER, ...WHOLE_PEERS, ...ENGINE],
          ...PARTS,
        },
      },
      {
        test: {
          name: 'together',
          include: TOGETHER,
          // With one process per file, loading the sources would take longer than most tests.
          isolate: false,
          ...PARTS,
        },
      },
      {
        test: {
          name: 'peers',
          include: WHOLE_PEERS,
          exclude: BROWSER,
          testTimeout: 400_000,
          hookTimeout: 240_000,
          // Peers spend half their time waiting for each other.
          maxWorkers: 2,
          sequence: { groupOrder: 1 },
        },
      },
      {
        test: {
          name: 'docker',
          include: ENGINE,
          testTimeout: 180_000,
          hookTimeout: 240_000,
          maxWorkers: 1,
          sequence: { groupOrder: 2 },
        },
      },
      {
        test: {
          name: 'browser',
          include: BROWSER,
          testTimeout: 400_000,
          hookTimeout: 240_000,
          sequence: { groupOrder: 3 },
        },
      },
    ],
  },
});
