// @module-tag redis
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { redisReplica } from '../../../agent/data/databases/redis/replica/driver.ts';
import { observeLoneServers, type LoneServersParts } from '../../../agent/data/replicas/lone-servers.ts';
import type { DynoLife } from '../../../src/dynos/life/types.ts';
import type { ServerTrouble } from '../../../src/lib/reports/replica.ts';
import { testChores } from '../../helpers/chores.ts';
import { eventually } from '../../helpers/eventually.ts';
import { RedisCopy } from './redis-copy.ts';

test('reports the faults of a server without roles, until it gets a role', async ({ onTestFinished }) => {
  await using redis = await RedisCopy.start('no');
  await redis.stopAgent();
  const closing = new AbortController();
  onTestFinished(() => closing.abort());
  const life = { dyno: 'one', slot: { type: 'server' }, state: { tag: 'up' } } as DynoLife;
  observeLoneServers(
    {
      state: () => ({ dynos: new Map([[life.dyno, life]]) }),
      closing: closing.signal,
      chores: testChores({ closing: closing.signal }),
      log: pino({ enabled: false }),
      openObserver: () => redisReplica(redis.dyno, redis.service.volume),
      reportTrouble: (_: string, trouble: ServerTrouble | null) => Object.assign(life, { trouble }),
    } as unknown as LoneServersParts,
    10,
  );
  const until = (fault?: string) => eventually(() => life.trouble?.fault === fault);
  await redis.send('CONFIG', 'SET', 'maxmemory', '1');
  await until('memory_full');
  await redis.send('CONFIG', 'SET', 'maxmemory', '0');
  await until(undefined);
  await redis.stop('SIGKILL');
  await until('refuses');
  Object.assign(life, { replica: {} });
  await until(undefined);
  expect(life.trouble).toBeNull();
});
