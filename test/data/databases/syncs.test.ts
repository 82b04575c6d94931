import { setImmediate } from 'node:timers/promises';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { savingKeptData } from '../../../agent/data/databases/kept-data.ts';
import { decideMove, moveKeys } from '../../../agent/data/databases/redis/move-keys.ts';
import type { AddonId } from '../../../src/ids.ts';
import type { ReplicaDriver } from '../../../src/interfaces/replicas.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';

const log = pino({ level: 'silent' });

test('kept data is durably outside its volume before the server goes on', async () => {
  const disk = new WatchedDisk({ 'live/redis-kept-20300101T000000/': '' });
  const driver = { step: async () => ({ tag: 'leading' }) } as unknown as ReplicaDriver;
  expect(await disk.steps(() => savingKeptData(driver, disk.at('live'), log).step(null))).toEqual([
    'mkdir .kept/*T000000-live',
    'sync .kept',
    'sync .',
    'rename live/redis-kept-*T000000 .kept/*T000000-live/redis',
    'sync .kept/*T000000-live',
  ]);
});

test('Redis is told to sync the end of a copy and the outcome of a move', async () => {
  const sent: string[] = [];
  const replies: Record<string, unknown> = { ACL: [], EXISTS: 1 };
  const send = async (command: string, ...words: string[]) => {
    await setImmediate();
    if (command === 'EVAL' || command === 'CONFIG') sent.push(`${command} ${words[2]}`);
    return replies[command] ?? null;
  };
  const admin = { send } as unknown as Parameters<typeof decideMove>[0];
  await moveKeys({ uuid: 'one' as AddonId, from: admin, to: admin, async lockOut() {} });
  expect(sent.splice(0)).toEqual([
    'EVAL kith:copied',
    'CONFIG always',
    'EVAL kith:copied',
    'CONFIG everysec',
  ]);
  await decideMove(admin, 'one', 'moves');
  expect(sent).toEqual(['EVAL kith:move:one', 'CONFIG always', 'EVAL kith:move:one', 'CONFIG everysec']);
});
