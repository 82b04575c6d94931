import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, test } from 'vitest';
import { killWhenStuck } from '../../agent/lib/processes/kill-when-stuck.ts';

test('kills a process that does nothing', async () => {
  const child = spawn('sleep', ['600']);
  killWhenStuck(child, 20);
  expect(await once(child, 'exit')).toEqual([null, 'SIGKILL']);
});
