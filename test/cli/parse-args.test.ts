import { expect, test } from 'vitest';
import herokuCommand from '../../cli/commands/heroku.ts';
import runCommand from '../../cli/commands/run.ts';
import { defineCommand } from '../../cli/lib/line/command.ts';
import { ENV_FLAG, ONE_OFF_FLAGS } from '../../cli/lib/dynos/run/one-off.ts';
import { parseArgs } from '../../cli/lib/line/parse-args.ts';
import { commandNames, loadCommand } from '../../cli/commands.ts';
import { readConfig } from '../../agent/boot/config/config.ts';

const command = defineCommand({
  ofApp: true,
  args: { first: { is: 'required' }, others: { is: 'rest' } },
  flags: {
    num: { short: 'n', summary: '' },
    tail: { kind: 'boolean', short: 't', summary: '' },
    env: { kind: 'list', short: 'e', summary: '' },
  },
  run: async () => undefined,
});

function parse(...words: string[]) {
  return parseArgs('test', command, words);
}

test('accepts long and short flags in any position, with separate or attached values', () => {
  for (const words of [
    ['one', '--num', '5', '-a', 'blog', '-t'],
    ['--num=5', '-ablog', 'one', '--tail'],
    ['-tn5', '--app=blog', 'one'],
  ]) {
    const { flags, args } = parse(...words);
    expect(flags).toMatchObject({ num: '5', app: 'blog', tail: true });
    expect(args).toEqual({ first: 'one', others: [] });
  }
});

test('a list flag gathers its values, and values keep their equals signs', () => {
  expect(parse('one', '-e', 'A=1', '--env=B=2=3').flags['env']).toEqual(['A=1', 'B=2=3']);
});

test('words after -- are arguments, as are numbers and a lone dash', () => {
  expect(parse('one', '--', '--tail', '-x').args).toEqual({ first: 'one', others: ['--tail', '-x'] });
  expect(parse('-', '-5').args).toEqual({ first: '-', others: ['-5'] });
});

test('does not parse the flags of a remote command', () => {
  const run = { ...command, endsFlags: true };
  const { flags, args } = parseArgs('run', run, ['-a', 'blog', 'ls', '--tail', '-l']);
  expect(flags).toMatchObject({ app: 'blog', tail: false });
  expect(args).toEqual({ first: 'ls', others: ['--tail', '-l'] });
});

test('accepts --app after a remote command, unless -- comes first', () => {
  const run = { ...command, endsFlags: true };
  expect(parseArgs('run', run, ['ls', '-l', '-a', 'blog'])).toMatchObject({
    flags: { app: 'blog' },
    args: { first: 'ls', others: ['-l'] },
  });
  expect(parseArgs('run', run, ['ls', '--app=blog'])).toMatchObject({ flags: { app: 'blog' } });
  expect(parseArgs('run', run, ['ls', '-a']).args).toEqual({ first: 'ls', others: ['-a'] });
  expect(parseArgs('run', run, ['ls', '--', '-a', 'blog']).flags).toMatchObject({ app: undefined });
});

test('accepts Kith flags after a remote command, but leaves ambiguous flags to that command', () => {
  const own = { ...command.flags, env: { ...ENV_FLAG }, size: ONE_OFF_FLAGS.size };
  const run = { ...command, flags: own, endsFlags: true };
  const line = ['rake', '-l', '--env', 'A=1', '--tail', '-s', 'basic', '-e', 'B=2', '--app=blog'];
  const parsed = parseArgs('run', run, line);
  expect(parsed.flags).toMatchObject({ app: 'blog', env: ['A=1', 'B=2'], tail: true, size: 'basic' });
  expect(parsed.args).toEqual({ first: 'rake', others: ['-l'] });
  for (const words of [
    ['rails', 'console', '-e', 'production'],
    ['ruby', '-e', 'puts 1'],
    ['curl', '-s', 'http://127.0.0.1'],
    ['rspec', '-r', 'spec_helper'],
    ['ls', '-a'],
    ['tool', '--size', '5'],
    ['npm', 'test', '--', '--tail'],
  ]) {
    const { args, flags } = parseArgs('run', run, words);
    expect([args['first'], ...(args['others'] as string[])]).toEqual(words);
    expect(flags).toMatchObject({ env: [], size: undefined, app: undefined, remote: undefined, tail: false });
  }
});

/** Parses a line of `kith run`. */
function parseRun(line: string) {
  const { flags, args, notes } = parseArgs('run', runCommand, line.split(' '));
  return { flags, command: (args['command'] as string[]).join(' '), notes };
}

test("passes trailing flags to the command if Kith's flags came first, and says so", () => {
  for (const [line, flag] of [
    ['git diff --exit-code', '--exit-code'],
    ['ansible -e A=secret', '-e'],
    ['report --type=daily', '--type'],
    ['git archive --remote origin', '--remote'],
  ]) {
    const parsed = parseRun(`-a blog ${line}`);
    expect(parsed.command).toBe(line);
    expect(parsed.flags).toEqual(parseRun('-a blog true').flags);
    expect(parsed.notes).toEqual([expect.stringMatching(`^${flag} went to the command, .*\`--\``)]);
  }
});

