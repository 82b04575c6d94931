import { join } from 'node:path';
import { duplexPair } from 'node:stream';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { exchange, fileRequest, PIECE_BYTES } from '../../agent/data/backups/sites/file-service.ts';

const ID = 'a'.repeat(64);
const isPath = (path: string) => fileRequest.safeParse({ do: 'remove', path }).success;

test('an office can name only archives and the files of repositories', () => {
  const step = fc.constantFrom(
    'kith-a.restic',
    'kith-a.age',
    '..',
    '.deleted',
    '',
    'locks',
    'config',
    ID,
    'kith-\n.age',
  );
  const paths = fc.sample(fc.array(step, { maxLength: 4 }), { seed: 45, numRuns: 20_000 });
  expect(new Set(paths.map((steps) => steps.join('/')).filter(isPath))).toEqual(
    new Set(['kith-a.age', 'kith-a.restic/config', join('kith-a.restic/locks', ID)]),
  );
  expect(isPath(`kith-${'.'.repeat(1_000_000)}`)).toBe(false);
});

test('a piece has a limited size', () => {
  const isValid = (bytes: number) =>
    fileRequest.safeParse({ do: 'read', path: 'kith-a.age', offset: 0, bytes }).success;
  expect([PIECE_BYTES, PIECE_BYTES + 1, -1, 0.5].map(isValid)).toEqual([true, false, false, false]);
});

test("a site's answer counts only if it is complete, and no longer than what was asked for", async () => {
  const length = fc.oneof(fc.integer({ min: -2, max: 12 }), fc.string(), fc.constant(null));
  const property = fc.asyncProperty(length, fc.nat(12), async (value, sent) => {
    const [channel, far] = duplexPair();
    far.on('error', () => undefined).end(`${JSON.stringify({ ok: true, value })}\n${'x'.repeat(sent)}`);
    const asked = { do: 'read', path: 'kith-a.age', offset: 0, bytes: 8 } as const;
    const result = await exchange(channel, asked, Buffer.alloc(0)).catch(() => null);
    const isValid = typeof value === 'number' && value >= 0 && value <= Math.min(sent, asked.bytes);
    expect(result?.length).toBe(isValid ? value : undefined);
  });
  await fc.assert(property, { seed: 45 });
});
