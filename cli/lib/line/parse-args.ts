import { whyNotAtSites } from '../../../src/lib/text/name-site.ts';
import { ExtraArgumentError, UnknownFlagError, UsageError } from './cli-error.ts';
import type { Command } from './command.ts';
import {
  APP_FLAGS,
  AT_SITE_FLAGS,
  GLOBAL_FLAGS,
  type AppMention,
  type ArgSpecs,
  type FlagSpec,
  type FlagSpecs,
  type FlagValue,
  type PairsIn,
  type Parsed,
} from './specs.ts';
import { suggest } from './suggest.ts';
import { appMentions, splitTrailing } from './trailing-flags.ts';
import { conflictingKeys, overridden, type Pair } from '../../../src/lib/text/overridden.ts';

const SITE_FLAG = /^--site(?:=|$)/;

/** Whether `--site` sends the command's requests to a site. A command may give the flag a meaning of its own. */
export function goesToSites(name: string, { flags = {} }: Command): boolean {
  return !('site' in flags) && whyNotAtSites(name) === null;
}

/** @throws UsageError if `word` is `--site`, and the command cannot run at one */
export function mustNotNameSite(name: string, word: string): void {
  const why = SITE_FLAG.test(word) ? whyNotAtSites(name) : null;
  if (why === null) return;
  throw new UsageError(
    `Cannot use --site with ${name}: ${why}`,
    `Leave out the flag to run it here, or log in at the site. See \`kith help ${name}\``,
  );
}

/** The command's own flags, plus the app flags if it acts on an app, plus the global flags. */
export function flagsOf(name: string, command: Command): FlagSpecs {
  return {
    ...command.flags,
    ...(command.ofApp === true ? APP_FLAGS : {}),
    ...(goesToSites(name, command) ? AT_SITE_FLAGS : {}),
    ...GLOBAL_FLAGS,
  };
}

/** @throws UsageError naming the invalid or missing argument */
export function parseArgs(name: string, command: Command, words: readonly string[]): Parsed {
  const specs = flagsOf(name, command);
  const hint = `See \`kith help ${name}\``;
  const flags: Record<string, FlagValue> = {};
  for (const [flag, { kind }] of Object.entries(specs)) {
    flags[flag] = kind === 'boolean' ? false : kind === 'list' ? [] : undefined;
  }
  const positional: string[] = [];
  const given = new Set<string>();
  const valued: Pair[] = [];
  const notes: string[] = [];
  const mentions: AppMention[] = [];
  const queue = [...words];
  for (let word = queue.shift(); word !== undefined; word = queue.shift()) {
    if (word === '--') {
      positional.push(...queue);
      break;
    }
    if (!isFlag(word)) {
      positional.push(word);
      if (command.endsFlags !== true) continue;
      const known = command.ofApp === true ? { ...command.flags, ...APP_FLAGS } : {};
      if (command.ofApp === true) mentions.push(...appMentions(words, words.length - queue.length));
      const trailing = splitTrailing(queue, known, given);
      positional.push(...trailing.own);
      notes.push(...trailing.notes);
      if ('site' in specs && !given.has('site') && trailing.own.some((each) => SITE_FLAG.test(each)))
        notes.push('--site went to the command, not to Kith. To run at a site, put it before the command.');
      queue.splice(0, queue.length, ...trailing.ours);
      continue;
    }
    if (!('site' in specs)) mustNotNameSite(name, word);
    const { flag, spec, inline, cluster } = findFlag(word, specs, hint);
    given.add(flag);
    if (cluster !== '') queue.unshift(`-${cluster}`);
    if (spec.kind === 'boolean') {
      if (inline !== null) throw new UsageError(`--${flag} takes no value, found "${inline}"`, hint);
      flags[flag] = true;
      continue;
    }
    const value = inline ?? queue.shift();
    if (value === undefined) throw new UsageError(`--${flag} needs a value (${spec.value ?? 'VALUE'})`, hint);
    valued.push([flag, value]);
    const former = flags[flag];
    flags[flag] = spec.kind === 'list' ? [...(Array.isArray(former) ? former : []), value] : value;
  }
  // --help works without the required arguments.
  const args =
    flags['help'] === true ? {} : placeArgs(command.args ?? {}, positional, filledArgs(specs, flags), hint);
  const isAppOpen = mentions.length > 0 && !given.has('app') && !given.has('remote');
  if (flags['help'] !== true) mustNotConflict(command, specs, valued, args);
  const warnings = [...overriddenKeys(specs, flags), ...overriddenKeys(command.args ?? {}, args)];
  return { flags, args, given: valued, warnings, notes, ...(isAppOpen && { mentions }) };
}

