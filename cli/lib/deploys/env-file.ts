import { CONFIG_KEY_PATTERN } from '../../../src/ids.ts';
import { storedName } from '../../../src/lib/settings/dotted-names.ts';
import { isGarbled, nulFlaw } from '../../../src/lib/text/is-garbled.ts';
import { NAME_HINT, type ConfigVars } from './config-vars.ts';
import { UsageError } from '../line/cli-error.ts';
import { overridden, type Pair } from '../../../src/lib/text/overridden.ts';
import { shellQuote } from '../../../src/lib/text/shell-quote.ts';

/** Matches `KEY=`, with an optional `export` prefix. */
const START = /^[ \t]*(?:export[ \t]+)?([^\s=#](?:[^=\n]*[^=\n \t])?)[ \t]*=[ \t]*/;
/** Names that are safe to quote in an error. Any other text before a "=" could be part of a secret. */
const SHOWN_NAME = /^[\w.-]{1,40}$/;
/** A shell word made of quoted parts, followed by a comment or the end of the line. */
const QUOTED = /^(?:'[^']*'|"[^"\\]*(?:\\[^][^"\\]*)*"|\\')+(?=[ \t]*(?:#[^\n]*)?(?:\n|$))/;
/** Extra quoting that `.env` parsers accept: an escaped quote inside single quotes, and backticks. */
const OTHER_QUOTED = /^(?:'(?:\\'|[^'])*'|`[^`]*`)(?=[ \t]*(?:#[^\n]*)?(?:\n|$))/;
const PARTS = /'([^']*)'|"([^"\\]*(?:\\[^][^"\\]*)*)"|\\(')/g;
/** Escapes and variable references inside double quotes. */
const SPECIAL = /\\([\s\S])|\$\{\w+\}/g;
const REFERENCE = /\$\{(\w+)\}/g;
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };

/** How much text the references of one file may insert: far more than an app's config vars can hold. */
const INSERTED_MIB_MAX = 4;

/** Returns the value of a config var from an earlier line. */
type Known = (name: string) => string | undefined;

/**
 * Parses an `.env` file: `KEY=value` lines, comments and quoted values, which can span lines. Outside single quotes,
 * `${NAME}` expands to a value from an earlier line.
 * @param source name of the input for error messages, which never quote values because they may be secret
 * @param warn receives a warning for each key that has several values
 */
export function parseEnvFile(text: string, source: string, warn?: (warning: string) => void): ConfigVars {
  const flaw = nulFlaw(text);
  if (flaw !== null) throw new UsageError(`Cannot read ${source}: ${flaw}`);
  const vars = new Map<string, string>();
  const pairs: Pair[] = [];
  let rest = withLineFeeds(text);
  const end = rest.length;
  const all = rest;
  const refuse = (what: string, hint?: string): UsageError => {
    const line = all.slice(0, end - rest.length).split('\n').length;
    return new UsageError(`Cannot read line ${line} of ${source}: ${what}`, hint);
  };
  let insertedChars = 0;
  const known: Known = (name) => {
    insertedChars += vars.get(name)?.length ?? 0;
    if (insertedChars <= INSERTED_MIB_MAX * 1024 ** 2) return vars.get(name);
    throw refuse(
      `its \${…} references expand past the limit of ${INSERTED_MIB_MAX} MiB`,
      'Look for values that repeat each other. Single quotes keep ${NAME} as written',
    );
  };
  while (rest !== '') {
    const blank = /^[ \t]*(?:#[^\n]*)?(?:\n|$)/.exec(rest);
    if (blank !== null) {
      rest = rest.slice(blank[0].length);
      continue;
    }
    const [start, key = ''] = START.exec(rest) ?? [];
    if (start === undefined) {
      const what = /^[ \t]*=/.test(rest) ? 'it has no name before the "="' : 'it has no "="';
      throw refuse(what, 'Write each config var as KEY=value, as `config --shell` prints it');
    }
    if (!CONFIG_KEY_PATTERN.test(storedName(key))) {
      throw refuse(
        SHOWN_NAME.test(key) ? `"${key}" is not a valid name` : 'the text before the "=" is not a valid name',
        NAME_HINT,
      );
    }
    const after = rest.slice(start.length);
    const quoted = QUOTED.exec(after)?.[0];
    const other = quoted === undefined ? OTHER_QUOTED.exec(after)?.[0] : undefined;
    const plain = /^[^\n]*/.exec(after)?.[0] ?? '';
    const isPlain = quoted === undefined && other === undefined;
    if (isPlain && /^["'][^"']*$/.test(plain)) throw refuse(`the quote after ${key}= is not closed`);
    const value =
      quoted !== undefined
        ? unquote(quoted, known)
        : other !== undefined
          ? other.slice(1, -1).replaceAll(String.raw`\'`, "'")
          : readPlain(start.endsWith('=') ? plain : ` ${plain}`, known);
    if (isGarbled(value)) throw refuse(`the value of ${key} is not UTF-8`, 'Save the file in UTF-8');
    vars.set(storedName(key), value);
    pairs.push([key, value]);
    const lineEnd = after.indexOf('\n', (quoted ?? other ?? plain).length);
    rest = lineEnd === -1 ? '' : after.slice(lineEnd + 1);
  }
  for (const warning of overridden(pairs)) warn?.(warning);
  return Object.fromEntries(vars);
}

/**
 * Normalizes line endings to LF. A lone CR counts as a line ending only if the text has no LF, because Heroku's `config
 * --shell` prints CRs inside values unescaped. A single-quoted value that is followed by a bare LF keeps its CRLFs, as
 * in a shell.
 */
function withLineFeeds(text: string): string {
  const lines = text.replaceAll(
    /(^\w[\w.[\]-]*='[^']*'(?:\\''[^']*')*\n)|(?<!\r)\r+\n/gm,
    (_, kept?: string) => kept ?? '\n',
  );
  return lines.includes('\n') ? lines : lines.replaceAll('\r', '\n');
}

/**
 * Formats `KEY=value` for a shell. A value such as a URL stays bare, for `cut` and `docker run --env-file`, which do not
 * remove quotes. Other values also suit `.env` parsers where possible.
 */
export function shellLine(key: string, value: string): string {
  const word = shellQuote(value);
  // zsh expands a "=" at the start of a value or after a colon.
  const isBare = word === value && !/(?:^|:)=/.test(value);
  return isBare || value.includes('\r') ? `${key}=${word}` : envLine(key, value);
}

/** Formats `KEY=value` for an `.env` file. Multi-line values span several lines. CRs are escaped, to survive editors. */
export function envLine(key: string, value: string): string {
  if (/^[\w@%+./-]*$/.test(value)) return `${key}=${value}`;
  if (!/['\r]/.test(value)) return `${key}='${value}'`;
  return `${key}="${value.replaceAll(/["\\$`]/g, String.raw`\$&`).replaceAll('\r', String.raw`\r`)}"`;
}

