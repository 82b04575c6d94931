import * as fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { execFileSync } from 'node:child_process';
import { joinCommand } from '../../cli/lib/print/quote.ts';
import { paintFor, toTerminal } from '../../cli/lib/print/paint.ts';
import { printError } from '../../cli/lib/print/print-error.ts';
import { Screen } from '../../cli/lib/print/screen.ts';
import { CliError } from '../../cli/lib/line/cli-error.ts';
import { paintLogLine } from '../../cli/lib/print/log-paint.ts';
import { SseParser } from '../../cli/lib/api/sse.ts';
import { nearest } from '../../src/lib/text/nearest.ts';
import { renderTable, widthOf } from '../../cli/lib/print/table.ts';
import { formatMoment } from '../../cli/lib/print/time.ts';
import { formatDuration, parseDuration } from '../../src/lib/text/duration.ts';
import { parseBase } from '../../cli/lib/api/endpoint.ts';
import { commandNames } from '../../cli/commands.ts';
import { wrap } from '../../cli/lib/print/wrap.ts';
import { fakeWorld } from './run-kith.ts';
import { shellQuote } from '../../src/lib/text/shell-quote.ts';

test('a table is aligned, with a rule under its headers and no blanks at line ends', () => {
  const lines = renderTable(
    ['NAME', 'STATE'],
    [
      ['pi-1', 'alive'],
      ['longer-name', 'down'],
    ],
    { width: 80 },
  );
  expect(lines).toEqual([
    'NAME         STATE',
    '───────────  ─────',
    'pi-1         alive',
    'longer-name  down',
  ]);
});

test('a table fits the terminal as long as the minimum column widths allow it', () => {
  const cell = fc.string({ unit: 'grapheme-ascii', maxLength: 200 });
  const rows = fc.array(fc.tuple(cell, cell, cell), { maxLength: 5 });
  fc.assert(
    fc.property(rows, fc.integer({ min: 30, max: 120 }), (cells, width) => {
      for (const line of renderTable(['A', 'B', 'C'], cells, { width }))
        expect(widthOf(line)).toBeLessThanOrEqual(width);
    }),
  );
});

test('colours do not count as width', () => {
  const terminal = Object.assign(fakeWorld().stdout, { isTTY: true });
  const up = paintFor(terminal, {}).green('up');
  const [, , row = ''] = renderTable(['A', 'B'], [[up, 'x']], { width: 80 });
  expect(toTerminal(row)).toBe('\u001B[32mup\u001B[39m  x');
});

test('uses colours only on a terminal and respects NO_COLOR', () => {
  const terminal = Object.assign(fakeWorld().stdout, { isTTY: true });
  expect(toTerminal(paintFor(terminal, {}).red('x'))).toBe('\u001B[31mx\u001B[39m');
  expect(paintFor(terminal, { NO_COLOR: '1' }).red('x')).toBe('x');
  expect(paintFor(terminal, { TERM: 'dumb' }).red('x')).toBe('x');
  expect(paintFor(fakeWorld().stdout, {}).red('x')).toBe('x');
});

test('makes untrusted control characters visible in tables, messages and errors', () => {
  const world = fakeWorld();
  const screen = new Screen(world, false);
  const evil = 'a\u001B[31m\r\nb\u202E\u009B2J';
  screen.table(['A'], [[evil]]);
  screen.heading(evil);
  screen.warn(evil);
  printError(new CliError(evil), world);
  const shown = world.text('stdout');
  const said = shown + world.text('stderr');
  expect(said.replaceAll('\n', '')).not.toMatch(/\p{Cc}|\u202E/u);
  expect(shown).toContain('a\\x1b[31m\\r\\nb\\u202e\\x9b2J');
  expect(JSON.parse(jsonOf(evil))).toBe(evil);
  expect(jsonOf(evil)).not.toMatch(/[\u007F-\u009F\u202E]/);
});

function jsonOf(value: string): string {
  const world = fakeWorld();
  new Screen(world, true).json(value);
  return world.text('stdout');
}

