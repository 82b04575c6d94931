const CALL = /^[A-Za-z_][\w.:]*\(/;
/** After such a word, a shell may accept a parenthesis. */
const SHELL_SYNTAX = /[^\w ./:=,@%+-]|^(?:case|coproc|for|function|if|time|until|while)$/;
const SHELL = /(?:^|\/)(?:ba|da|a|z)?sh$/;
/** An escape, a text in single quotes, or a command that the dyno's shell runs to insert its output. */
const OPAQUE = /\\.|'[^']*'|`[^`]*`|\$\((?:[^()]|\([^()]*\))*\)/g;
/** The names that a statement sets, and the rest of that statement. */
const SETS =
  /(?:\bfor (\w+) in |\bread (?:-r )?(\w[\w ]*)|(?:^|[;\n]|&&|\b(?:do|then|export) ) *(\w+)=)(?=([^;&\n]*))/g;

/**
 * Joins the arguments of `kith run` into a command line, quoting them as Heroku's CLI does. A single argument is
 * treated as a complete command line, and `$NAME` is left for the dyno's shell to expand. Code such as
 * `print(1)` is quoted too, but only where the shell would reject it.
 */
export function joinCommand(words: readonly string[]): string {
  const [only] = words;
  if (only !== undefined && words.length === 1) return only;
  const syntaxAt = words.findIndex((word, at) => SHELL_SYNTAX.test(word) && (at === 0 || !CALL.test(word)));
  const isCode = (word: string, at: number): boolean => CALL.test(word) && (syntaxAt < 0 || at < syntaxAt);
  const isScript = (at: number): boolean =>
    /^-[a-z]*c$/.test(words[at - 1] ?? '') && SHELL.test(words[at - 2] ?? '');
  return words
    .map((word, at) => {
      if (!/[ "]/.test(word) && !isCode(word, at)) return word;
      return `"${(isScript(at) ? keepOwnVariables(word) : word).replaceAll('"', '\\"')}"`;
    })
    .join(' ');
}

/**
 * The dyno's shell expands a script for `sh -c` before that runs. A variable that the script sets itself would be
 * empty then, and `for f in a b; do rm -r data/$f; done` would delete all data.
 */
function keepOwnVariables(script: string): string {
  const blank = (text: string): string => '.'.repeat(text.length);
  const visible = script.replace(OPAQUE, blank);
  const setters = [...visible.replace(/"[^"]*"/g, blank).matchAll(SETS)].map((match) => {
    const [start, loop, read, assigned, rest = ''] = match;
    return {
      names: (loop ?? read ?? assigned ?? '').split(' '),
      end: match.index + start.length + rest.length,
    };
  });
  return script.replace(/\$\{?(\w+)/g, (text, name: string, at: number) =>
    visible[at] === '$' && setters.some(({ names, end }) => end <= at && names.includes(name))
      ? `\\${text}`
      : text,
  );
}

/** Quotes any text as a single POSIX shell word. */
export function shellQuote(text: string): string {
  return /^[A-Za-z0-9_@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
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
