// @module-tag redis
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { buffer } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { backupScript } from '../../../agent/data/databases/online-backup.ts';
import { RedisServer } from '../../../agent/data/databases/redis/redis-server.ts';
import { ServiceProcess } from './service-process.ts';

function send({ port, password }: ServiceProcess, ...words: string[]): Promise<unknown> {
  const server = new RedisServer(
    `redis://kith:${encodeURIComponent(password)}@127.0.0.1:${port}`,
    (same) => same,
  );
  return server.with(AbortSignal.timeout(60_000), (admin) => admin.send(...words));
}

async function rewrite(service: ServiceProcess): Promise<void> {
  await send(service, 'BGREWRITEAOF');
  await expect
    .poll(() => send(service, 'INFO', 'persistence'), { timeout: 60_000 })
    .toMatch(/aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/);
}

test('a backup has the keys and users, even if a rewrite deletes its files meanwhile', async () => {
  await using live = await ServiceProcess.make('redis');
  await using restored = await ServiceProcess.make('redis');
  live.start();
  await live.opened();
  await send(live, 'ACL', 'SETUSER', 'blog', 'on', '>secret');
  await send(live, 'ACL', 'SAVE');
  // Each file is larger than a pipe's buffer, so tar stalls in the first.
  await send(live, 'SET', 'base', randomBytes(1e6).toString('hex'));
  await rewrite(live);
  await send(live, 'SET', 'appended', randomBytes(1e6).toString('hex'));
  const env = { PATH: process.env['PATH'], HOME: live.home };
  const backup = spawn('bash', ['-c', await backupScript('redis')], { env });
  const closed = once(backup, 'close');
  await once(backup.stdout, 'readable');
  await rewrite(live);
  execFileSync('tar', ['-x', '-C', restored.volume], { input: await buffer(backup.stdout) });
  expect(await closed).toEqual([0, null]);
  execFileSync('chown', ['-R', `--reference=${restored.home}`, restored.volume]);
  restored.start();
  await restored.opened();
  expect(await send(restored, 'DBSIZE')).toBe(2);
  expect(await send(restored, 'ACL', 'USERS')).toContain('blog');
});
