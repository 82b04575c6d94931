import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { chooseVersion, programOf, readChoice, updateChoice } from '../../../agent/hosts/upgrades/choice.ts';
import { ROOT } from '../../../scripts/lib/agent-process.ts';
import { run } from '../../../scripts/lib/kith.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { BROKEN } from './packages.ts';

const SUPERVISOR = join(ROOT, 'agent/hosts/upgrades/supervisor.ts');
const current = { version: '99.9.0', blob: 'a' };
const trial = {
  version: '99.10.0',
  blob: 'b',
  upgrade: 'u',
  withinMs: 200,
  needsPeer: false,
  isStarted: false,
};
let dir = '';

beforeEach(async () => {
  const temp = await tempDir();
  dir = temp.path;
  for (const [stored, code] of [
    [current, "console.log('previous')"],
    [trial, BROKEN.hanging],
  ] as const) {
    const { entry } = programOf(dir, stored);
    mkdirSync(dirname(entry), { recursive: true });
    writeFileSync(entry, code);
  }
  updateChoice(dir, { current });
  return () => temp[Symbol.asyncDispose]();
});

test('a newer installed package wins over a stored version', () => {
  expect(chooseVersion(dir, '99.9.0-rc.1')).toEqual(current);
  expect(chooseVersion(dir, '99.10.0')).toBeNull();
});

test('the installed package wins over a stored copy of the same build', () => {
  expect(chooseVersion(dir, current.version)).toBeNull();
});

test('the later of two builds of one version wins', () => {
  const stored = { ...current, version: '99.9.0+20200102000000.aa' };
  updateChoice(dir, { current: stored });
  expect(chooseVersion(dir, '99.9.0+20200101000000.ff')).toEqual(stored);
  expect(chooseVersion(dir, '99.9.0+20200103000000.00')).toBeNull();
});

test('does not repeat a trial that a power cut interrupted', () => {
  updateChoice(dir, { trial: { ...trial, isStarted: true } });
  expect(chooseVersion(dir, '1.0.0')).toEqual(current);
});

test('runs nothing from a directory that other users can write', () => {
  chmodSync(dir, 0o777);
  expect(chooseVersion(dir, '1.0.0')).toBeNull();
});

test('starts the installed package if the choice is damaged', () => {
  writeFileSync(join(dir, 'versions', 'choice.json'), '\0\0');
  expect(chooseVersion(dir, '1.0.0')).toBeNull();
});

test('kills a hanging agent and starts the previous version', async () => {
  updateChoice(dir, { trial });
  const ran = await run(process.execPath, [SUPERVISOR, dir]);
  expect(ran).toMatchObject({ status: 0, stdout: 'previous\n' });
  expect(readChoice(dir).failure?.reason).toContain('did not come up');
});

test('ignores a choice with a damaged field', () => {
  updateChoice(dir, { current: { ...current, version: '99.9,0' } });
  expect(chooseVersion(dir, '1.0.0')).toBeNull();
});

test('starts the previous version if the disk is too full to record the trial', async () => {
  updateChoice(dir, { trial });
  const ran = await run('prlimit', ['--fsize=0', process.execPath, SUPERVISOR, dir]);
  expect(ran).toMatchObject({ status: 0, stdout: 'previous\n' });
});

test('starts the installed package if the stored version no longer loads', async () => {
  writeFileSync(programOf(dir, current).entry, '\0\0');
  const { stderr } = await run(process.execPath, [SUPERVISOR, dir, '--data', dir, '--no-such-flag']);
  expect(stderr).toMatch(/Starting the installed version[^]*no-such-flag/);
});

test('keeps a stored version that loads but exits with an error', async () => {
  writeFileSync(programOf(dir, current).entry, BROKEN.atStart);
  expect(await run(process.execPath, [SUPERVISOR, dir])).toMatchObject({ status: 3 });
});

test('each report of progress restarts the time limit of a trial', async () => {
  const spy = `const timer = Object.getPrototypeOf(setTimeout(() => {}));
    timer.refresh = function () { console.log('restarted'); return this; };`;
  const agent = `process.send('progress'); process.send('progress', () => process.disconnect());`;
  writeFileSync(join(dir, 'spy.cjs'), spy);
  writeFileSync(programOf(dir, trial).entry, agent);
  updateChoice(dir, { trial: { ...trial, withinMs: 600_000 } });
  const { stdout } = await run(process.execPath, ['--require', join(dir, 'spy.cjs'), SUPERVISOR, dir]);
  expect(stdout.match(/restarted/g)).toHaveLength(2);
});

test('marks a trial as started before its agent runs, and goes back if that agent exits', async () => {
  const choice = JSON.stringify(join(dir, 'versions', 'choice.json'));
  writeFileSync(
    programOf(dir, trial).entry,
    `console.log(require(${choice}).trial.isStarted); process.exitCode = 3;`,
  );
  updateChoice(dir, { trial: { ...trial, withinMs: 600_000 } });
  expect(await run(process.execPath, [SUPERVISOR, dir])).toMatchObject({
    status: 0,
    stdout: 'true\nprevious\n',
  });
  expect(readChoice(dir)).toMatchObject({ current, trial: null, failure: { upgrade: 'u' } });
});
