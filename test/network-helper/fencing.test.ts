import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { expect, test } from 'vitest';
import { Orphans } from '../../agent/network-helper/addresses/orphans.ts';

test('keeps an address whose agent returns while its standby is probed', async () => {
  await using server = createServer((socket) => socket.on('error', () => {}).resume()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const standby = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const abandoned = Promise.withResolvers<string>();
  const orphans = new Orphans({ held: ['returns', 'silent'], abandon: abandoned.resolve }, 0);
  orphans.setStandbys('returns', [
    {
      host: standby.host,
      // The probe reads this as it begins.
      get port() {
        orphans.setStandbys('returns', []);
        orphans.setStandbys('silent', [standby]);
        return standby.port;
      },
    },
  ]);
  expect(await abandoned.promise).toBe('silent');
});
