// @module-tag redis
import { execFileSync } from 'node:child_process';
import { appendFileSync, globSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { backupScript } from '../../../agent/data/databases/online-backup.ts';
import { claim } from '../../../agent/data/databases/redis/redis-databases.ts';
import { restoreKeys } from '../../../agent/data/databases/redis/redis-dump.ts';
import { RedisServer } from '../../../agent/data/databases/redis/redis-server.ts';
import type { AddonId } from '../../../src/ids.ts';
import { ServiceProcess } from './service-process.ts';

test("dumps one add-on's keys from kept files, up to their damage", async () => {
  await using service = await ServiceProcess.make('redis');
  service.start();
  await service.opened();
  const url = `redis://kith:${encodeURIComponent(service.password)}@127.0.0.1:${service.port}`;
  const [binary, expiry] = [Buffer.from([0, 10, 255, 13, 10]), 4_000_000_000_123];
  await new RedisServer(url, (same) => same).with(AbortSignal.timeout(120_000), async (admin) => {
    await admin.send('SELECT', String(await claim(admin, 'blog' as AddonId)));
    await admin.send('MSET', ...Array.from({ length: 1_000 }, (_, index) => String(index)));
    await admin.send('CONFIG', 'SET', 'appendfsync', 'always');
    await admin.send('SET', binary, binary, 'PXAT', String(expiry));
    const folder = join(service.volume, 'redis');
    for (const file of globSync(`${folder}/appendonlydir/*.incr.aof`))
      appendFileSync(file, '*3\r\ngarbage\r\n');
    const dump = execFileSync('bash', ['-c', await backupScript('kept-redis')], {
      input: execFileSync('tar', ['-cC', folder, '.']),
      env: {
        PATH: process.env['PATH'],
        HOME: service.home,
        DATABASE: 'blog',
        NEEDED_MIB: '1',
        RESERVE_MIB: '1',
      },
    });
    await admin.send('SELECT', '9');
    await restoreKeys(admin, Readable.from([dump.subarray(dump.indexOf('kith'))]));
    expect(await admin.send('DBSIZE')).toBe(501);
    expect(await admin.sendBytes('GET', binary)).toEqual(binary);
    expect(await admin.send('PEXPIRETIME', binary)).toBe(expiry);
  });
});
