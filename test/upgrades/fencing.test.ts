import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, test } from 'vitest';

const LAUNCH = new URL('../../agent/upgrades/launch.ts', import.meta.url).href;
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
