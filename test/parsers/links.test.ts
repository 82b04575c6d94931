import { duplexPair } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Connection } from '../../outside/channels/connection.ts';
import { pack, unpack } from '../../agent/sites/link/packing.ts';
import { isLinkAddress } from '../../src/ledger/sites/site-bodies.ts';
import { encodeFrame, frameReader } from '../../src/sites/link/frames.ts';
import { formatSiteInvite, parseSiteInvite } from '../../src/sites/link/invite-token.ts';
import { appId, testSigner } from '../ledger/builders.ts';
import { bytes, chunksOf, cuts, damaged, orRefusal, SEEDED } from './inputs.ts';

const frames = fc.array(fc.record({ type: fc.nat(8), channel: fc.nat(3), payload: bytes }), {
  maxLength: 30,
  size: 'max',
});

test("a link's frames survive any cuts", () => {
  fc.assert(
    fc.property(frames, cuts, (sent, places) => {
      const read = frameReader();
      expect(
        chunksOf(Buffer.concat(sent.map(encodeFrame)), places).flatMap((chunk) => [...read(chunk)]),
      ).toEqual(sent);
    }),
    SEEDED,
  );
});

test('a connection takes frames in any sequence, and leaves no channel open', async () => {
  await fc.assert(
    fc.asyncProperty(frames, async (sent) => {
      const [near, far] = duplexPair();
      const connection: Connection = new Connection(far, {
        isDialler: false,
        onChannel: (each) => void channels.push(each.pipe(each)),
      });
      const channels = [connection.open().resume()];
      near
        .on('error', () => {})
        .resume()
        .write(Buffer.concat(sent.map(encodeFrame)));
      await nextTurn();
      connection.close();
      await nextTurn();
      expect(channels.filter(({ destroyed }) => !destroyed)).toEqual([]);
    }),
    SEEDED,
  );
});

test('damaged invites and reports are read or refused', async () => {
  const invite = formatSiteInvite({
    site: appId(1),
    name: 'leeds',
    purpose: 'apps',
    dialler: 'site',
    office: testSigner(1).peer,
    ticket: 'A'.repeat(43),
    addresses: ['[fd00::1]:5001'],
  });
  expect(parseSiteInvite(invite).name).toBe('leeds');
  await fc.assert(
    fc.asyncProperty(damaged(invite), damaged(pack('{"base":[1]}')), async (token, report) => {
      expect(
        (await orRefusal(() => parseSiteInvite(String(token))))?.addresses.every(isLinkAddress),
      ).not.toBe(false);
      expect(await orRefusal(() => unpack(String(report), 100))).toBeTypeOf('object');
    }),
    SEEDED,
  );
});
