import { COMMAND_LIST, findCommand, namesInHelp } from '../../commands.ts';
import { chooseCluster } from './choose-cluster.ts';
import {
  ApiError,
  CliError,
  NoAppError,
  UnknownCommandError,
  UnknownFlagError,
  UsageError,
} from './cli-error.ts';
import type { Command, CommandContext } from './command.ts';
import { keepClusterKnown } from '../api/learn-cluster.ts';
import { Context } from './context.ts';
import { rewrittenByGitBash } from './git-bash.ts';
import { goesToSites, mustNotNameSite, parseArgs } from './parse-args.ts';
import { printError } from '../print/print-error.ts';
import type { Parsed } from './specs.ts';
import { suggest } from './suggest.ts';
import type { World } from './world.ts';
import { hintAtTrash } from './trash-hint.ts';
import { tellSiteChanges } from '../sites/tell-site-changes.ts';

/** The commands that end with a warning if they are older than their cluster. */
const COMPARING = new Set([
  'doctor',
  'upgrade',
  'upgrade:status',
  'upgrade:retry',
  'upgrade:finish',
  'peers:add',
]);

/** What the user typed, or what Kith took it to mean. */
type Line = { readonly words: readonly string[]; readonly isGuess: boolean };

/** Runs one command line and returns its exit status. Never throws. */
export function runCli(words: readonly string[], world: World): Promise<number> {
  return runLine({ words, isGuess: false }, world);
}

async function runLine(line: Line, world: World): Promise<number> {
  const { words } = line;
  try {
    if (words.length === 0) {
      const { firstScreen } = await import('./help.ts');
      world.stdout.write(firstScreen(COMMAND_LIST));
      return 0;
    }
    const [name, rest] = nameOf(words);
    const entry = findCommand(name);
    if (entry === null) throw await unknownCommand(name, rest);
    // This short name of cluster:restore is also the first guess after a mistake.
    if (name === 'restore' && rest.length === 0) {
      const { adviceFor } = await import('../../../src/lib/manual/find-task.ts');
      throw new UsageError(
        'Missing SOURCE',
        `${adviceFor(name)}. Lost all hosts? See \`kith help cluster:restore\``,
      );
    }
    return await runCommand(entry.name, await entry.load(), [...entry.implied, ...rest], world, line);
  } catch (error) {
    const second = await readAgain(line, error, false, world);
    if ('status' in second) return second.status;
    const status = printError(second.error, world);
    const isUnknown = error instanceof UnknownCommandError || error instanceof UnknownFlagError;
    // In a line that Kith cannot parse, `--host` may belong to another program, whose server must not get the token.
    if (isUnknown && !words.some((word) => /^--(?:host|data)(?:=|$)/.test(word)))
      await compareBuilds(new Context(world, {}));
    return status;
  }
}

/**
 * Reads a failed line as users of other tools mean it. Either runs that, or returns the error with a better hint.
 * @param hasBegun the command may have done some of its work
 */
async function readAgain(
  { words, isGuess }: Line,
  error: unknown,
  hasBegun: boolean,
  world: World,
): Promise<{ readonly status: number } | { readonly error: unknown }> {
  const isMissing = error instanceof ApiError && error.status === 404;
  if (!(error instanceof UsageError || error instanceof UnknownCommandError || isMissing)) return { error };
  const { understand } = await import('./guesses/understand.ts');
  // A fault in a hint must not hide the error.
  const meant = await understand(words, { error, isFinal: hasBegun || isGuess }, world).catch(() => null);
  if (meant === null) return { error };
  if (meant.tag === 'advice')
    return { error: new CliError(error.message, { hint: meant.hint, exit: error.exit, cause: error }) };
  // A script that reads JSON may read stderr with it.
  if (!meant.words.includes('--json')) new Context(world, {}).screen.note(`Running \`${meant.shown}\``);
  return { status: await runLine({ words: meant.words, isGuess: true }, world) };
}

async function compareBuilds(context: Context): Promise<void> {
  const { warnIfOlder } = await import('./older-command.ts');
  await warnIfOlder(context);
}