test('an app can colour only its own log lines and cannot move the cursor', () => {
  const paint = paintFor(fakeWorld().stdout, {});
  const line = (text: string): string =>
    paintLogLine(`T app[web.1]: ${text}`, paint).slice('T app[web.1]: '.length);
  expect(line('\u001B[32mok\u001B[0m\tfine')).toBe('\u001B[32mok\u001B[0m\tfine');
  expect(line('\u001B[1;31mred')).toBe('\u001B[1;31mred\u001B[0m');
  for (const whole of [
    '\u001B[32mok\u001B[39m',
    '\u001B[1;38;5;22mok\u001B[22;39m',
    '\u001B[48;2;0;1;2mok\u001B[m',
  ])
    expect(line(whole)).toBe(whole);
  for (const open of ['\u001B[1;32mok\u001B[39m', '\u001B[38;5;22;8mok\u001B[39m', '\u001B[53mok'])
    expect(line(open)).toBe(`${open}\u001B[0m`);
  expect(line('\u001B[2Ka\rb\u001B]0;title\u0007')).toBe('\\x1b[2Ka\\rb\\x1b]0;title\\x07');
});

test("gives each dyno's log lines one colour and leaves other text unchanged", () => {
  const paint = paintFor(Object.assign(fakeWorld().stdout, { isTTY: true }), {});
  const colour = (line: string): string => paintLogLine(line, paint).slice(0, 5);
  expect(colour('2026-01-02T03:04:05.000000+00:00 app[web.1]: a')).toBe(
    colour('2026-01-02T03:04:06.000000+00:00 app[web.1]: b'),
  );
  expect(paintLogLine('2026-01-02T03:04:05.000000+00:00 app[web.1]: said', paint)).toMatch(/\[39m said$/);
  expect(paintLogLine('no log line', paint)).toBe('no log line');
});

test('parses durations and formats them in the largest unit that fits', () => {
  expect(['90', '90s', '15m', '1h', '2d', '1w', '', '-1'].map(parseDuration)).toEqual([
    90,
    90,
    900,
    3_600,
    172_800,
    null,
    null,
    null,
  ]);
  expect([5_000, 180_000, 7_200_000, 200_000_000].map(formatDuration)).toEqual(['5s', '3m', '2h', '2d']);
});

test('formats timestamps in local time with an offset, as Heroku does', () => {
  const now = Date.UTC(2026, 0, 2, 12);
  vi.stubEnv('TZ', 'America/St_Johns');
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(formatMoment('2026-01-02T11:57:00Z', now)).toBe('2026/01/02 08:27:00 -0330 (~ 3m ago)');
  expect(formatMoment('2026-01-09T12:00:00Z', now)).toContain('(in ~ 7d)');
  expect(formatMoment('soon', now)).toBe('soon');
});

test('the words of a command are joined as the Heroku CLI joins them', () => {
  expect(joinCommand(['echo $HOME | wc'])).toBe('echo $HOME | wc');
  expect(joinCommand(['echo', '$HOME', 'a b', 'say "hi"'])).toBe('echo $HOME "a b" "say \\"hi\\""');
});

test.each([
  ['for f in a b; do echo data/$f; done', 'data/a\ndata/b'],
  ['dir=old; echo "data/${dir}" $OUTER', 'data/old outer'],
  ['echo a b | while read -r x y; do echo $y $x; done', 'b a'],
  ['for f in a; do echo \\$f; done', '$f'],
  ['cd /usr; false; echo $? $PWD $(pwd) `pwd`', '1 /usr /usr /usr'],
  ['OUTER=$OUTER:more && echo $OUTER', 'outer:more'],
  ['OUTER=$(echo $OUTER | tr o O); echo $OUTER', 'Outer'],
  ['for f in $(echo a.txt); do echo ${f%.txt}; done', 'a'],
  ["echo 'a=1;OUTER=$OUTER'", 'a=1;OUTER=$OUTER'],
])('a script for `sh -c` sees its own variables: %s', (script, output) => {
  const env = { PATH: process.env['PATH'], OUTER: 'outer' };
  const line = joinCommand(['sh', '-c', script]);
  expect(execFileSync('bash', ['--norc', '-c', line], { env, encoding: 'utf8' }).trim()).toBe(output);
});

test.each([
  'sh -c',
  '/bin/bash -euc',
  'sh -e -c',
  'sh -ce',
  'sh -c -e --',
  'bash --norc -euo pipefail -c',
  'env X=1 sh -c',
])('the script and the arguments after `%s` arrive as typed', (shell) => {
  const args = ['', 'a b', "it's", '"$HOME"', 'a\\b\\', 'line\nbreak', '*', '&&', '#', '~'];
  const print = (script: string) =>
    execFileSync('sh', ['-c', joinCommand([...shell.split(' '), script, 'sh', ...args])]).toString();
  expect(print(`true\nprintf '%s\\0' "$@"`).split('\0').slice(0, -1)).toEqual(args);
  expect(print('echo${IFS}$#')).toBe(`${args.length}\n`);
});

test('a `-c` after the name of a script file belongs to that script', () => {
  expect(joinCommand(['sh', 'job.sh', '-c', '$HOME'])).toBe('sh job.sh -c $HOME');
});

test.each([
  [['echo', 'print(1)', "console.log('a');b()"], "print(1) console.log('a');b()"],
  [['echo', "'print(1)'", '&&', 'echo', '$((1+1))'], 'print(1)\n2'],
  [['f()', '{', 'echo', 'a;', '};', 'g()', '(f);', 'g'], 'a'],
])('quotes code in %j, and leaves shell syntax alone', (words, output) => {
  expect(
    execFileSync('sh', ['-c', joinCommand(words)])
      .toString()
      .trim(),
  ).toBe(output);
});

test('a quoted word comes through a shell unchanged', () => {
  const words = ['plain', 'two words', "it's", '$HOME `x`', 'line\nbreak', ''];
  const script = `printf '%s\\0' ${words.map(shellQuote).join(' ')}`;
  expect(execFileSync('sh', ['-c', script]).toString().split('\0').slice(0, -1)).toEqual(words);
});

test('suggests the closest command for a typo, and none for an unrelated word', () => {
  expect(nearest('ps:sclae', commandNames())).toBe('ps:scale');
  expect(nearest('confg', commandNames())).toBe('config');
  expect(nearest('xyzzy', commandNames())).toBeNull();
});

test('parses server-sent events regardless of chunk boundaries', () => {
  const text =
    'retry: 10\n: ping\n\nid: 1\ndata: a\ndata: b\n\nevent: x\ndata:c\r\n\r\nid: 2\ndata: d\n\ndata: cut off';
  for (let size = 1; size <= text.length; size += 1) {
    const parser = new SseParser();
    const events = Array.from({ length: Math.ceil(text.length / size) }, (_, at) =>
      text.slice(at * size, (at + 1) * size),
    ).flatMap((piece) => parser.push(piece));
    expect(events).toEqual([
      { id: '1', lines: ['a', 'b'] },
      { id: '1', lines: ['c'] },
      { id: '2', lines: ['d'] },
    ]);
    expect(parser.retryMs).toBe(10);
  }
});

test('adds the default API port to a bare hostname but not to a URL', () => {
  expect(parseBase('pi')).toBe('http://pi:5001');
  expect(parseBase('pi:80')).toBe('http://pi');
  expect(parseBase('10.0.0.2:5001')).toBe('http://10.0.0.2:5001');
  expect(parseBase('[::1]:5001')).toBe('http://[::1]:5001');
  expect(parseBase('https://kith.example')).toBe('https://kith.example');
  expect(() => parseBase('http://pi/path')).toThrow('Invalid peer address "http://pi/path"');
  expect(() => parseBase('a b')).toThrow('Invalid peer address');
});

test('wrapping preserves word order and exceeds the width only for a single long word', () => {
  fc.assert(
    fc.property(fc.array(fc.stringMatching(/^[a-z]{1,12}$/), { minLength: 1 }), (words) => {
      const lines = wrap(words.join(' '), 10);
      expect(lines.join(' ')).toBe(words.join(' '));
      for (const line of lines) expect(line.length <= 10 || !line.includes(' ')).toBe(true);
    }),
  );
});
