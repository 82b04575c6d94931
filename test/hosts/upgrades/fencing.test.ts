import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { readChoice, updateChoice } from '../../../agent/hosts/upgrades/choice.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';

const LAUNCH = new URL('../../../agent/hosts/upgrades/launch.ts', import.meta.url).href;
const SUPERVISOR = join(import.meta.dirname, '../../../agent/hosts/upgrades/supervisor.ts');
const AGENT = `(await import(process.argv[1])).startChosenVersion(''); console.log('up');`;

test.for(['ipc', 'ignore'] as const)(
  'a stored version does not outlive its supervisor (%s)',
  async (channel) => {
    const agent = spawn(process.execPath, ['--input-type=module', '-e', AGENT, LAUNCH], {
      stdio: ['ignore', 'pipe', 'inherit', channel],
      env: { ...process.env, KITH_BUNDLE: 'bundle' },
    });
    let hasStarted = false;
    agent.stdout?.once('data', () => {
      hasStarted = true;
      if (agent.connected) agent.disconnect();
    });
    expect([await once(agent, 'exit'), hasStarted]).toEqual([[1, null], channel === 'ipc']);
  },
);

/** Stops the supervisor once the agent of a trial is up. If that agent has passed, the time limit ends first. */
async function stopTrial(hasPassed: boolean) {
  const disk = new WatchedDisk({
    'versions/old/dist/agent/main.js': `console.log('old');`,
    'versions/new/dist/agent/main.js': `process.on('SIGTERM', () => process.exit(3)).on('disconnect', process.exit);
      console.log('new');`,
    'clock.cjs': `globalThis.setTimeout = (onLimit) => void (${hasPassed} && process.prependListener('SIGTERM', onLimit));`,
  });
  const next = { version: '99.1.0', blob: 'new' };
  updateChoice(disk.dir, {
    current: { version: '99.0.0', blob: 'old' },
    trial: { ...next, upgrade: 'one', withinMs: 1, needsPeer: false, isStarted: false },
  });
  const supervisor = spawn(process.execPath, ['--require', disk.at('clock.cjs'), SUPERVISOR, disk.dir]);
  onTestFinished(() => void supervisor.kill('SIGKILL'));
  await once(supervisor.stdout, 'readable');
  if (hasPassed) updateChoice(disk.dir, { current: next, trial: null });
  supervisor.kill('SIGTERM');
  const [started] = await Promise.all([text(supervisor.stdout), once(supervisor, 'exit')]);
  return { started, status: supervisor.exitCode, failure: readChoice(disk.dir).failure?.reason };
}

test('a stopped supervisor ends its agent, and starts no other version', async () => {
  expect(await stopTrial(false)).toEqual({
    started: 'new\n',
    status: 0,
    failure: 'The new agent was stopped',
  });
});

test('an agent that has passed its trial is neither killed at the time limit nor recorded as failed', async () => {
  expect(await stopTrial(true)).toEqual({ started: 'new\n', status: 3, failure: undefined });
});
