import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { tempDir } from '../helpers/temp-dir.ts';
import { runKith } from './run-kith.ts';
import { StubApi } from './stub-api.ts';

/** Each line, the app that it runs on, and the command that the app gets. */
const LINES = [
  ['-e A=1 task --remote next', 'staging', 'task'],
  ['-e A=1 task --remote=next', 'staging', 'task'],
  ['task -r next', 'staging', 'task'],
  ['task -rnext', 'staging', 'task'],
  ['task -astaging', 'staging', 'task'],
  ['task -a=staging', 'staging', 'task'],
  ['task --app staging --trace', 'staging', 'task --trace'],
  ['-e A=1 task -a staging --size basic', 'staging', 'task --size basic'],
  ['rspec -r spec_helper', 'live', 'rspec -r spec_helper'],
  ['-e A=1 git archive --remote origin', 'live', 'git archive --remote origin'],
  ['ls -al', 'live', 'ls -al'],
  ['cp -r next old', 'live', 'cp -r next old'],
  ['flask --app live --debug', 'live', 'flask --app live --debug'],
  ['-a live task -r next', 'live', 'task -r next'],
  ['-- task -r next', 'live', 'task -r next'],
] as const;

test('a trailing flag that names a real app or Kith remote never runs on another app', async () => {
  await using dir = await tempDir();
  const git = (...args: string[]) => execFileSync('git', args, { cwd: dir.path });
  git('init', '-q');
  git('remote', 'add', 'next', 'http://peer.invalid/staging.git');
  git('remote', 'add', 'origin', 'https://git.invalid/me/staging.git');
  for (const [line, app, command] of LINES) {
    await using stub = await StubApi.start();
    stub
      .on('GET /apps/live', {})
      .on('GET /apps/staging', {})
      .on(`POST /apps/${app}/dynos`, { name: 'run.1' });
    const env = {
      KITH_HOST: stub.host,
      KITH_TOKEN: 'secret',
      KITH_APP: 'live',
      PATH: process.env['PATH'] ?? '',
    };
    const { status } = await runKith(['run:detached', ...line.split(' ')], { env, cwd: dir.path });
    expect(status, line).toBe(0);
    expect(stub.sent(`POST /apps/${app}/dynos`).body, line).toMatchObject({ command });
  }
});

test('a collaborator, who gets 403 for unknown apps, can pass on a group of short flags', async () => {
  await using stub = await StubApi.start();
  stub
    .refuse('GET /apps/lht', 403, { id: 'forbidden', message: 'You do not have access to the app lht.' })
    .on('POST /apps/live/dynos', { name: 'run.1' });
  const env = { KITH_HOST: stub.host, KITH_TOKEN: 'secret', KITH_APP: 'live' };
  await runKith(['run:detached', 'task', '--app', 'lht', '--trace'], { env });
  expect(stub.asked).not.toContain('POST /apps/live/dynos');
  expect(await runKith(['run:detached', 'ls', '-alht'], { env })).toMatchObject({ status: 0 });
  expect(stub.sent('POST /apps/live/dynos').body).toMatchObject({ command: 'ls -alht' });
});
