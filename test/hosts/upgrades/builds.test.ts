import { mkdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { buildOf, parseBuild } from '../../../outside/build.ts';
import { must, run } from '../../../scripts/lib/kith.ts';
import { isOlderBuild } from '../../../src/ledger/upgrades/older-build.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

test('names the build of a package, of sources without git, of a commit and of changes to it', async () => {
  await using dir = await tempDir();
  const write = (name: string, text: string, day: string): void => {
    writeFileSync(join(dir.path, name), text);
    for (const each of [name, 'src']) utimesSync(join(dir.path, each), new Date(day), new Date(day));
  };
  const git = async (...args: string[]): Promise<string> => {
    const env = { GIT_COMMITTER_DATE: '2020-01-03T01:00:00+01:00', GIT_CONFIG_GLOBAL: '/dev/null' };
    const author = ['-c', 'user.name=Ada', '-c', 'user.email=ada@example.com'];
    return must(await run('git', [...author, ...args], { cwd: dir.path, env })).stdout;
  };
  mkdirSync(join(dir.path, 'src'));
  write('package.json', '{"version":"1.2.3"}', '2020-01-01');
  expect(buildOf(dir.path)).toBe('1.2.3');

  write('package-lock.json', '{}', '2020-01-01');
  write('src/main.js', 'one', '2020-01-02');
  expect(buildOf(dir.path)).toBe('1.2.3+20200102000000');
  expect(parseBuild(buildOf(dir.path))).toEqual({ version: '1.2.3', commit: null });

  await git('init');
  await git('add', '.');
  await git('commit', '-m', 'One');
  const commit = (await git('rev-parse', 'HEAD')).slice(0, 8);
  write('kith-1.2.3.tgz', '', '2020-01-04');
  expect(buildOf(dir.path)).toBe(`1.2.3+20200103000000.${commit}`);

  write('src/main.js', 'two', '2020-01-05');
  expect(buildOf(dir.path)).toBe(`1.2.3+20200105000000.${commit}.changed`);
  expect(parseBuild(buildOf(dir.path))).toEqual({ version: '1.2.3', commit });
});

test('orders builds by version, then by time', () => {
  const builds = ['0.1.0', '0.2.0+20.ff', '0.2.0+20.ff.changed', '0.2.0+21', '0.2.0+22.01', '0.10.0+19.aa'];
  for (const [index, build] of builds.entries())
    expect(builds.filter((other) => isOlderBuild(other, build))).toEqual(builds.slice(0, index));
});

test('a program without a version counts as the oldest', async () => {
  await using dir = await tempDir();
  writeFileSync(join(dir.path, 'package.json'), '{}');
  expect(buildOf(dir.path)).toBe('0.0.0');
});
