import { once } from 'node:events';
import { createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { Orphans } from '../../../agent/network/network-helper/addresses/orphans.ts';
import { freePort } from '../../helpers/free-port.ts';

const AWAY_MS = 10;

test('gives up the address of a silent agent only once a standby accepts connections', async () => {
  const standby = { host: '127.0.0.1', port: await freePort() };
  const abandoned: string[] = [];
  const orphans = new Orphans({ held: ['a', 'b'], abandon: (address) => abandoned.push(address) }, AWAY_MS);
  for (const address of ['b', 'not held', 'a']) orphans.setStandbys(address, [standby]);
  orphans.setStandbys('b', []);
  await sleep(5 * AWAY_MS);
  expect(abandoned).toEqual([]);
  await using server = createServer((socket) => socket.on('error', () => {}).resume()).listen(standby);
  await once(server, 'listening');
  await expect.poll(() => abandoned, { timeout: 60_000 }).toEqual(['a']);
});
