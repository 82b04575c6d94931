import * as fs from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { JournalPlace } from '../../../agent/data/live-copy-engine/held-records.ts';
import { Journal } from '../../../agent/data/live-copy-engine/journal.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { drawing } from './random-app.ts';

const SECTOR_BYTES = 512;
const BLOCK_BYTES = 4096;
const dataOf = (number: number) => Buffer.alloc(1 + ((number * 3001) % 9000), `batch ${number}`);

function start(dir: string) {
  let place: JournalPlace | undefined;
  const make = () => {
    const made = new Journal(dir, { get: () => place, set: async (next) => void (place = next) });
    onTestFinished(() => made.close());
    return made;
  };
  let journal = make();
  const store = async (number: number, data = dataOf(number)) => {
    await journal.append(data, 0);
    await journal.store({ number, token: `t${number}`, newNodes: 0 });
  };
  return {
    store,
    journal: () => journal,
    image: () => fs.readFileSync(journal.path),
    round: async (number: number) => {
      await store(number);
      await journal.sync({ through: number, at: number });
    },
    /** Starts again with this file. Returns the last round, and whether the batches up to it are as they were sent. */
    restart: async (image: Buffer, through = 0) => {
      await journal.close();
      fs.writeFileSync(journal.path, image);
      journal = make();
      const mark = await journal.load(through);
      if (mark === 'lost') return mark;
      const due = journal.stored.filter(({ number }) => number <= (mark?.through ?? 0));
      const isWhole = due.every(({ number, offset, bytes }) =>
        image.subarray(offset, offset + bytes).equals(dataOf(number)),
      );
      return { numbers: due.map(({ number }) => number), at: mark?.at, isWhole };
    },
  };
}

const upTo = (first: number, last: number) => ({
  numbers: Array.from({ length: last - first + 1 }, (_, at) => first + at),
  at: last,
  isWhole: true,
});

test.for(['new', 'used'])('a power cut in a round keeps all earlier rounds: %s file', async (age) => {
  await using dir = await tempDir();
  const { journal, image, round, restart } = start(dir.path);
  const first = age === 'new' ? 1 : 11;
  for (let number = 1; number < first; number += 1) await round(number);
  if (age === 'used') await journal().release(first - 1);
  for (let number = first; number < first + 3; number += 1) await round(number);
  const before = image();
  await round(first + 3);
  const [after, draw] = [image(), drawing(age)];
  const seen = new Set<unknown>();
  for (let cut = 0; cut < 40; cut += 1) {
    // Any of the sectors may have reached the disk, in any order.
    const torn = Buffer.from(after);
    const rarity = 1 + draw(60);
    for (let at = 0; at < torn.length; at += SECTOR_BYTES) {
      if (draw(rarity) > 0) continue;
      torn.fill(0, at, Math.min(torn.length, at + SECTOR_BYTES));
      before.subarray(at, at + SECTOR_BYTES).copy(torn, at);
    }
    const length = draw(4) > 0 ? torn.length : before.length + draw(torn.length - before.length + 1);
    const found = await restart(torn.subarray(0, length));
    expect([upTo(first, first + 2), upTo(first, first + 3)]).toContainEqual(found);
    seen.add(JSON.stringify(found));
  }
  expect(seen.size).toBe(2);
});

test('rot before the last round is never taken for the end of the journal', async () => {
  await using dir = await tempDir();
  const { image, round, restart } = start(dir.path);
  for (let number = 1; number <= 3; number += 1) await round(number);
  const { length } = image();
  await round(4);
  const [whole, draw] = [image(), drawing('rot')];
  let losses = 0;
  for (let block = 0; block < length; block += BLOCK_BYTES) {
    const flipped = Buffer.from(whole);
    flipped[block + draw(256)]! ^= 1 << draw(8);
    for (const rotten of [flipped, Buffer.from(whole).fill(0, block, block + BLOCK_BYTES)]) {
      const found = await restart(rotten);
      // Damaged changes are found when they are applied.
      if (found === 'lost') losses += 1;
      else expect(found.at).toBe(4);
    }
  }
  // Three batches and three marks.
  expect(losses).toBe(12);
  expect(await restart(whole.subarray(0, length), 4)).toBe('lost');
});

test('the mark of a torn round does not confirm the next batch in its place', async () => {
  await using dir = await tempDir();
  const { journal, image, round, store, restart } = start(dir.path);
  await round(1);
  await round(2);
  const torn = image();
  torn[journal().stored[1]!.offset]! ^= 1;
  expect(await restart(torn)).toEqual(upTo(1, 1));
  await store(2);
  expect(await restart(image())).toEqual(upTo(1, 1));
});

test('a discarded batch does not return, and applied ones do not count again', async () => {
  await using dir = await tempDir();
  const { journal, image, round, store, restart } = start(dir.path);
  await round(1);
  await round(2);
  await store(3);
  await journal().release(1);
  await journal().discardAfter(2);
  expect(await restart(image())).toEqual(upTo(2, 2));
  expect(journal().stored).toHaveLength(1);
  await journal().release(2);
  expect(await restart(image(), 2)).toMatchObject({ numbers: [], at: undefined });
});

test('forgets unsynced batches if a failed write is reported while a broken batch is dropped', async () => {
  await using dir = await tempDir();
  const { journal, round, store } = start(dir.path);
  await round(1);
  await store(2);
  await journal().append(dataOf(3), 0);
  await using file = await fs.promises.open(journal().path);
  using datasync = vi.spyOn(Object.getPrototypeOf(file) as typeof file, 'datasync');
  datasync.mockRejectedValueOnce(new Error('EIO'));
  await expect(journal().discardAfter(Infinity)).rejects.toThrow('EIO');
  await journal().sync(null);
  expect(journal().stored.map(({ number }) => number)).toEqual([1]);
});

test('batches whose sync has failed elsewhere do not return after a restart', async () => {
  await using dir = await tempDir();
  const { journal, image, round, store, restart } = start(dir.path);
  await round(1);
  await store(2);
  await journal().discardUnsynced();
  expect(await restart(image())).toEqual(upTo(1, 1));
  expect(journal().stored).toHaveLength(1);
});