async function runCommand(
  name: string,
  command: Command,
  words: readonly string[],
  world: World,
  line: Line,
): Promise<number> {
  if (command.runRaw !== undefined) {
    // Later words of `kith heroku run` belong to the user's program.
    for (const word of name === 'heroku' ? words.slice(0, 2) : words) mustNotNameSite(name, word);
    return command.runRaw(words, world);
  }
  const parsed = parseArgs(name, command, words);
  if (parsed.flags['help'] === true) {
    const { commandHelp } = await import('./help.ts');
    world.stdout.write(commandHelp(name, command, COMMAND_LIST));
    return 0;
  }
  const context = commandContext(world, parsed);
  if (parsed.mentions !== undefined) {
    const { findTrailingApp } = await import('./trailing-app.ts');
    const found = await findTrailingApp(context, parsed.mentions);
    if (found !== null) {
      const { flag, value, others } = found;
      context.screen.note(
        `Note: Kith took "${value}" as its --${flag}. To pass the flag on, put \`--\` before the command.`,
      );
      return runCommand(name, command, [`--${flag}=${value}`, ...others], world, line);
    }
  }
  for (const note of parsed.notes ?? []) context.screen.note(`Note: ${note}`);
  for (const warning of [...parsed.warnings, ...rewrittenByGitBash(words, world.env)])
    context.screen.warn(warning);
  try {
    await chooseCluster(context, name, command);
    const { site } = parsed.flags;
    if (typeof site === 'string' && goesToSites(name, command))
      context.goToSite(site, await appAtSite(context, name, command));
    const status = (await command.run?.(context)) ?? 0;
    if (context.site === null) await keepClusterKnown(context, name);
    if (COMPARING.has(name)) await compareBuilds(context);
    return status;
  } catch (error) {
    // The app may be in another cluster.
    if (error instanceof ApiError) context.screen.sayCluster();
    const second = await readAgain(line, error, !(error instanceof NoAppError), world);
    if ('status' in second) return second.status;
    const status = printError(second.error, world, context.screen);
    await hintAtTrash(context, error);
    if (error instanceof UnknownCommandError) await compareBuilds(context);
    return status;
  } finally {
    await tellSiteChanges(context);
  }
}

/** The app whose rights go to the site. Some commands take one without needing it. */
async function appAtSite(context: CommandContext, name: string, command: Command): Promise<string | null> {
  if (command.ofApp === true) return context.app();
  if (command.flags?.['app'] === undefined) return null;
  const named = name.startsWith('apps:') ? context.args['name'] : undefined;
  return named ?? context.app().catch(() => null);
}

function commandContext(world: World, { flags, args, given }: Parsed): CommandContext {
  const [host, data, app, remote] = ['host', 'data', 'app', 'remote'].map((name) =>
    typeof flags[name] === 'string' ? flags[name] : undefined,
  );
  const context = new Context(world, { host, data, app, remote, isJson: flags['json'] === true });
  // The cast is safe because `parseArgs` used the same specs that these types derive from.
  return Object.assign(context, { flags, args, given, commands: COMMAND_LIST }) as CommandContext;
}

/** Maps `kith --help` and `kith --version` to the `help` and `version` commands. */
function nameOf([first, ...rest]: readonly string[]): readonly [name: string, rest: readonly string[]] {
  if (first === undefined || first === '--help' || first === '-h') return ['help', rest];
  if (first === '--version' || first === '-v') return ['version', rest];
  return [first, rest];
}

async function unknownCommand(name: string, rest: readonly string[]): Promise<CliError> {
  if (name.startsWith('-')) {
    const hint = 'Write flags after the command: `kith peers --host 10.0.0.2:5001`';
    return new CliError(`Expected a command, got "${name}"`, { hint, exit: 127 });
  }
  if (Object.hasOwn(COMMAND_LIST.groups, name))
    return new UnknownCommandError(name, `See \`kith help ${name}\` for the commands of this group`);
  const [topic] = name.split(':');
  const hasTopic = namesInHelp().some((each) => each.startsWith(`${topic}:`));
  const meant = hasTopic && topic === name ? null : suggest(name, namesInHelp());
  const help = hasTopic
    ? `See \`kith help ${topic}\` for the commands of this topic`
    : 'See `kith help` for all topics';
  // Without the rest of the line, the command could act on more, or on the folder's app.
  const { showLine } = await import('./guesses/own-line.ts');
  const hint = meant === null ? help : `Did you mean \`${showLine([meant, ...rest])}\`?`;
  return new UnknownCommandError(name, hint);
}
