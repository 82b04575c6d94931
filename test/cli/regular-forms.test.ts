import { globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { GROUPS, HIDDEN } from '../../cli/command-groups.ts';
import { ALIASES, EARLIER_NAMES, namesInHelp, findCommand } from '../../cli/commands.ts';
import type { Command } from '../../cli/lib/line/command.ts';
import { confirm } from '../../cli/lib/line/confirm.ts';
import { parseArgs } from '../../cli/lib/line/parse-args.ts';
import { processWorld } from '../../cli/lib/line/world.ts';
import { CLUSTER_SETTINGS } from '../../src/ledger/settings/setting-types.ts';
import { runKith } from './run-kith.ts';

/** Heroku's commands keep Heroku's form. */
const HEROKUS = /^(?:maintenance|features|certs:auto|review-apps|container|pipelines):/;
const IRREGULAR_VERB = /:(?:list|ls|show|new|rm|del|delete|on|off|enable|disable)$/;
const IRREGULAR_FLAGS = ['disable', 'unset', 'yes', 'node', 'host', 'out'];
/** These always have a value, or use `:clear` as on Heroku. */
const WITHOUT_UNSET =
  /^(?:buildpacks|catalogue|certs:issuer|cluster|members|pg:history|protection|repo|stack):set$/;

function* faultsOf(name: string, { args = {}, flags = {} }: Command): Generator<string> {
  if (IRREGULAR_VERB.test(name)) yield 'use :info, :add, :remove, :create, :destroy, :set, :unset or --off';
  if (name.endsWith(':add') && findCommand(name.replace(/add$/, 'remove')) === null) yield 'lacks :remove';
  if (
    name.endsWith(':set') &&
    !WITHOUT_UNSET.test(name) &&
    findCommand(name.replace(/set$/, 'unset')) === null
  )
    yield 'lacks :unset';
  if (name.endsWith(':destroy') && !('confirm' in flags)) yield 'lacks --confirm';
  if ('peer' in args && !('peer' in flags)) yield 'lacks --peer';
  const takesOff = Object.values(args).some(({ summary = '' }) => /\bor off\b/.test(summary));
  if (takesOff && !('off' in flags)) yield 'lacks --off';
  for (const [flag, { value, short, fills }] of Object.entries(flags)) {
    if (IRREGULAR_FLAGS.includes(flag)) yield `--${flag} has a regular form`;
    if ((value === 'PEER' || value === 'HOST') && flag !== 'peer') yield `--${flag} must be --peer`;
    if (flag === 'to' && value === 'FILE') yield '--to must be --output';
    if (['output', 'confirm'].includes(flag) && short !== flag[0]) yield `--${flag} lacks -${flag[0]}`;
    if (fills !== undefined && !(fills in args)) yield `--${flag} fills an unknown argument`;
  }
}

async function load(name: string): Promise<Command> {
  return (findCommand(name) ?? expect.unreachable(`Unknown command "${name}"`)).load();
}

test('our commands have the regular form', async () => {
  const faults: string[] = [];
  for (const name of namesInHelp().filter((each) => !HEROKUS.test(each)))
    for (const fault of faultsOf(name, await load(name))) faults.push(`${name}: ${fault}`);
  expect(faults).toEqual([]);
});

test('help lists every topic once, and no topic is the plural of another', async () => {
  const topics = new Set(namesInHelp().map((name) => name.replace(/:.*/, '')));
  const [, table = ''] = (await runKith(['help'])).stdout.split(/^GROUPS.*/m);
  const listed = [...table.matchAll(/^ {2}\w* +(.+)/gm)].flatMap(([, words = '']) => words.split(' '));
  expect(listed.toSorted()).toEqual([...topics].toSorted());
  expect([...topics].filter((topic) => topics.has(`${topic}s`))).toEqual([]);
});

test('help fits one screen, and a topic lists its commands', async () => {
  expect((await runKith(['help'])).stdout).toMatch(/^(?:.{0,80}\n){10,23}$/);
  expect((await runKith(['help', 'pg'])).stdout).toContain('  pg:psql ');
  expect((await runKith(['help', 'certs'])).stdout).toContain('  certs:issuer:set ');
  expect((await runKith(['commands'])).stdout).toContain('  ps:scale ');
});

test('both helps have the seven groups, and a group lists its commands in short sections', async () => {
  const groups = ['hosts', 'deploys', 'dynos', 'network', 'data', 'monitoring', 'sites'];
  expect((await runKith(['help'])).stdout.match(/(?<=^ {2})[a-z]+/gm)).toEqual(groups);
  const headings = (await runKith(['help', '--all'])).stdout.match(/^[A-Z]+(?=:)/gm);
  expect([...new Set(headings)]).toEqual(groups.map((group) => group.toUpperCase()));
  for (const [group, sections] of Object.entries(GROUPS)) {
    const { stdout } = await runKith(['help', group]);
    for (const { page, commands } of sections) {
      expect([group, 'trouble', 'reference']).toContain(page.split('/')[0]);
      expect(Object.keys(commands).length).toBeLessThanOrEqual(12);
      for (const name of Object.keys(commands)) expect(stdout).toContain(` ${name} `);
    }
  }
  expect(await runKith(['help', 'sites'])).toEqual(await runKith(['sites', '--help']));
  expect((await runKith(['hosts'])).stderr).toContain('`kith help hosts`');
});

test('no command is listed twice, or both listed and hidden', () => {
  const names = [...namesInHelp(), ...Object.keys(HIDDEN)];
  expect(names).toEqual([...new Set(names)]);
});

test('the help of cluster:set leads to a page that explains every setting', async () => {
  const { details = '' } = await load('cluster:set');
  const page = readFileSync(new URL(`../../${/docs\S+\.md/.exec(details)?.[0]}`, import.meta.url), 'utf8');
  expect(CLUSTER_SETTINGS.filter((name) => !page.includes(`| [\`${name}\`]`))).toEqual([]);
});

test('every alias leads to a command that takes its flags', async () => {
  for (const alias of Object.keys({ ...ALIASES, ...EARLIER_NAMES })) {
    expect(namesInHelp()).not.toContain(alias);
    parseArgs(alias, await load(alias), [...(findCommand(alias)?.implied ?? []), '--help']);
  }
});

test('knows the names that older instructions for Heroku use', () => {
  const meant = ['addons:add', 'addons:remove', 'apps:delete'].map((name) => findCommand(name)?.name);
  expect(meant).toEqual(['addons:create', 'addons:destroy', 'apps:destroy']);
});

test('help, hints and the manual use no earlier name', () => {
  const cwd = resolve(import.meta.dirname, '..', '..');
  const names = Object.keys(EARLIER_NAMES);
  const compound = names.filter((name) => name.includes(':'));
  // "kith restore" also names a database connection.
  const earlier = new RegExp(
    `\\bkith (?:${names.join('|')})\\b(?! \\$\\{random)|\`(?:${compound.join('|')})\\b`,
  );
  const files = globSync(['{agent,cli,dashboard,src}/**/*.{ts,tsx}', 'docs/**/*.md', '*.md'], {
    cwd,
    exclude: ['CHANGELOG.md'],
  });
  expect(files.filter((file) => earlier.test(readFileSync(join(cwd, file), 'utf8')))).toEqual([]);
});

test.each([
  ['volumes:move', '--peer attic data', 'data attic'],
  ['ps:pin', 'web --peer attic', 'web attic'],
  ['peers:drain', '--peer attic', 'attic'],
  ['images:auto-update', '--off', 'off'],
  ['ps:autosleep', '--off', 'off'],
])('%s reads "%s" as "%s", and rejects both at once', async (name, regular, earlier) => {
  const command = await load(name);
  const argsOf = (line: string): object => parseArgs(name, command, line.split(' ')).args;
  expect(argsOf(regular)).toEqual(argsOf(earlier));
  expect(() => argsOf(`${regular} other`)).toThrow('Unexpected argument "other"');
});

test("--confirm takes the thing's name, and the app's where it did before", async () => {
  const answer = (given: string): Promise<void> => confirm(processWorld(), ['data', 'blog'], given, '');
  await answer('data');
  await answer('blog');
  await expect(answer('shop')).rejects.toThrow('Expected --confirm "data"');
});
