import { expect, test } from 'vitest';
import { runCli } from '../../cli/lib/line/run-cli.ts';
import { dynoOf, formationOf } from './resources.ts';
import { fakeWorld, runKith } from './run-kith.ts';
import { StubApi } from './stub-api.ts';

const LONG = { timeout: 50_000 };

test('backups:run shows how far its own backup is', LONG, async () => {
  await using stub = await StubApi.start();
  const shown = Promise.withResolvers<void>();
  stub.on('POST /kith/backup-schedules/abc/backups', (_, response) => {
    void shown.promise.then(() => response.end('{"id":"b1","status":"succeeded","error":null}'));
  });
  stub.on('GET /kith/running-backups', [
    { schedule: 'other', done_bytes: 1, total_bytes: null },
    { schedule: 'abc', done_bytes: 52 * 2 ** 20, total_bytes: 80 * 2 ** 20 },
  ]);
  const world = fakeWorld({ env: { KITH_TOKEN: 'secret', KITH_HOST: stub.host } });
  Object.assign(world.stderr, { isTTY: true });
  const status = runCli(['backups:run', 'abc'], world);
  await expect.poll(() => world.text('stderr'), LONG).toContain('52 MB of 80 MB');
  shown.resolve();
  expect(await status).toBe(0);
});

test('ps tells waiting dynos of two releases apart', async () => {
  await using stub = await StubApi.start();
  stub
    .on('GET /apps/blog/dynos', [
      dynoOf({ state: 'starting', waiting_for: 'turn' }),
      dynoOf({ id: 'next', state: 'starting', waiting_for: 'cpu', release: { id: 'r8', version: 8 } }),
    ])
    .on('GET /apps/blog/formation', [formationOf()])
    .on('GET /kith/apps/blog/unplaced', []);
  const { stdout } = await runKith(['ps', '-a', 'blog'], {
    env: { KITH_TOKEN: 'secret', KITH_HOST: stub.host },
  });
  expect(stdout).toMatch(/turn to start \(v7\).*CPU \(v8\)/s);
});
