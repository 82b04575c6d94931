import { expect, test } from 'vitest';
import { offeredPorts } from '../../../src/dynos/containers/host-listeners.ts';

const ANY_V6 = '0'.repeat(32);

test.each([
  ['all IPv4 addresses', ['tcp 00000000:1FBB a'], ['tcp 0.0.0.0 8123']],
  ['both families', [`udp ${ANY_V6}:0035 a`], ['udp :: 53']],
  ['one IPv6 address', ['tcp 000000FD000000000000000005000000:0050 a'], ['tcp fd00::5 80']],
  ['a mapped IPv4 address', ['tcp 0000000000000000FFFF00000A0200C0:0050 a'], ['tcp 192.0.2.10 80']],
  ['loopback', ['tcp 0100007F:0050 a', 'tcp 00000000000000000000000001000000:0050 a'], []],
  ["the host's own port", ['tcp 00000000:0016 -'], []],
  ['a port that the host has too', [`tcp ${ANY_V6}:0016 a`, 'tcp 00000000:0016 -'], []],
  ["a UDP client's port", ['udp 00000000:C000 a'], []],
])('finds what a socket on %s offers to dynos', (_, lines, expected) => {
  expect(offeredPorts(lines).map(({ protocol, host, port }) => `${protocol} ${host} ${port}`)).toEqual(
    expected,
  );
});
