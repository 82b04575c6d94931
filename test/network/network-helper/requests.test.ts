import { join } from 'node:path';
import type { NetworkInterfaceInfo } from 'node:os';
import { expect, test } from 'vitest';
import { NetworkHelper } from '../../../agent/network/lib/network-helper/client.ts';
import { findLink } from '../../../agent/network/lib/network-helper/find-link.ts';
import type { Handlers } from '../../../agent/network/lib/network-helper/requests.ts';
import { listenPrivately } from '../../../agent/lib/processes/listen-privately.ts';
import { macOf } from '../../../agent/network/network-helper/addresses/commands.ts';
import { HelperServer } from '../../../agent/network/network-helper/server.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

function entry(cidr: string, mac = '52:54:00:00:00:01'): NetworkInterfaceInfo {
  const [address = ''] = cidr.split('/');
  return address.includes(':')
    ? { address, cidr, mac, internal: false, family: 'IPv6', netmask: 'ffff:ffff:ffff:ffff::', scopeid: 0 }
    : { address, cidr, mac, internal: false, family: 'IPv4', netmask: '255.255.255.0' };
}

const INTERFACES = {
  'eth0:kith': [entry('192.168.1.50/32')],
  eth0: [entry('192.168.1.7/24'), entry('fd00::7/64'), entry('fe80::7/64')],
  docker0: [entry('172.17.0.1/24')],
  wg0: [entry('10.8.0.2/24', '00:00:00:00:00:00')],
};

test.each<readonly [string, object]>([
  ['192.168.1.50', { tag: 'found', link: 'eth0' }],
  ['fd00::50', { tag: 'found', link: 'eth0' }],
  ...['192.168.1.7', '192.168.1.0', '192.168.1.255'].map((own) => [own, { tag: 'reserved' }] as const),
  ...['192.168.2.50', '172.17.0.50', '10.8.0.50', 'fe80::50'].map(
    (far) => [far, { tag: 'other-network' }] as const,
  ),
])('the place of %s is %o', (address, expected) => {
  expect(findLink(address, INTERFACES)).toMatchObject(expected);
});

test('an address has the same MAC address in every version', () => {
  expect(macOf('10.98.0.250')).toBe('02:6b:50:a1:bc:05');
});

test('the helper handles only valid requests, and the agent can tell that it is missing or older', async () => {
  await using dir = await tempDir();
  const path = join(dir.path, 'helper.sock');
  using helper = new NetworkHelper(dir.path, path);
  await expect(helper.ask('held', {})).rejects.toMatchObject({ problem: 'no-helper' });

  const asked: string[] = [];
  const handlers: Pick<Handlers, 'isAnswered'> = {
    isAnswered: async ({ address }) => asked.push(address) > 0,
  };
  const { listener } = new HelperServer(handlers as Handlers);
  await listenPrivately(listener, path);
  for (const address of ['10.0.0.1 dev lo', '10.0.0.1\n', 'fe80::1%eth0', '10.0.0.0/8', ''])
    await expect(helper.ask('isAnswered', { address })).rejects.toThrow('Invalid request');
  const isOld = { problem: 'old-helper', hint: expect.stringContaining('kith service:install') };
  await expect(helper.ask('newer' as 'held', {})).rejects.toMatchObject(isOld);
  await expect(helper.ask('held', { newer: true } as never)).rejects.toMatchObject(isOld);
  expect(await helper.ask('isAnswered', { address: '10.0.0.1' })).toBe(true);
  expect(asked).toEqual(['10.0.0.1']);
  listener.close();
});
