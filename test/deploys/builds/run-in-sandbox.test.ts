import { getPriority } from 'node:os';
import { expect, test } from 'vitest';
import { runInSandbox } from '../../../agent/deploys/builds/sandbox/run-in-sandbox.ts';
import { probeSandbox } from '../../../agent/deploys/builds/sandbox/sandbox.ts';

test('a build runs below the priority of the agent from its first command', async () => {
  const env = { PATH: process.env['PATH'] ?? '' };
  const command = { script: 'nice', args: [], env, writable: [], readable: [], shown: [] };
  const lines: string[] = [];
  await runInSandbox(await probeSandbox(), command, (line) => lines.push(line), AbortSignal.timeout(60_000));
  expect(lines).toEqual([String(Math.min(getPriority() + 10, 19))]);
});