/** The error omits the values, which may be secret. */
function mustNotConflict(
  command: Command,
  specs: FlagSpecs,
  given: readonly Pair[],
  args: Parsed['args'],
): void {
  const single = given.filter(([flag]) => specs[flag]?.kind !== 'list');
  const [repeated] = conflictingKeys(single);
  if (repeated !== undefined) {
    const hint = command.endsFlags === true ? '. To pass a flag on, put `--` before the command' : '';
    throw new UsageError(
      `--${repeated} takes one value, but got several`,
      `Give it once, or run the command once for each value${hint}`,
    );
  }
  for (const [arg, { sameAs }] of Object.entries(command.args ?? {})) {
    if (args[arg] !== undefined && single.some(([flag, value]) => flag === sameAs && value !== args[arg]))
      throw new UsageError(
        `${arg.toUpperCase()} and --${sameAs} have different values`,
        'Give only one of them',
      );
  }
}

function overriddenKeys(specs: FlagSpecs | ArgSpecs, values: Parsed['flags']): readonly string[] {
  return Object.entries<{ readonly pairs?: PairsIn }>(specs).flatMap(([name, { pairs }]) => {
    const words = values[name];
    return pairs === undefined || typeof words !== 'object'
      ? []
      : overridden(words.flatMap((word) => pairs(word)));
  });
}

/** A lone `-` stands for stdin, and `-1` for a number. */
function isFlag(word: string): boolean {
  return /^-[^\d]/.test(word);
}

type FoundFlag = {
  readonly flag: string;
  readonly spec: FlagSpec;
  /** The value after `=`, or directly after a short flag. */ readonly inline: string | null;
  /** The remaining short flags in a group such as `-tx`. */ readonly cluster: string;
};

function findFlag(word: string, specs: FlagSpecs, hint: string): FoundFlag {
  if (word.startsWith('--')) {
    const equals = word.indexOf('=');
    const flag = equals === -1 ? word.slice(2) : word.slice(2, equals);
    const spec = specs[flag];
    if (spec === undefined) throw unknownFlag(`--${flag}`, specs, hint);
    return { flag, spec, inline: equals === -1 ? null : word.slice(equals + 1), cluster: '' };
  }
  const short = word.slice(1, 2);
  const [flag, spec] = Object.entries(specs).find(([, each]) => each.short === short) ?? [];
  if (flag === undefined || spec === undefined) throw unknownFlag(`-${short}`, specs, hint);
  const rest = word.slice(2);
  if (spec.kind === 'boolean') return { flag, spec, inline: null, cluster: rest };
  return { flag, spec, inline: rest === '' ? null : rest.replace(/^=/, ''), cluster: '' };
}

function unknownFlag(flag: string, specs: FlagSpecs, hint: string): UsageError {
  const meant = suggest(
    flag,
    Object.keys(specs).map((name) => `--${name}`),
  );
  return new UnknownFlagError(
    `Unknown flag "${flag}"`,
    meant === null ? hint : `Did you mean ${meant}? ${hint}`,
  );
}

function filledArgs(specs: FlagSpecs, flags: Parsed['flags']): Parsed['args'] {
  const args: Record<string, string> = {};
  for (const [flag, { fills }] of Object.entries(specs)) {
    const value = flags[flag] === true ? flag : flags[flag];
    if (fills !== undefined && typeof value === 'string') args[fills] = value;
  }
  return args;
}

function placeArgs(
  specs: ArgSpecs,
  words: readonly string[],
  filled: Parsed['args'],
  hint: string,
): Parsed['args'] {
  const args: Record<string, string | readonly string[] | undefined> = { ...filled };
  let at = 0;
  for (const [name, { is }] of Object.entries(specs)) {
    if (name in filled) continue;
    if (is === 'rest') {
      args[name] = words.slice(at);
      return args;
    }
    if (is === 'required' && at >= words.length) throw new UsageError(`Missing ${name.toUpperCase()}`, hint);
    args[name] = words[at];
    at += 1;
  }
  const extra = words[at];
  if (extra !== undefined) throw new ExtraArgumentError(`Unexpected argument "${extra}"`, hint);
  return args;
}
