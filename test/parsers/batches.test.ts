import { closeSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type Change, encodeChange, readChanges } from '../../agent/data/live-copy-engine/files/changes.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { bytes, damaged, SEEDED, textOf } from './inputs.ts';

type Entry = readonly [Change, Buffer];

const link = (name: string): Change => ({ tag: 'link', id: 2, parent: 1, name });
const encode = (entries: readonly Entry[]) =>
  Buffer.concat(entries.flatMap(([change, data]) => encodeChange(change, [data])));

/** The changes that a holder would apply, and the error that stops it. */
function read(dir: string, batch: Buffer): { entries: Entry[]; error: unknown } {
  writeFileSync(join(dir, 'batch'), batch);
  const fd = openSync(join(dir, 'batch'), 'r');
  const entries: Entry[] = [];
  try {
    for (const [change, data] of readChanges(fd, { offset: 0, bytes: batch.length }))
      entries.push([change, Buffer.from(data)]);
    return { entries, error: null };
  } catch (error) {
    return { entries, error };
  } finally {
    closeSync(fd);
  }
}

test('a holder reads the changes that a writer encodes', async () => {
  await using dir = await tempDir();
  const change = textOf('.', '"', '\\', '\n', '\xff').map((name) => link(`a${name}`));
  fc.assert(
    fc.property(fc.array(fc.tuple(change, bytes)), (entries) => {
      expect(read(dir.path, encode(entries))).toEqual({ entries, error: null });
    }),
    SEEDED,
  );
});

test('a damaged batch gives only intact changes, and an error if any are missing', async () => {
  await using dir = await tempDir();
  const written: Entry[] = [
    [link('a'), Buffer.alloc(0)],
    [{ tag: 'chunk', id: 2, chunk: 0, sums: '', runs: [[0, 4]] }, Buffer.from('data')],
  ];
  fc.assert(
    fc.property(damaged(encode(written)), (sent) => {
      const { entries, error } = read(dir.path, sent);
      expect(entries).toEqual(error === null ? written : written.slice(0, entries.length));
    }),
    SEEDED,
  );
});

test('no name in a batch leaves its folder', async () => {
  await using dir = await tempDir();
  // Names are Latin-1, in which the last two characters would become "." and "/".
  fc.assert(
    fc.property(textOf('a', '.', '..', '/', '\u012e', '\u012f'), (name) => {
      const { error } = read(dir.path, encode([[link(name), Buffer.alloc(0)]]));
      const isPlain = /^[a.]+$/.test(name) && name !== '.' && name !== '..';
      expect(error).toEqual(isPlain ? null : expect.objectContaining({ code: 'DAMAGED' }));
    }),
    SEEDED,
  );
});

test('a wrong length of the text counts as damage', async () => {
  await using dir = await tempDir();
  const batch = encode([[link('a'), Buffer.alloc(0)]]);
  batch.writeUInt32BE(5, 0);
  expect(read(dir.path, batch).error).toMatchObject({ code: 'DAMAGED' });
});
