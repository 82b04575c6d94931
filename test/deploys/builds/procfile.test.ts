import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { PlatformError } from '../../../src/errors.ts';
import { parseProcfile } from '../../../src/deploys/builds/procfile.ts';

const type = fc.stringMatching(/^[A-Za-z0-9_-]{1,20}$/).filter((text) => text !== '__proto__');
const command = fc.stringMatching(/^[!-~][ -~]{0,60}$/).map((text) => text.trim());

test('round-trips declarations and skips comments and blank lines', () => {
  fc.assert(
    fc.property(fc.dictionary(type, command), fc.constantFrom('\n', '\r\n'), (commands, newline) => {
      const lines = Object.entries(commands).flatMap(([name, text]) => [`${name}: ${text}`, '', '# note']);
      expect(parseProcfile(lines.join(newline))).toEqual(commands);
    }),
  );
});

test('returns commands or throws a PlatformError for any text', () => {
  fc.assert(
    fc.property(fc.string({ unit: 'binary' }), (text) => {
      try {
        for (const value of Object.values(parseProcfile(text))) expect(value).not.toBe('');
      } catch (error) {
        expect(error).toBeInstanceOf(PlatformError);
      }
    }),
  );
});

test('replaces non-breaking spaces and rejects NUL bytes', () => {
  expect(parseProcfile('web:\u00A0npm\u00A0start')).toEqual({ web: 'npm start' });
  expect(() => parseProcfile('web: x\nworker: y\0')).toThrow('line 2 of the Procfile: it has a NUL byte');
});

test('the last of two lines for one type wins', () => {
  expect(parseProcfile('web: one\nweb: two')).toEqual({ web: 'two' });
});

test('allows colons and quotes in a command', () => {
  expect(parseProcfile(`web:  bash -c "a: b"  `)).toEqual({ web: 'bash -c "a: b"' });
});

test.for(['web a b:c', 'web : a b:c', ' web\t:a b:c', 'web:a b:c'])('reads "%s" as a declaration', (line) => {
  expect(parseProcfile(line)).toEqual({ web: 'a b:c' });
});

test('skips an invalid line, and reports its number and text', () => {
  const skipped: string[] = [];
  expect(parseProcfile('web: x\n\n$job: y\nweb:', (reason) => skipped.push(reason))).toEqual({ web: 'x' });
  expect(skipped).toEqual([
    'Cannot read line 3 of the Procfile: found "$job: y"',
    'Cannot read line 4 of the Procfile: found "web:"',
  ]);
});
