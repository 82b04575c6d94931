import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ShelfSearch } from '../../../agent/monitoring/logs/search/shelf-search.ts';
import { blocksOf, ringShelf, type Block } from '../../../agent/monitoring/logs/search/shelf.ts';
import type { AppId, PeerId } from '../../../src/ids.ts';
import { compareKeys, mergeFindings, type PeerFindings } from '../../../src/monitoring/logs/findings.ts';
import type { FoundLine, LogQuery } from '../../../src/monitoring/logs/query-types.ts';
import {
  extentOf,
  formatRow,
  labelOf,
  RowReader,
  RowWriter,
  type StoredLine,
} from '../../../src/monitoring/logs/rows.ts';

const never = new AbortController().signal;
const lineOf = (text: string, seq: number): StoredLine => ({
  timeUs: 500 + seq,
  seq,
  source: 'app',
  process: 'web.1',
  text,
});

function search(
  blocks: readonly Block[],
  query: Partial<LogQuery>,
  { peer = 'a', withinMs = Infinity, signal = never } = {},
) {
  const shelf = { ...ringShelf(peer as PeerId, [], undefined), blocks: () => blocks };
  return new ShelfSearch(shelf, { limit: 100, from: 'oldest', ...query }, signal).run(withinMs);
}

test('pages hold each hit and context line once, with equal times, jumping clocks and time limits', async () => {
  const rows = fc.array(
    fc.record({
      timeUs: fc.nat(12),
      peer: fc.constantFrom('a', 'b'),
      process: fc.constantFrom('web.1', 'web.2'),
      word: fc.constantFrom('Boom', 'x', 'y', 'z'),
    }),
    { maxLength: 60, size: 'max' },
  );
  const queries = fc.record({
    limit: fc.integer({ min: 1, max: 5 }),
    from: fc.constantFrom('oldest', 'newest'),
    context: fc.nat(3),
    sinceUs: fc.nat(3),
    untilUs: fc.integer({ min: 8, max: 13 }),
    grep: fc.constant('boom'),
  });
  const property = fc.asyncProperty(
    rows,
    queries,
    fc.constantFrom(0, Infinity),
    async (made, query, withinMs) => {
      const lines = made.map((row, seq) => ({ ...lineOf(`${row.word} ${seq}`, seq), ...row }));
      const found: FoundLine[] = [];
      let cursor: string | undefined;
      do {
        const answers = new Map<PeerId, PeerFindings>();
        for (const peer of ['a', 'b']) {
          const groups = Map.groupBy(
            lines.filter((line) => line.peer === peer),
            ({ seq }) => seq >> 3,
          );
          const blocks = [...groups.values()]
            .flatMap(blocksOf)
            .map((block, n) => ({ ...block, lane: `${n}` }));
          answers.set(peer as PeerId, await search(blocks, { ...query, cursor }, { peer, withinMs }));
        }
        const page = mergeFindings('app' as AppId, query, answers);
        found[query.from === 'oldest' ? 'push' : 'unshift'](...page.lines);
        cursor = page.next ?? undefined;
      } while (cursor !== undefined);
      const sorted = lines.toSorted(compareKeys);
      const hits = sorted.filter(
        ({ word, timeUs }) => word === 'Boom' && timeUs >= query.sinceUs && timeUs <= query.untilUs,
      );
      const around = hits.flatMap((hit) => {
        const own = sorted.filter(({ peer, process }) => peer === hit.peer && process === hit.process);
        return own.filter((_, index) => Math.abs(index - own.indexOf(hit)) <= query.context);
      });
      expect(found.filter(({ isContext }) => !isContext).map(({ text }) => text)).toEqual(
        hits.map(({ text }) => text),
      );
      expect(found.map(({ text }) => text).sort()).toEqual(
        [...new Set(around)].map(({ text }) => text).sort(),
      );
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 200 });
});

test.for([
  ['500', ['status=500']],
  ['web', ['a Web page']],
  [': ', []],
  ['.*', ['a.*b']],
  ['ÜBER', ['Über', 'über']],
  ['р', ['Р']],
  ['500\n', []],
] as const)('grep %j matches only the text, in either case', async ([grep, expected]) => {
  const { hits } = await search(
    blocksOf(['status=500', 'a Web page', 'a.*b', 'Über', 'über', 'Р', 'Ѐ', ''].map(lineOf)),
    { grep },
  );
  expect(hits.map(({ line }) => line.text)).toEqual(expected);
});

test('reads only the blocks of the asked time, and none after an abort', async () => {
  const stop = new AbortController();
  let reads = 0;
  const blocks = Array.from({ length: 100 }, (_, seq) => blocksOf([lineOf('x', seq)]))
    .flat()
    .map((block) => ({
      ...block,
      read() {
        if (++reads === 10) stop.abort();
        return block.read();
      },
    }));
  expect((await search(blocks, { sinceUs: 550, untilUs: 551 })).hits).toHaveLength(2);
  expect(reads).toBe(2);
  await expect(search(blocks, {}, { signal: stop.signal })).rejects.toThrow('aborted');
  expect(reads).toBe(10);
});

test('a row keeps any numbers, process name and text', () => {
  const lines = fc.record({
    timeUs: fc.maxSafeNat(),
    seq: fc.nat(),
    source: fc.constantFrom('app', 'heroku'),
    process: fc.string({ unit: fc.constantFrom('%', '20', ' ', '\n', ']:', 'é') }),
    text: fc.string({ unit: 'grapheme' }),
  });
  const property = fc.property(lines, (line) => {
    const writer = new RowWriter(1_000, 7);
    writer.add(line.timeUs, line.seq, Buffer.from(labelOf(line)), Buffer.from(line.text));
    expect(writer.bytes.toString()).toBe(`# 7 lines were left out\n${formatRow(line)}`);
    expect(extentOf(writer.bytes)).toEqual(writer.extent);
    const reader = new RowReader(Buffer.from(formatRow(line)));
    expect(reader.read(0) && reader.line).toEqual(line);
  });
  fc.assert(property, { seed: 1 });
});
