import type { CommandList } from './command-list.ts';
import type { Command } from './command.ts';
import type { ArgSpecs, FlagSpec } from './specs.ts';
import { flagsOf } from './parse-args.ts';
import { TOPICS } from './topics.ts';
import { WAYS_BACK } from './ways-back.ts';
import { wrap } from '../print/wrap.ts';

/** Fits a standard terminal, and stays readable when pasted. */
const WIDTH = 80;

const INTRO = ['Run apps on your own hosts, the Heroku way.', '', 'USAGE', '  $ kith COMMAND [FLAGS]'];
const FIRST_COMMANDS = [
  'agent',
  'invite',
  'login',
  'create',
  'open',
  'logs',
  'ps',
  'config:set',
  'dashboard',
  'doctor',
];

/** The commands that a new user needs first. */
export function firstCommands({ summaryOf }: CommandList): string {
  const rows = aligned(FIRST_COMMANDS.map((name) => [name, summaryOf(name)]));
  const next = [
    'Deploy with `git push kith main`.',
    'Run `kith help` for all topics, or `kith help COMMAND` for one command.',
  ];
  return `${[...INTRO, '', 'COMMON COMMANDS', ...rows, '', ...next].join('\n')}\n`;
}

export function topicsScreen(): string {
  const rows = aligned(Object.entries(TOPICS).map(([title, words]) => [title, words.join(', ')]));
  const next = 'Run `kith help TOPIC`, such as `kith help ps`, or `kith help --all`.';
  return `${['TOPICS', ...rows, '', 'UNDO A MISTAKE', ...aligned(WAYS_BACK), '', next].join('\n')}\n`;
}

/** The commands that begin with `topic:`, or null if there are none. */
export function topicHelp(topic: string, { names, summaryOf }: CommandList): string | null {
  const found = names().filter((name) => name.startsWith(`${topic}:`));
  if (found.length === 0) return null;
  return `COMMANDS\n${aligned(found.map((name) => [name, summaryOf(name)])).join('\n')}\n`;
}

/** Lists all commands by group. */
export function overview({ groups }: CommandList): string {
  const lines = [...INTRO];
  const width = Math.max(
    ...groups.flatMap(({ commands }) => Object.keys(commands).map((name) => name.length)),
  );
  for (const { title, commands } of groups) {
    lines.push('', title.toUpperCase());
    for (const [name, summary] of Object.entries(commands)) lines.push(`  ${name.padEnd(width)}  ${summary}`);
  }
  lines.push('', 'Run `kith help COMMAND` for its flags and examples.');
  return `${lines.join('\n')}\n`;
}

/** Usage, flags and examples of one command. */
export function commandHelp(name: string, command: Command, list: CommandList): string {
  const lines = [
    list.summaryOf(name),
    '',
    'USAGE',
    `  $ kith ${[name, ...usageOf(command.args ?? {})].join(' ')} [FLAGS]`,
  ];
  if (command.details !== undefined) lines.push('', ...wrap(command.details, WIDTH));
  const args = Object.entries(command.args ?? {}).filter(([, arg]) => arg.summary !== undefined);
  if (args.length > 0)
    lines.push(
      '',
      'ARGUMENTS',
      ...aligned(args.map(([arg, { summary }]) => [arg.toUpperCase(), summary ?? ''])),
    );
  const flags = Object.entries(flagsOf(name, command)).filter(([, spec]) => spec.isOld !== true);
  if (command.runRaw === undefined)
    lines.push('', 'FLAGS', ...aligned(flags.map(([flag, spec]) => [flagUsage(flag, spec), spec.summary])));
  if (command.examples !== undefined)
    lines.push('', 'EXAMPLES', ...command.examples.map((line) => `  $ ${line}`));
  const related = topicHelp(name, list);
  if (related !== null) lines.push('', related.trimEnd());
  return `${lines.join('\n')}\n`;
}

/** The arguments of a command as a usage line shows them. */
export function usageOf(args: ArgSpecs): readonly string[] {
  return Object.entries(args).map(([name, { is }]) => {
    if (is === 'required') return name.toUpperCase();
    return is === 'optional' ? `[${name.toUpperCase()}]` : `${name.toUpperCase()}…`;
  });
}

/** `-a, --app APP`. */
export function flagUsage(flag: string, { short, kind, value }: FlagSpec): string {
  const shortForm = short === undefined ? '    ' : `-${short}, `;
  return `${shortForm}--${flag}${kind === 'boolean' ? '' : ` ${value ?? 'VALUE'}`}`;
}

function aligned(rows: readonly (readonly [string, string])[]): readonly string[] {
  const width = Math.max(...rows.map(([left]) => left.length));
  const gap = ' '.repeat(width + 4);
  return rows.map(([left, right]) => {
    const lines = wrap(right, WIDTH - gap.length);
    return `  ${left.padEnd(width)}  ${lines.join(`\n${gap}`)}`.trimEnd();
  });
}
