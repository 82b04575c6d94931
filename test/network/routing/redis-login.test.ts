import { expect, test } from 'vitest';
import {
  completeLogin,
  dropExtraReplies,
  OPENING_BYTES_MAX,
} from '../../../src/lib/databases/redis/login.ts';

const USER = `kith_${'0'.repeat(32)}_a`;
const PASSWORD = `${USER}-7-se-cret`;
const resp = (line: string, words = line.split(' ')): string =>
  `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;

test.each([
  ['AUTH', resp(`auth ${PASSWORD}`), `auth ${USER} ${PASSWORD}`],
  ['AUTH with an empty user', resp(`AUTH  ${PASSWORD}`), `AUTH ${USER} ${PASSWORD}`],
  ['AUTH with the user', resp(`AUTH ${USER} ${PASSWORD}`), `AUTH ${USER} ${PASSWORD}`],
  ['an inline AUTH', `AUTH default ${PASSWORD}\r\n`, `AUTH ${USER} ${PASSWORD}`],
  ['HELLO', resp(`hello 3 auth default ${PASSWORD} setname x`), `hello 3 auth ${USER} ${PASSWORD} setname x`],
  [
    'HELLO with the name first',
    resp(`HELLO 2 SETNAME auth AUTH default ${PASSWORD}`),
    `HELLO 2 SETNAME auth AUTH ${USER} ${PASSWORD}`,
  ],
])('completes %s, however it is split, and keeps what follows', (_name, opening, full) => {
  for (let end = 1; end < opening.length; end += 1)
    expect(completeLogin(opening.slice(0, end))).toBe('partial');
  const rest = '\u00ff'.repeat(2 * OPENING_BYTES_MAX);
  const text = resp(`AUTH ${USER} ${PASSWORD}`) + resp('SELECT 7') + resp(full) + rest;
  expect(completeLogin(opening + rest)).toEqual({ text });
});

test.each([
  ["PostgreSQL's first byte", '\0'],
  ['another command', resp(`SET default ${PASSWORD}`)],
  ['another user', resp(`AUTH kith ${PASSWORD}`)],
  ['a plain password', resp('AUTH secret')],
  ['HELLO without a login', resp('HELLO 3')],
  ['an empty command', '*0\r\n'],
  ['a negative length', '*2\r\n$-1\r\n'],
  ['a wrong length', '*1\r\n$2\r\nAUTH\r\n'],
  ['an endless line', `AUTH ${'x'.repeat(OPENING_BYTES_MAX)}`],
])('passes %s unchanged', (_name, opening) => {
  expect(completeLogin(opening)).toBe('other');
});

test('drops two replies, and gives up if only the SELECT failed', () => {
  expect(dropExtraReplies('+OK\r\n+OK\r')).toBe('partial');
  expect(dropExtraReplies('+OK\r\n+OK\r\n%7\r\n')).toEqual({ text: '%7\r\n' });
  expect(dropExtraReplies('+OK\r\n-BUSY\r\n+OK\r\n')).toBe('broken');
  expect(dropExtraReplies('x'.repeat(OPENING_BYTES_MAX))).toBe('broken');
});
