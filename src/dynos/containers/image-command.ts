import { PlatformError } from '../../errors.ts';
import { fillWords, isSealed, markSealed, SEALED_MARK, type Args } from '../../lib/settings/sealed-words.ts';
import { listedWords } from '../../lib/text/listed-words.ts';

/** `[ -f x ] && run` starts like a JSON array, but does not go on with a list of strings. */
const SHELL_TEST = /^\s*\[\[?\s(?!\s*"(?:[^"\\]|\\.)*"\s*(?:,|\]\s*$)|\s*\])/;

/** A JSON array is a program and its arguments. Anything else is a shell command. */
export function imageCommand(command: string): string[] {
  if (!command.trimStart().startsWith('[') || SHELL_TEST.test(command)) return ['/bin/sh', '-c', command];
  const words = listedWords(command);
  if (words !== null) return words;
  const message = `Cannot start "${command}": it starts with "[" but is not a JSON array of strings`;
  throw new PlatformError('invalid_params', message, { hint: 'Write it as ["program", "argument"]' });
}

/**
 * Turns a sealed command into the JSON array of its filled words.
 * @throws PlatformError `not_found` if a config var is missing
 */
export function fillCommand(command: string, args: Args): string {
  const words = isSealed(command) ? listedWords(command.slice(SEALED_MARK.length)) : null;
  return words === null ? command : JSON.stringify(fillWords(markSealed(words), args));
}
