import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { OUTPUT, TurnOutput } from '../../../agent/network/router/io/turn-output.ts';

function connection(onFlush = () => {}) {
  const range = new TurnOutput();
  const owner = {
    sent: '',
    write: (text: string) => range.extend(text.length, owner).addLatin1(text),
    flush() {
      owner.sent += OUTPUT.bytes.toString('latin1', range.start, range.start + range.length);
      range.length = 0;
      onFlush();
    },
  };
  return owner;
}

test('keeps interleaved writes apart and in order, also when they overflow the buffer', async () => {
  const all = Array.from({ length: 40 }, () => connection());
  const partOf = (at: number, round: number) => `${at}.${round} `.repeat(200);
  for (const round of [0, 1, 2, 3]) for (const [at, each] of all.entries()) each.write(partOf(at, round));
  await nextTurn();
  expect(all.map(({ sent }) => sent)).toEqual(
    all.map((_, at) => [0, 1, 2, 3].map((round) => partOf(at, round)).join('')),
  );
});

test('sends a write that overflows the buffer during a flush', async () => {
  const late = connection();
  const first = connection(() => late.write('b'.repeat(16_000)));
  first.write('a');
  for (let count = 0; count < 8; count += 1) connection().write('x'.repeat(16_000));
  await nextTurn();
  expect(late.sent).toBe('b'.repeat(16_000));
});
