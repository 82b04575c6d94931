// @module-tag python
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'vitest';
import { COUNTER, untilCounting } from '../../contract/freezer.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { AGENT, freezeBy } from './freeze-by.ts';

test.each([
  ['SIGKILL', 600_000],
  // The freeze fails unless a busy host pauses the dyno within this limit.
  ['SIGSTOP', 10_000],
] as const)('a dyno runs again after its agent gets %s', async (signal, limitMs) => {
  await using dir = await tempDir();
  const file = join(dir.path, 'count');
  using dyno = spawn('python3', ['-c', COUNTER, file]);
  await untilCounting(file);
  const { agent } = await freezeBy([...AGENT, String(dyno.pid)], limitMs);
  agent.kill(signal);
  await untilCounting(file);
});
