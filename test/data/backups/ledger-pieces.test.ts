import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { readPieces, writePieces } from '../../../agent/data/backups/cluster/ledger-pieces.ts';
import { readPacks } from '../../../agent/lib/archives/op-packs.ts';
import { readsLedgerBack } from '../../../src/data/backups/restic-rules.ts';
import { admitStandIn } from '../../../src/data/backups/stand-in.ts';
import { createSigner } from '../../../src/ledger/signing.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { cluster } from '../../ledger/builders.ts';

const DAY_MS = 24 * 3_600_000;
const { view } = cluster(1)[0]!;

function logOf(author: number, length: number): Uint8Array[] {
  const signer = createSigner(Buffer.alloc(32, author));
  return Array.from({ length }, (_, at) => admitStandIn(view.cluster!, signer, signer.peer, at)[0]!.bytes);
}

const [first, second] = [logOf(1, 800), logOf(2, 100)];

async function piecesOf(ops: Uint8Array[], salt = 'salt'): Promise<Set<string>> {
  await using dir = await tempDir();
  await writePieces(Readable.from(ops), dir.path, salt);
  return new Set(readdirSync(dir.path).map((name) => readFileSync(join(dir.path, name), 'hex')));
}

test('a new op changes one piece, and a new salt changes all', async () => {
  const all = await piecesOf([...first, ...second]);
  expect(all.size).toBeGreaterThan(3);
  expect(all.difference(await piecesOf([...first.slice(0, -1), ...second])).size).toBe(1);
  expect(all.isDisjointFrom(await piecesOf([...first, ...second], 'more'))).toBe(true);
});

test('pieces give every op back, and fail if one is missing', async () => {
  await using dir = await tempDir();
  const ops = [...first, ...second];
  const { sha256 } = await writePieces(Readable.from(ops), dir.path, 'salt');
  const read = () => Array.fromAsync(readPacks(readPieces(dir.path, { salt: 'salt', sha256 })));
  expect(Buffer.concat((await read()).flat()).equals(Buffer.concat(ops))).toBe(true);
  rmSync(join(dir.path, '1'));
  await expect(read()).rejects.toThrow('damaged');
});

test('a site reads its ledger back each week, also if its clock went back', () => {
  const schedule = { id: 's', target: { type: 'site' } } as never;
  expect([1, 7, -7].map((days) => readsLedgerBack(view, schedule, 0, days * DAY_MS))).toEqual([
    false,
    true,
    true,
  ]);
});
