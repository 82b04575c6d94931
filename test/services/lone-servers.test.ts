// @module-tag redis
import { setTimeout as sleep } from 'node:timers/promises';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { redisReplica } from '../../agent/databases/redis/replica/driver.ts';
import { LoneServers, type LoneServersParts } from '../../agent/replicas/lone-servers.ts';
import type { DynoLife } from '../../src/dynos/types.ts';
import type { ServerTrouble } from '../../src/reports/replica.ts';
import { eventually } from '../helpers/eventually.ts';
import { RedisCopy } from './redis-copy.ts';

test('reports the faults of a server without roles, until it gets a role', async ({ onTestFinished }) => {
  await using redis = await RedisCopy.start('no');
  await redis.stopAgent();
  const closing = new AbortController();
  onTestFinished(() => closing.abort());
  const life = { dyno: 'one', slot: { type: 'server' }, state: { tag: 'up' } } as DynoLife;
  const watches: Promise<void>[] = [];
  const servers = new LoneServers({
    state: () => ({ dynos: new Map([[life.dyno, life]]) }),
    localPeer: { when: () => sleep(10) },
    closing: closing.signal,
    tasks: { run: (_: string, watch: () => Promise<void>) => watches.push(watch()) },
    log: pino({ enabled: false }),
    openObserver: () => redisReplica(redis.dyno, redis.service.volume),
    reportTrouble: (_: string, trouble: ServerTrouble | null) => Object.assign(life, { trouble }),
  } as unknown as LoneServersParts);
  const until = (fault?: string) => eventually(() => life.trouble?.fault === fault);
  servers.follow();
  servers.follow();
  await redis.send('CONFIG', 'SET', 'maxmemory', '1');
  await until('memory_full');
  await redis.send('CONFIG', 'SET', 'maxmemory', '0');
  await until(undefined);
  await redis.stop('SIGKILL');
  await until('refuses');
  Object.assign(life, { replica: {} });
  await Promise.all(watches);
  expect([watches.length, life.trouble]).toEqual([1, null]);
});
