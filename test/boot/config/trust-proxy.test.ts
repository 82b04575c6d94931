import { expect, test } from 'vitest';
import { readConfig } from '../../../agent/boot/config/config.ts';

const read = (text: string) => readConfig(['--data', '/nowhere', '--trust-proxy', text], {}).trustProxy;

test('--trust-proxy accepts addresses and ranges', () => {
  expect(read('10.0.0.5, 172.16.0.0/12 2001:db8::/32')).toEqual([
    '10.0.0.5',
    '172.16.0.0/12',
    '2001:db8::/32',
  ]);
  expect(read('none')).toBeNull();
  expect(readConfig(['--data', '/nowhere'], { KITH_TRUST_PROXY: '::1' }).trustProxy).toEqual(['::1']);
  expect(readConfig(['--data', '/nowhere'], {}).trustProxy).toEqual([]);
});

test.for(['caddy', '10.0.0.0/33', '10.0.0.0/8/8', 'fe80::1%eth0', '10.0.0.5,none'])(
  '--trust-proxy rejects "%s"',
  (text) => expect(() => read(text)).toThrow(/^Expected the address or range of a proxy, got "/),
);
