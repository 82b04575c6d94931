import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { batchFrame, syslogFrame } from '../../../src/monitoring/logs/drain-frame.ts';
import { parseLogplex } from '../../../src/monitoring/logs/logplex.ts';

test('parses both log drain frame formats back into the original messages', () => {
  const message = fc.record({
    timeUs: fc.integer({ min: 0, max: 2e12 }).map((ms) => ms * 1_000),
    source: fc.constantFrom('app' as const, 'heroku' as const),
    process: fc.constantFrom('web.1', 'router', 'api'),
    // A leading "- " is indistinguishable from the extra nil field of the syslog format.
    text: fc
      .string({ unit: 'grapheme' })
      .filter((text) => !/^- |[\p{Cc}\u2028\u2029]/u.test(text) && text.isWellFormed()),
  });
  fc.assert(
    fc.property(fc.array(message), (messages) => {
      for (const frame of [batchFrame, (each: (typeof messages)[number]) => syslogFrame(each, 'd.1')]) {
        const read = parseLogplex(Buffer.from(messages.map((each) => frame(each)).join('')));
        expect(read?.map(({ text }) => text)).toEqual(messages.map(({ text }) => text));
        expect(read?.map(({ timeMs }) => timeMs)).toEqual(messages.map(({ timeUs }) => timeUs / 1_000));
      }
    }),
  );
});

test.each(['x', '5', '5 ', '99 <190>1 t h a p - x\n', '0 ', '-1 x', '11 hello world', '1e3 x'])(
  'rejects %j as a batch',
  (body) => {
    expect(parseLogplex(Buffer.from(body))).toBeNull();
  },
);

test('the parser never throws on arbitrary bytes', () => {
  fc.assert(fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => void parseLogplex(bytes)));
});

test('line breaks in a message cannot inject a frame, even for line-based receivers', () => {
  const message = { timeUs: 0, source: 'app' as const, process: 'web.1', text: 'a\r\n9 <133>1 b\u2028c' };
  for (const frame of [batchFrame(message), syslogFrame(message, 'd.1')])
    expect(frame.split(/[\n\v\f\r\x85\u2028\u2029]/)).toEqual([
      expect.stringContaining('a\\r\\n9 <133>1 b\\u2028c'),
      '',
    ]);
});
