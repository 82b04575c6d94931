import { expect, test } from 'vitest';
import { lastWritten, LineSplitter } from '../../src/lib/text/line-splitter.ts';

test('lines end at LF or CRLF, wherever the text is cut', () => {
  const text = 'one\r\n\ntwo\u2028too\nrest';
  for (let at = 0; at <= text.length; at += 1) {
    const lines = new LineSplitter();
    const all = [...lines.push(text.slice(0, at)), ...lines.push(text.slice(at)), ...lines.end()];
    expect(all).toEqual(['one', '', 'two\u2028too', 'rest']);
  }
});

test('an endless line comes in pieces', () => {
  const lines = new LineSplitter(3);
  expect([lines.push('abcdefg'), lines.end(), lines.end()]).toEqual([['abc', 'def'], ['g'], []]);
});

test('of a progress bar, only the last state counts', () => {
  expect(lastWritten('10%\r20%\rdone')).toBe('done');
});