/**
 * Reads the rest of a line as a value. A `#` starts a comment only after a blank, as in a shell. Strips enclosing quotes
 * even if there are more inside, as in `"{"a": 1}"`.
 */
function readPlain(line: string, known: Known): string {
  const whole = line.replace(/^ /, '').trimEnd();
  const bare = line
    .replace(/[ \t]#[^]*/, '')
    .replace(/^ /, '')
    .trimEnd();
  for (const text of [whole, bare]) {
    const [, quote, inner = ''] = /^(["'])(.*)\1$/.exec(text) ?? [];
    if (quote !== undefined) return quote === '"' ? withoutEscapes(inner, known) : inner;
  }
  return withValues(bare, known);
}

function unquote(quoted: string, known: Known): string {
  return quoted.replaceAll(PARTS, (_, single?: string, double?: string) => {
    if (single !== undefined) return single;
    return double === undefined ? "'" : withoutEscapes(double, known);
  });
}

function withoutEscapes(double: string, known: Known): string {
  return double.replaceAll(SPECIAL, (whole, letter?: string) => {
    if (letter === undefined) return withValues(whole, known);
    if (letter === '\n') return '';
    return ESCAPES[letter] ?? (/["\\$`!]/.test(letter) ? letter : whole);
  });
}

/** Expands `${NAME}`. Unknown names are left unchanged, because the app may expand them itself. */
function withValues(text: string, known: Known): string {
  return text.replaceAll(REFERENCE, (whole, name: string) => known(name) ?? whole);
}
