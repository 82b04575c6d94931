import * as fc from 'fast-check';
import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { parsePairs } from '../../cli/lib/deploys/config-vars.ts';
import { perhapsDoubled } from '../../cli/lib/deploys/doubled-backslashes.ts';
import { envLine, parseEnvFile, shellLine } from '../../cli/lib/deploys/env-file.ts';
import { quote } from '../../node_modules/heroku/dist/lib/config/quote.js';

test('parses common .env syntax', () => {
  const text = [
    '# comment',
    'PLAIN=a b#c  # comment',
    'export EXPORTED = x',
    "SINGLE='a # $b \\n' # comment",
    'DOUBLE="a\\nb \\"c\\" \\$d"',
    "OLD='it'\\''s'",
    'WORDS="a" or b',
    "PATH_=C:\\new it's",
    'KEY="-----BEGIN KEY-----',
    'abc=',
    '-----END KEY-----"',
    'EMPTY=',
    'URL=https://example.com/?a=b&c=#d',
  ];
  const vars = {
    PLAIN: 'a b#c',
    EXPORTED: 'x',
    SINGLE: 'a # $b \\n',
    DOUBLE: 'a\nb "c" $d',
    OLD: "it's",
    WORDS: '"a" or b',
    PATH_: "C:\\new it's",
    KEY: '-----BEGIN KEY-----\nabc=\n-----END KEY-----',
    EMPTY: '',
    URL: 'https://example.com/?a=b&c=#d',
  };
  expect(parseEnvFile(text.join('\n'), 'stdin')).toEqual(vars);
  expect(parseEnvFile(`${text.join('\r\n')}\r\n`, 'stdin')).toEqual(vars);
});

test('a # starts a comment only after a blank', () => {
  expect(parseEnvFile('A=#abc\nB= # later\nC=#a # note\nD=#\nE = "x" # note\nF=\t#', 'stdin')).toEqual({
    A: '#abc',
    B: '',
    C: '#a',
    D: '#',
    E: 'x',
    F: '',
  });
});

test('reads the names that config:set takes as arguments', () => {
  const lines = ['discovery.type=single-node', 'my-name=a', 'hosts[0]=b'];
  expect(parseEnvFile(lines.join('\n'), 'stdin')).toEqual(parsePairs(lines, ''));
});

test('handles nested quotes like other .env parsers', () => {
  const text = [
    String.raw`ESCAPED='it\'s' # comment`,
    `JSON="{"a": "x #1", "b": []}"`,
    `COMMENTED="{"a": 1}" # comment`,
    `SINGLE='{'a': 1}'`,
    `BACKTICKS=\`{"a": "it's"}\` # comment`,
    'LINES=`one',
    'two`',
    'LAST=1',
  ];
  expect(parseEnvFile(text.join('\n'), 'stdin')).toEqual({
    ESCAPED: "it's",
    JSON: '{"a": "x #1", "b": []}',
    COMMENTED: '{"a": 1}',
    SINGLE: "{'a': 1}",
    BACKTICKS: `{"a": "it's"}`,
    LINES: 'one\ntwo',
    LAST: '1',
  });
});

test("expands references to earlier lines, as in Laravel's .env files", () => {
  const text = [
    'APP_NAME="My $1 shop"',
    'HOST=db',
    'MAIL_FROM_NAME="${APP_NAME}"',
    'URL=postgres://${USER}@${HOST}/x # comment',
    `SINGLE='\${HOST}'`,
    'ESCAPED="\\${HOST} $HOST"',
    'LATER="${LAST}"',
    'LAST=1',
  ];
  expect(parseEnvFile(text.join('\n'), 'stdin')).toMatchObject({
    MAIL_FROM_NAME: 'My $1 shop',
    URL: 'postgres://${USER}@db/x',
    SINGLE: '${HOST}',
    ESCAPED: '${HOST} $HOST',
    LATER: '${LAST}',
  });
});

function messageOf(text: string): string {
  try {
    parseEnvFile(text, 'stdin');
  } catch (error) {
    return String(error);
  }
  return '';
}

test('errors give the line number and never a value', () => {
  expect(messageOf('A="x\ny"\nsecret')).toMatch(/line 3 of stdin: it has no "="$/);
  expect(messageOf('1A=secret')).toMatch(/line 1 of stdin: "1A" is not a valid name$/);
  expect(messageOf('A=1\nB="secret')).toMatch(/line 2 of stdin: the quote after B= is not closed$/);
  expect(messageOf('A=caf\uFFFD')).toMatch(/line 1 of stdin: the value of A is not UTF-8$/);
});

test('reports a missing or invalid name before the equals sign', () => {
  expect(messageOf('A=1\n=x')).toMatch(/line 2 of stdin: it has no name before the "="$/);
  expect(messageOf('URL: postgres://ada:secret@db/x?a=1')).toMatch(
    /the text before the "=" is not a valid name$/,
  );
});

