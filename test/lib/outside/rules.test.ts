import { BlockList, isIP } from 'node:net';
import { text } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { getUrl } from '../../../outside/get-url.ts';
import { resolveOutside } from '../../../outside/resolve-outside.ts';
import { closedKind } from '../../../src/lib/outside/address-kind.ts';
import { ipBytes, isInNetwork } from '../../../src/lib/outside/ip-address.ts';
import { serve } from './servers.ts';

test('distinguishes public from non-public addresses in any notation', () => {
  const closed = {
    loopback: ['127.0.0.1', '127.8.9.1', '::1', '::ffff:127.0.0.1', '::ffff:7f00:1'],
    'link-local': ['169.254.169.254', 'fe80::1', 'fe80::1%eth0', '64:ff9b::a9fe:a9fe'],
    private: [
      '10.0.0.1',
      '172.16.0.1',
      '172.31.255.255',
      '192.168.1.1',
      '100.64.0.1',
      'fd00::1',
      '2002:a00:1::',
    ],
    special: [
      '0.0.0.0',
      '224.0.0.1',
      '255.255.255.255',
      '::',
      '::10.0.0.1',
      'ff02::1',
      '2001:db8::1',
      '2001::1',
    ],
  };
  for (const [kind, addresses] of Object.entries(closed))
    for (const address of addresses) expect([address, closedKind(address)]).toEqual([address, kind]);
  for (const address of ['1.1.1.1', '172.32.0.1', '2606:4700::1', '64:ff9b::101:101'])
    expect([address, closedKind(address)]).toEqual([address, null]);
});

test('matches an address only against networks of the same family', () => {
  expect(isInNetwork('192.168.1.9', '192.168.1.0/24')).toBe(true);
  expect(isInNetwork('192.168.1.9', '192.168.1.9')).toBe(true);
  expect(isInNetwork('192.168.2.9', '192.168.1.0/24')).toBe(false);
  expect(isInNetwork('::ffff:192.168.1.9', '192.168.1.0/24')).toBe(false);
  expect(isInNetwork('fd00::9', 'fd00::/64')).toBe(true);
});

test('agrees with Node on what an address is, and on the networks that hold it', () => {
  const address = fc.oneof(fc.ipV4(), fc.ipV6());
  const nearly = fc.oneof(
    address,
    fc.ipV4Extended(),
    fc.string({ unit: fc.constantFrom(...'01f25.:'.split('')) }),
  );
  const same = fc.property(nearly, (text) => (ipBytes(text) !== null) === (isIP(text) !== 0));
  fc.assert(same, { seed: 1, numRuns: 1_000 });
  const inside = fc.property(fc.ipV4(), fc.ipV4(), fc.nat(32), (one, base, bits) => {
    const list = new BlockList();
    list.addSubnet(base, bits);
    return isInNetwork(one, `${base}/${bits}`) === list.check(one) && isInNetwork(base, `${base}/${bits}`);
  });
  fc.assert(inside, { seed: 1, numRuns: 1_000 });
});

test('the error names the blocked address and the command that allows it', async () => {
  await expect(resolveOutside('localhost', 80, { allowed: [] })).rejects.toMatchObject({
    message: expect.stringMatching(/^Cannot connect to "localhost": its address \S+ belongs to this host$/),
    hint: expect.stringMatching(/^An admin can allow it: kith networks:allow (127\.0\.0\.1|::1)$/),
  });
  const found = await resolveOutside('127.0.0.1', 80, { allowed: ['127.0.0.0/8'] });
  expect(found).toEqual(['127.0.0.1']);
});

test('checks every redirect and sends credentials only to the original host', async () => {
  const asked: string[] = [];
  using inner = await serve((request, response) => {
    asked.push(`inner ${request.url} ${request.headers.authorization}`);
    response.end('inside');
  });
  using outer = await serve((request, response) => {
    asked.push(`outer ${request.url} ${request.headers.authorization}`);
    const location = request.url === '/near' ? '/here' : `http://127.0.0.1:${inner.port}/`;
    if (request.url === '/here') response.end('found');
    else response.writeHead(302, { location }).end();
  });
  const signal = AbortSignal.timeout(20_000);
  const rules = { allowed: [], isKnown: ({ port }: { port: number }) => port === outer.port };
  const login = `Basic ${Buffer.from('me:p w').toString('base64')}`;
  const near = await getUrl(`http://me:p%20w@127.0.0.1:${outer.port}/near`, { rules, signal });
  expect([near.status, await text(near.body)]).toEqual([200, 'found']);
  await expect(getUrl(`http://127.0.0.1:${outer.port}/far`, { rules, signal })).rejects.toThrow(
    /belongs to this host/,
  );
  expect(asked).toEqual([`outer /near ${login}`, `outer /here ${login}`, 'outer /far undefined']);
  const far = await getUrl(`http://me:x@127.0.0.1:${outer.port}/far`, {
    rules: { allowed: ['127.0.0.1'] },
    signal,
  });
  expect(await text(far.body)).toBe('inside');
  expect(asked.at(-1)).toBe('inner / undefined');
});
