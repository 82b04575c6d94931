import { shellQuote } from '../../../src/lib/text/shell-quote.ts';

const CALL = /^[A-Za-z_][\w.:]*\(/;
/** After such a word, a shell may accept a parenthesis. */
const SHELL_SYNTAX = /[^\w ./:=,@%+-]|^(?:case|coproc|for|function|if|time|until|while)$/;
const SHELL = /(?:^|\/)(?:ba|da|a|z|k|mk|fi)?sh$/;
/** A shell's options that take the next word, as in `-euo pipefail`. */
const VALUED_OPTION = /^(?:[-+][A-Za-z]*[oO]|--rcfile|--init-file)$/;

/**
 * Joins the arguments of `kith run` into a command line, quoting them as Heroku's CLI does. A single argument is
 * treated as a complete command line, and `$NAME` is left for the dyno's shell to expand. Code such as
 * `print(1)` is quoted too, but only where the shell would reject it.
 * The arguments of `sh -c` arrive as typed. Expanded twice, `rm -r "data/$1"` would delete all data.
 */
export function joinCommand(words: readonly string[]): string {
  const [only] = words;
  if (only !== undefined && words.length === 1) return only;
  const shellAt = words.findIndex((word, at) => SHELL.test(word) && hasScript(words.slice(at + 1)));
  const syntaxAt = words.findIndex((word, at) => SHELL_SYNTAX.test(word) && (at === 0 || !CALL.test(word)));
  const isCode = (word: string, at: number): boolean => CALL.test(word) && (syntaxAt < 0 || at < syntaxAt);
  return words
    .map((word, at) => {
      if (shellAt >= 0 && at > shellAt) return shellQuote(word);
      return /[ "]/.test(word) || isCode(word, at) ? `"${word.replaceAll('"', '\\"')}"` : word;
    })
    .join(' ');
}

/** Whether `-c` is among the options that a shell's arguments start with. */
function hasScript(args: readonly string[]): boolean {
  const end = args.findIndex((word, at) => !/^[-+]/.test(word) && !VALUED_OPTION.test(args[at - 1] ?? ''));
  return args.slice(0, Math.max(end, 0)).some((word) => /^-[A-Za-z]*c[A-Za-z]*$/.test(word));
}

/** The line that sets a variable in the user's shell. On Windows that is PowerShell, unless Git Bash has set MSYSTEM. */
export function exportLine(
  name: string,
  value: string,
  env: Readonly<NodeJS.ProcessEnv>,
  platform: NodeJS.Platform = process.platform,
): string {
  if (platform !== 'win32' || env['MSYSTEM'] !== undefined) return `export ${name}=${shellQuote(value)}`;
  // PowerShell also ends a string at a typographic quote.
  return `$env:${name} = '${value.replaceAll(/['\u2018-\u201B]/g, '$&$&')}'`;
}
