import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { askedName } from '../../src/network/routing/sni-routing/asked-name.ts';
import { parseIntroduction, writeIntroduction } from '../../src/network/routing/sni-routing/introduction.ts';
import { clientHello, inRecords, MANY_PROTOCOLS } from '../helpers/client-hello.ts';
import { damaged, SEEDED } from './inputs.ts';

const servername = 'Blog.Example.com';
const NAMED = { tag: 'named', name: 'blog.example.com' };
const REQUEST = 'GET / HTTP/1.1\r\nX-Host: other\r\nhOsT: Blog.Example.com.:80\r\n';

test.each([
  ['TLS 1.2', { maxVersion: 'TLSv1.2' as const }],
  ['TLS 1.3', {}],
  ['20 KB', { ALPNProtocols: MANY_PROTOCOLS }],
])('finds the name in a ClientHello of %s, in records of any size', async (_kind, options) => {
  const hello = await clientHello({ servername, ...options });
  fc.assert(
    fc.property(fc.integer({ min: 1, max: 16_384 }), fc.nat(), (size, cut) => {
      const whole = inRecords(hello, size);
      expect(askedName(whole)).toEqual(NAMED);
      expect(askedName(whole.subarray(0, cut % whole.length))).toEqual({ tag: 'incomplete' });
    }),
    SEEDED,
  );
});

test('finds the Host header once its line is complete', () => {
  expect(askedName(Buffer.from(REQUEST))).toEqual(NAMED);
  for (let end = 0; end < REQUEST.length; end += 1)
    expect(askedName(Buffer.from(REQUEST.slice(0, end))).tag).toBe('incomplete');
});

test('does not wait for a name that will not come', async () => {
  for (const first of [await clientHello({}), 'GET / HTTP/1.0\r\n\r\n', 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'])
    expect(askedName(Buffer.from(first)).tag).toBe('unnamed');
});

test('damaged input yields a plain name or none', async () => {
  const hello = await clientHello({ servername, maxVersion: 'TLSv1.2' });
  // The client's random bytes would make the runs differ.
  hello.fill(7, 11, 43);
  fc.assert(
    fc.property(fc.oneof(damaged(hello), damaged(REQUEST)), (input) => {
      const asked = askedName(input);
      return asked.tag !== 'named' || /^[a-z\d_.-]+$/.test(asked.name);
    }),
    SEEDED,
  );
});

test('an introduction needs its token', () => {
  const visitor = { address: '2001:db8::1', port: 443 };
  const text = writeIntroduction('secret', visitor);
  expect(parseIntroduction(Buffer.from(text), 'secret')).toEqual(visitor);
  fc.assert(
    fc.property(damaged(text), (input) => parseIntroduction(input, 'another token') === null),
    SEEDED,
  );
});
