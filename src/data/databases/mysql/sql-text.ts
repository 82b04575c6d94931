/* Quoting for the SQL that Kith writes, and reading what the client prints. */

const ESCAPED: Readonly<Record<string, string>> = { n: '\n', t: '\t', '0': '\0' };

export function quoteName(name: string): string {
  return `\`${name.replaceAll('`', '``')}\``;
}

/** For a session whose `sql_mode` lacks NO_BACKSLASH_ESCAPES. */
export function quoteText(text: string): string {
  return `'${text.replaceAll(/['\\]/g, '$&$&')}'`;
}

/** Names one database in a GRANT, where `_` and `%` would match other names. */
export function grantPattern(database: string): string {
  return quoteName(database.replaceAll(/[\\_%]/g, '\\$&'));
}

/** Parses the output of `--batch --skip-column-names`. */
export function parseRows(output: string): readonly (readonly string[])[] {
  const unescape = (field: string): string =>
    field.replaceAll(/\\(.)/gs, (_, letter: string) => ESCAPED[letter] ?? letter);
  return output
    .split('\n')
    .slice(0, -1)
    .map((line) => line.split('\t').map(unescape));
}

export type ClientError = { readonly number: number; readonly line: number | null; readonly message: string };

/** Finds the error in the client's output, which may also quote the statement. */
export function parseClientError(said: string): ClientError | null {
  const [, number, line, message] =
    /^ERROR(?: (\d+))?(?: \(\w+\))?(?: at line (\d+))?: (.*)/ms.exec(said) ?? [];
  if (message === undefined) return null;
  return {
    number: Number(number ?? 0),
    line: line === undefined ? null : Number(line),
    message: message.trim(),
  };
}
