/**
 * Commands, entrypoints and health checks are stored in clear, and viewers see them. Their secret parts are kept in
 * config vars, and the words only refer to those. The agent fills them in, so the image needs no shell.
 *
 * Such words start with a mark. It keeps all other commands literal.
 */
import { PlatformError } from '../../errors.ts';

export type Args = Readonly<Record<string, string>>;

/** Starts the names of these config vars. They are not part of a container's environment. */
export const ARG_PREFIX = 'KITH_COMPOSE_ARG_';
export const SEALED_MARK = '[sealed]';
const REFERENCE = new RegExp(`\\$\\{(${ARG_PREFIX}\\w+)\\}`, 'g');
/** Shorter values occur in any text, and hiding them there would reveal them. */
const HIDDEN_LENGTH_MIN = 4;

export function isArg(key: string): boolean {
  return key.startsWith(ARG_PREFIX);
}

export function argsOf(config: Args): Args {
  return Object.fromEntries(Object.entries(config).filter(([key]) => isArg(key)));
}

export function referenceTo(key: string): string {
  return `\${${key}}`;
}

export function referencesIn(text: string): readonly string[] {
  return [...text.matchAll(REFERENCE)].map(([, key = '']) => key);
}

export function markSealed(words: readonly string[]): string[] {
  return [SEALED_MARK, ...words];
}

/** Takes words, or the text of a process type's command. */
export function isSealed(command: string | readonly string[]): boolean {
  return typeof command === 'string' ? command.startsWith(`${SEALED_MARK} [`) : command[0] === SEALED_MARK;
}

/** The command of a process type that runs these words. */
export function commandOfWords(words: readonly string[]): string {
  return isSealed(words) ? `${SEALED_MARK} ${JSON.stringify(words.slice(1))}` : JSON.stringify(words);
}

/** @throws PlatformError `not_found` if a config var is missing */
export function fillWords(words: readonly string[], args: Args): readonly string[] {
  if (!isSealed(words)) return words;
  return words.slice(1).map((word) => word.replaceAll(REFERENCE, (_, key: string) => mustArg(args, key)));
}

/** For messages that may quote a filled word. */
export function hideArgs(text: string, args: Args): string {
  return Object.values(args)
    .filter((value) => value.length >= HIDDEN_LENGTH_MIN)
    .sort((a, b) => b.length - a.length)
    .flatMap((value) => [value, JSON.stringify(value).slice(1, -1)])
    .reduce((rest, value) => rest.replaceAll(value, '***'), text);
}

function mustArg(args: Args, key: string): string {
  const value = args[key];
  if (value !== undefined) return value;
  throw new PlatformError('not_found', `The command needs the config var ${key}, which is not set`, {
    hint: 'Run `kith compose:up` to set it',
  });
}
