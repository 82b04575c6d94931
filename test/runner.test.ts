import { spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../scripts/lib/agent-process.ts';
import { outcomesOf, summarize } from '../scripts/test/outcome.ts';
import { unmetNeeds } from '../scripts/test/set-up.ts';
import { MAIN_PATHS, quickFiles, SLOW, slowFiles, testFiles } from '../scripts/test/slow-files.ts';
import { condaProgram, isMet, missingPackages, type NeedName } from './helpers/needs.ts';

/** Text in a test file that reveals a need. CI meets every need, so it cannot notice a missing tag otherwise. */
const SIGNS: readonly (readonly [NeedName, RegExp])[] = [
  ['chromium', /startChromium\(/],
  ['docker', /KITH_RUNTIME: 'docker'|OwnEngine\.start|openDockerRuntime\(|startRegistry\(/],
  ['pebble', /new Pebble\(/],
  ['postgresql', /PostgresProcess\.start|ServiceProcess\.make\('postgresql'/],
  ['python', /writeApp\(|writeVisitsApp\(|python3 -m http/],
  ['redis', /RedisProcess\.start|ServiceProcess\.make\('redis'/],
  ['rsyslog', /startRsyslog\(/],
  ['zstd', /unpackAgent\(/],
];

function summaryOf(tests: readonly (readonly string[])[], { isStrict = false, status = 'passed' } = {}) {
  const assertionResults = tests.map(([result = '', ...tags]) => ({
    fullName: 'works',
    status: result,
    tags,
    failureMessages: [],
  }));
  const testResults = [{ name: join(ROOT, 'a.test.ts'), status, message: 'cannot load', assertionResults }];
  return summarize(outcomesOf({ testResults }, ['redis', 'root']), isStrict);
}

test('passes without the tests whose needs are unmet, and names the command that adds them', () => {
  expect(summaryOf([['passed'], ['skipped', 'root'], ['skipped', 'python', 'redis']])).toEqual({
    isGood: true,
    text: expect.stringMatching(
      /^Left out 2 tests that need redis, root\.\n.*sudo \.ci\/run\n1 passed, 0 failed\n$/,
    ),
  });
});

test('says which slow files it left out, and how to run one', () => {
  const { text } = summarize([], false, ['test/sim/a.test.ts', 'test/git/b.test.ts', 'test/sim/c.test.ts']);
  expect(text).toContain('slow files in git (1), sim (2).\nTo run one: npm test -- test/sim/a.test.ts\n');
});

test('the lists of slow files name files that exist, and keep tests of real agents', () => {
  const names = [...SLOW, ...MAIN_PATHS].flatMap((pattern) => {
    const [before, choices = '', after = ''] = pattern.split(/[{}]/);
    return choices.split(',').map((choice) => before + choice + after);
  });
  expect(names.filter((name) => testFiles([name]).length === 0)).toEqual([]);
  expect(slowFiles()).not.toContain('test/cluster/routing.test.ts');
});

test('vitest selects no slow file when it gets the quick ones', () => {
  const vitest = join(ROOT, 'node_modules/.bin/vitest');
  const { stdout } = spawnSync(vitest, ['list', ...quickFiles(), '--filesOnly'], {
    cwd: ROOT,
    encoding: 'utf8',
  });
  expect(stdout).toContain('test/cluster/routing.test.ts');
  expect(slowFiles().filter((file) => stdout.includes(file))).toEqual([]);
});

test('without --all, no test may use root or Docker, also as root', async () => {
  expect(await unmetNeeds(false)).toEqual(expect.arrayContaining(['disks', 'docker', 'netlab', 'root']));
});

test('the hosted workflow passes actionlint, and calls .ci/run', { tags: ['actionlint'] }, () => {
  const file = join(ROOT, '.github/workflows/ci.yml');
  const { status, stdout } = spawnSync(condaProgram('actionlint'), [file], { encoding: 'utf8' });
  expect({ status, stdout }).toEqual({ status: 0, stdout: '' });
  expect(readFileSync(file, 'utf8')).toContain('run: .ci/run');
});

test('fails on an unmet need in CI', () => {
  expect(summaryOf([['passed'], ['skipped', 'root']], { isStrict: true })).toEqual({
    isGood: false,
    text: expect.stringMatching(/^FAILED: Cannot run 1 test that needs root\..*\n1 passed, 1 failed\n$/),
  });
});

test('fails if a test is skipped for another reason, a file does not load, or no test exists', () => {
  expect(summaryOf([['passed'], ['skipped', 'python']]).text).toMatch(/1 passed, 1 failed\n$/);
  expect(summaryOf([], { status: 'failed' }).text).toBe(
    'FAILED: a.test.ts\ncannot load\n0 passed, 1 failed\n',
  );
  expect(summaryOf([]).isGood).toBe(false);
});

test('a need is met if its files exist and its check succeeds', () => {
  const packages = { dash: '/{usr/,}bin/sh', absent: '/no/such/file' };
  expect(missingPackages({ packages })).toEqual(['absent']);
  expect([{ packages }, { check: 'false' }, { check: 'true' }].map(isMet)).toEqual([false, false, true]);
});

test('test files declare the needs of the helpers that they use', () => {
  const undeclared = globSync('test/*/**/*.test.ts', { cwd: ROOT }).flatMap((file) => {
    const text = readFileSync(join(ROOT, file), 'utf8');
    const declares = (need: NeedName) =>
      new RegExp(`@module-tag ${need}\\b|tags: \\[[^\\]]*'${need}'`).test(text);
    // A host that runs Docker tests has had everything else installed.
    if (declares('docker')) return [];
    return SIGNS.filter(([need, sign]) => sign.test(text) && !declares(need)).map(
      ([need]) => `${file}: ${need}`,
    );
  });
  expect(undeclared, 'see test/helpers/needs.ts').toEqual([]);
});

test('no test file uses a need while it loads, because files load even if their tests are left out', () => {
  const early = globSync('test/*/**/*.test.ts', { cwd: ROOT }).filter((file) => {
    const awaited = readFileSync(join(ROOT, file), 'utf8').match(/^(?:const \S+ = )?await .*/gm) ?? [];
    return awaited.some((line) => SIGNS.some(([, sign]) => sign.test(line)));
  });
  expect(early, 'move it into beforeAll').toEqual([]);
});