test('says which trailing flags Kith took', () => {
  expect(parseRun('rake -e A=secret --exit-code -a blog')).toMatchObject({
    flags: { app: 'blog', env: ['A=secret'], 'exit-code': true },
    command: 'rake',
    notes: [expect.stringMatching(/^-e, --exit-code went to Kith, .*`--`/)],
  });
});

test("takes a final --app even after Kith's flags, unless the app was already named", () => {
  expect(parseRun('--no-tty rake --size basic -a blog')).toMatchObject({
    flags: { app: 'blog', size: undefined },
    command: 'rake --size basic',
    notes: [expect.stringMatching(/^--size went to the command/)],
  });
  expect(parseRun('-a blog ls -a log')).toMatchObject({
    flags: { app: 'blog' },
    command: 'ls -a log',
    notes: [expect.stringMatching(/^-a went to the command/)],
  });
});

test('prints no note if the line is clear', () => {
  for (const line of ['bash -a blog', '-a blog ls -l', '-a blog -- git diff --exit-code', '-- ls -a log'])
    expect(parseRun(line).notes).toEqual([]);
});

test("passes all flags after the command to Heroku's CLI", () => {
  const words = ['run', 'tool', '--env'];
  expect(parseArgs('heroku', herokuCommand, words)).toMatchObject({ args: { command: words }, notes: [] });
});

test('names the invalid argument and gives a hint', () => {
  expect(() => parse()).toThrow('Missing FIRST');
  expect(() => parse('one', '--nun', '5')).toThrow('Unknown flag "--nun"');
  expect(() => parse('one', '-z')).toThrow('Unknown flag "-z"');
  expect(() => parse('one', '--num')).toThrow('--num needs a value');
  expect(() => parse('one', '--tail=yes')).toThrow('--tail takes no value, found "yes"');
  try {
    parse('one', '--nun', '5');
  } catch (error) {
    expect(error).toMatchObject({ hint: 'Did you mean --num? See `kith help test`', exit: 2 });
  }
});

test('rejects extra arguments', () => {
  const none = defineCommand({ run: async () => undefined });
  expect(() => parseArgs('apps', none, ['extra'])).toThrow('Unexpected argument "extra"');
});

test.each([
  ['config:set A=1 -a shop -a chat', '--app takes one value, but got several'],
  ['config:set A=1 -ashop --app=chat', '--app takes one value'],
  ['peers --host a --host b', '--host takes one value'],
  ['run ls -a shop -a chat', '--app takes one value'],
  ['apps:destroy shop -a chat', 'NAME and --app have different values'],
  ['export shop -a chat', 'APP and --app have different values'],
])('rejects `%s`, which would drop a value', async (line, message) => {
  const [name = '', ...words] = line.split(' ');
  const command = await loadCommand(name);
  expect(() => parseArgs(name, command, words)).toThrow(message);
});

test('accepts a repeated flag with the same value', () => {
  const { flags, warnings } = parse('one', '-a', 'blog', '--app=blog', '-t', '-t', '-eA', '-eB');
  expect([flags['app'], warnings]).toEqual(['blog', []]);
});

test.each([
  ['config:set A=1 B=2 A=3', ['A']],
  ['config:set A=1 A=1', []],
  ['ps:set web stop-timeout=5 stop_timeout=9 cap_add=CHOWN cap_add=KILL', ['stop_timeout']],
  ['ps:set web sysctl=a=1 sysctl=b=1 sysctl=a=2', ['a']],
  ['ps:scale web=1 web=2', ['web']],
  ['protection:set on off', ['on or off']],
  ['run -e A=1;B=2 -e B=3 env C=1 C=2', ['B']],
  ['checks:set web --header A:1 --header A:2', ['A']],
  ['container:push web --arg A=1,A=2', ['A']],
])('%s warns of the keys %j', async (line, keys) => {
  const [name = '', ...words] = line.split(' ');
  const { warnings } = parseArgs(name, await loadCommand(name), words);
  expect(warnings.map((warning) => warning.split(' is given')[0])).toEqual(keys);
});

test('every list of KEY=VALUE tells the parser its keys, unless it refuses or keeps a repeated one', async () => {
  const without = new Set<string>();
  for (const name of commandNames()) {
    const { args = {}, flags = {} } = await loadCommand(name);
    for (const [arg, { is, summary = '', pairs }] of Object.entries(args))
      if (is === 'rest' && summary.includes('=') && pairs === undefined) without.add(`${name} ${arg}`);
    for (const [flag, { kind, value, summary, pairs }] of Object.entries(flags))
      if (kind === 'list' && `${value}${summary}`.includes('=') && pairs === undefined)
        without.add(`--${flag}`);
  }
  expect([...without].sort()).toEqual(['routing:set rules']);
});

test('the agent rejects two values for one flag', () => {
  const argv = ['--data', '/nonexistent', '--http', '81'];
  expect(() => readConfig([...argv, '--http=82'], {})).toThrow('--http takes one value, but got several');
  expect(readConfig([...argv, '--http=81'], {}).http).toBe(81);
});
