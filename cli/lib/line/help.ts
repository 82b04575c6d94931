import { isClient } from '../is-client.ts';
import type { CommandGroups, CommandList, CommandSection } from './command-list.ts';
import type { Command } from './command.ts';
import type { ArgSpecs, FlagSpec } from './specs.ts';
import { flagsOf } from './parse-args.ts';
import { wrap } from '../print/wrap.ts';

/** Fits a standard terminal, and stays readable when pasted. */
const WIDTH = 80;

const INTRO = ['Run apps on your own hosts, the Heroku way.', '', 'USAGE', '  $ kith COMMAND [FLAGS]'];

/** The path through the README. */
const FIRST_STEPS = [
  ['Set up your hosts', 'sudo kith service:install, then kith peers:add HOST'],
  ['Install a program', 'kith dashboard, or kith catalogue:install NAME'],
  ['Deploy your own code', 'kith apps:create NAME, then git push kith main'],
  ['Roll it out to sites', 'kith sites:add NAME, then kith sites:deploy -a APP'],
  ['Get help', 'kith doctor, kith help docs, kith help --search WORDS'],
] as const;
/** What to run after a mistake. */
const WAYS_BACK = [
  ['Deleted a file', 'kith backups --find NAME'],
  ['Destroyed an app', 'kith apps:restore'],
  ['Deployed a bad update', 'kith rollback -a APP'],
] as const;
/** The client cannot set up a host. */
const LOG_IN = ['Log in to your cluster', 'kith login HOST'] as const;

/** What `kith` and `kith help` print. It fits a terminal of 24 lines. */
export function firstScreen({ groups }: CommandList): string {
  const steps = isClient() ? [LOG_IN, ...FIRST_STEPS.slice(1)] : FIRST_STEPS;
  const tasks = aligned([...steps, ...WAYS_BACK]);
  const lines = [
    'GET STARTED',
    ...tasks.slice(0, FIRST_STEPS.length),
    '',
    'UNDO A MISTAKE',
    ...tasks.slice(FIRST_STEPS.length),
    '',
    'GROUPS AND TOPICS (try `kith help data`, `kith help ps` or `kith help --all`)',
    ...aligned(topicsByGroup(groups)),
  ];
  return `${lines.join('\n')}\n`;
}

/** A topic is the first word of commands. It appears once: `ps:wait` does not add `ps` to a second group. */
function topicsByGroup(groups: CommandGroups): readonly (readonly [group: string, topics: string])[] {
  const all = Object.values(groups).flatMap(namesIn);
  return Object.entries(groups).map(([group, sections]) => {
    const names = namesIn(sections);
    const topics = [...new Set(names.map((name) => name.replace(/:.*/, '')))];
    return [group, topics.filter((topic) => names.includes(topic) || !all.includes(topic)).join(' ')];
  });
}

function namesIn(sections: readonly CommandSection[]): readonly string[] {
  return sections.flatMap(({ commands }) => Object.keys(commands));
}

/** The commands that begin with `topic:`, or null if there are none. Those of the topic's own group come first. */
export function topicHelp(topic: string, { groups, names, summaryOf }: CommandList): string | null {
  const own =
    Object.values(groups)
      .map(namesIn)
      .find((group) => group.includes(topic)) ?? [];
  const found = [...new Set([...own, ...names()])].filter((name) => name.startsWith(`${topic}:`));
  if (found.length === 0) return null;
  return `COMMANDS\n${aligned(found.map((name) => [name, summaryOf(name)])).join('\n')}\n`;
}

/** The commands of one group, or null if no group has that name. */
export function groupHelp(group: string, list: CommandList): string | null {
  return Object.hasOwn(list.groups, group) ? listGroups([group], list) : null;
}

/** Lists all commands by group. */
export function overview(list: CommandList): string {
  return [...INTRO, '', listGroups(Object.keys(list.groups), list)].join('\n');
}

function listGroups(chosen: readonly string[], { groups, names }: CommandList): string {
  const width = Math.max(...names().map((name) => name.length));
  const lines = chosen.flatMap((group) =>
    (groups[group] ?? []).flatMap(({ title, commands }) => [
      `${group.toUpperCase()}: ${title}`,
      ...Object.entries(commands).map(([name, summary]) => `  ${name.padEnd(width)}  ${summary}`),
      '',
    ]),
  );
  return `${lines.join('\n')}\nRun \`kith help COMMAND\` for its flags and examples.\n`;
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
  const flags = Object.entries(flagsOf(name, command));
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
