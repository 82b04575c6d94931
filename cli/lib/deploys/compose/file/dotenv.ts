import { isGarbled, nulFlaw } from '../../../../../src/lib/text/is-garbled.ts';
import { withPasteFlaw } from '../../../../../src/lib/text/pasted-text.ts';
import { UsageError } from '../../../line/cli-error.ts';
import { interpolate, notePasted, type Scope } from './interpolate.ts';
import { readVariable } from './reading.ts';

const BLANK = /^\s*(?:#.*\s*)*/;
/** Compose skips the blanks before a value first, so both `A=#b` and `A= #b` have the value `#b`. */
const ENTRY =
  /^(?:export[ \t]+)?([\p{L}\p{N}_.[\]-]+)[ \t]*(?:[=:][ \t]*("[^"\\]*(?:\\[^][^"\\]*)*"|'[^'\\]*(?:\\[^][^'\\]*)*'|.*)|(?=\n|$))/u;
const RAW_ENTRY = /^([^\s=]+)(?:=(.*)|(?=\n|$))/;
const ESCAPES: Readonly<Record<string, string>> = {
  a: '\u0007',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  $: '$$',
};

/**
 * Parses an env file by Compose's rules. Unlike cli/lib/deploys/env-file.ts, these expand `$NAME` and defaults, and let a bare
 * `NAME` inherit its value. A password must come out exactly as it did under Compose.
 * @param outer variables that win over those of the file in `$NAME`
 * @param earlier variables of earlier files, which do not
 * @param isRaw takes values as written, for `format: raw`
 */
export function parseDotenv(
  text: string,
  file: string,
  outer: Scope,
  earlier: ReadonlyMap<string, string> = new Map(),
  isRaw = false,
): ReadonlyMap<string, string> {
  const flaw = nulFlaw(text);
  if (flaw !== null) throw new UsageError(`Cannot read ${file}: ${flaw}`);
  const vars = new Map<string, string>();
  const variables = new Map([...earlier, ...outer.variables]);
  const scope = { ...outer, variables };
  outer.budget?.spend(file, variables.size, text.length);
  let line = 1;
  /** Skips `read` and the blanks and comments after it. */
  const after = (all: string, read: string): string => {
    const skipped = read + (BLANK.exec(all.slice(read.length))?.[0] ?? '');
    line += skipped.split('\n').length - 1;
    return all.slice(skipped.length);
  };
  for (let rest = after(text.replaceAll(/\r+\n?/g, '\n'), ''); rest !== '';) {
    const at = `line ${line} of ${file}`;
    outer.budget?.spend(at, 1);
    const [entry, key = '', written] = (isRaw ? RAW_ENTRY : ENTRY).exec(rest) ?? [];
    if (entry === undefined)
      throw new UsageError(withPasteFlaw(`Cannot read ${at}: expected KEY=value`, text));
    rest = after(rest, entry);
    const given = isRaw || written === undefined ? written : valueOf(written, scope, at);
    const value = given ?? readVariable(variables, key);
    if (value === undefined) continue;
    if (given === undefined) outer.budget?.spend(at, 0, value.length);
    if (isGarbled(value))
      throw new UsageError(`Cannot read ${at}: it is not UTF-8`, 'Save the file in UTF-8');
    vars.set(key, value);
    if (!outer.variables.has(key)) variables.set(key, value);
  }
  notePasted(outer, file, text);
  return vars;
}

function valueOf(written: string, scope: Scope, at: string): string {
  if (!/^["']/.test(written)) return interpolate(written.replace(/ #.*/, '').trimEnd(), scope, at);
  const [, quote, inner] = /^(["'])(.*)\1$/s.exec(written) ?? [];
  if (inner === undefined) throw new UsageError(`Cannot read ${at}: the quote is not closed`);
  if (quote === "'") return inner.replaceAll(String.raw`\'`, "'");
  const unescaped = inner.replaceAll(/\\([abfnrtv$"\\]|0[0-3][0-7]{2})/g, (_, code: string) =>
    code.length > 1 ? String.fromCodePoint(Number.parseInt(code, 8)) : (ESCAPES[code] ?? code),
  );
  return interpolate(unescaped, scope, at);
}
