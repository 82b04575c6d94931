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
    { schedule: 'abc', done_bytes: 52 * 2 ** 20, total_bytes: 80 * 2 ** 20, part: 'host folder photos' },
  ]);
  const world = fakeWorld({ env: { KITH_TOKEN: 'secret', KITH_HOST: stub.host } });
  Object.assign(world.stderr, { isTTY: true });
  const status = runCli(['backups:run', 'abc'], world);
  await expect.poll(() => world.text('stderr'), LONG).toContain('52 MiB of 80 MiB (host folder photos)');
  shown.resolve();
  expect(await status).toBe(0);
});

test('folders shows a running restore, and lists a folder whose progress it cannot read', async () => {
  await using stub = await StubApi.start();
  const folder = {
    hosts: [],
    apps: [],
    mounts: [],
    backups: true,
    last_backup: { id: 'b1', created_at: '2026-01-01T00:00:00Z' },
  };
  stub
    .on('GET /kith/folders', [
      { ...folder, name: 'photos' },
      { ...folder, name: 'films' },
    ])
    .on('GET /kith/folders/photos/restore', {
      running: true,
      done_bytes: 2 ** 20,
      total_bytes: 2 ** 22,
      seconds_left: 30,
    });
  const { stdout, stderr } = await runKith(['folders'], {
    env: { KITH_TOKEN: 'secret', KITH_HOST: stub.host },
  });
  expect(stdout).toContain('films');
  expect(stderr).toBe('Restoring photos: 1 MiB of 4 MiB, about 30s left\n');
});

test('ps tells waiting dynos of two releases apart', async () => {
  await using stub = await StubApi.start();
  stub
    .on('GET /apps/blog/dynos', [
      dynoOf({ state: 'starting', waiting_for: 'turn' }),
      dynoOf({ id: 'next', state: 'starting', waiting_for: 'cpu', release: { id: 'r8', version: 8 } }),
    ])
    .on('GET /apps/blog/formation', [formationOf()])
    .on('GET /kith/apps/blog/crashes', [])
    .on('GET /kith/apps/blog/unplaced', []);
  const { stdout } = await runKith(['ps', '-a', 'blog'], {
    env: { KITH_TOKEN: 'secret', KITH_HOST: stub.host },
  });
  expect(stdout).toMatch(/turn to start \(v7\).*CPU \(v8\)/s);
});