const SEED = 20_260_804;
const values = fc.array(
  fc.string({
    unit: fc.constantFrom(
      'a',
      '${V0}',
      ' ',
      '\t',
      '\n',
      '\r',
      '"',
      "'",
      '\\',
      '$',
      '`',
      '#',
      '=',
      '!',
      '~',
      '@',
      'é',
      '\u2028',
    ),
  }),
  { minLength: 1, maxLength: 4 },
);
const varsOf = (list: readonly string[]): Record<string, string> =>
  Object.fromEntries(list.map((each, at) => [`V${at}`, each]));

test('any value round-trips through the shell output of Kith and the Heroku CLI', () => {
  const writers = [envLine, shellLine, (key: string, value: string): string => `${key}=${quote(value)}`];
  fc.assert(
    fc.property(values, (list) => {
      const vars = varsOf(list);
      for (const write of writers) {
        const lines = Object.entries(vars).map(([key, each]) => `${write(key, each)}\n`);
        expect(parseEnvFile(lines.join(''), 'x')).toEqual(vars);
      }
    }),
    { seed: SEED, numRuns: 1_000 },
  );
});

test('detects every value whose backslashes a Heroku CLI before 11.9 doubled', () => {
  const oldLine = ([key, value]: readonly [string, string]): string => {
    const quoted = quote(value);
    return `${key}=${quoted.startsWith("'") ? quoted.replaceAll('\\', '\\\\') : quoted}\n`;
  };
  fc.assert(
    fc.property(values, (list) => {
      const vars = varsOf(list);
      const text = Object.entries(vars).map(oldLine).join('');
      const read = parseEnvFile(text, 'x');
      expect(perhapsDoubled(text)).toEqual(Object.keys(vars).filter((key) => read[key] !== vars[key]));
    }),
    { seed: SEED, numRuns: 1_000 },
  );
  // A single backslash anywhere proves that none were doubled.
  expect(perhapsDoubled(String.raw`A='\\d'`)).toEqual(['A']);
  expect(perhapsDoubled(`${String.raw`A='\\d'`}\n${String.raw`B='C:\x'`}`)).toEqual([]);
});

test('a shell reads the original values from `config --shell`', () => {
  const list = [`it's "a" $HOME \`x\` \\ !\nline # 2`, 'a\r\nb\r\n', "it's\r", '', '~/x:~/y'];
  const vars = varsOf([...list, ...fc.sample(values, { seed: SEED, numRuns: 100 }).flat()]);
  const script = Object.entries(vars).map(
    ([key, each]) => `${shellLine(key, each)}\nprintf '%s\\0' "$${key}"\n`,
  );
  const printed = execFileSync('sh', { input: script.join(''), encoding: 'utf8' });
  expect(printed.split('\0').slice(0, -1)).toEqual(Object.values(vars));
});

test('`config --shell` leaves URLs and lists bare', () => {
  for (const value of ['postgres://u:p@db.internal:5432/d', 'a,b', 'YQ==', ''])
    expect(shellLine('V', value)).toBe(`V=${value}`);
  expect(shellLine('V', '=ls')).toBe("V='=ls'");
});

test('keeps a CRLF inside single quotes only if the line itself ends with LF', () => {
  expect(parseEnvFile("A='a\r\nb'\nB=1\r\n", 'x')).toEqual({ A: 'a\r\nb', B: '1' });
  expect(parseEnvFile("A='a\r\nb'\r\nB=1\n", 'x')).toEqual({ A: 'a\nb', B: '1' });
  expect(envLine('A', 'a\r\nb')).toBe('A="a\\r\nb"');
});

test('refuses references that multiply a value, and names the line', () => {
  const doubling = Array.from({ length: 40 }, (_, n) => `V${n + 1}="\${V${n}}\${V${n}}"`);
  const parse = (lines: readonly string[]): unknown =>
    parseEnvFile(['V0=xxxxxxxx', ...lines].join('\n'), 'stdin');
  expect(() => parse(doubling)).toThrow(/line 20 of stdin: .* past the limit of 4 MiB/);
  const copies = Array.from({ length: 1_000 }, (_, n) => `W${n}=\${V10}`);
  expect(() => parse([...doubling.slice(0, 10), ...copies])).toThrow('past the limit');
});

test('reads long files and long lines', () => {
  const lines = Array.from({ length: 50_000 }, (_, n) => `V${n}="${n}" # comment`);
  expect(parseEnvFile(lines.join('\n'), 'stdin')).toHaveProperty('V49999', '49999');
  const gap = ' '.repeat(500_000);
  expect(parseEnvFile(`A${gap}=a${gap}b`, 'stdin')).toEqual({ A: `a${gap}b` });
  expect(() => parseEnvFile(`A${gap}B`, 'stdin')).toThrow('it has no "="');
});
