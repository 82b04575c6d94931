import { isUtf8, shownOf } from '../../../../src/api/files/raw-path.ts';

/** restic lists each byte that is not UTF-8 as U+FFFD, and silently skips a pattern that matches nothing. */
export function includeFlag(path: string): string {
  return `--include=${literalPattern(path).replaceAll('\uFFFD', '?')}`;
}

export function literalPattern(path: string): string {
  return path.replaceAll(/[\\*?[]/g, '\\$&');
}

/** Node passes only UTF-8 to a program, so run-restic.sh decodes other bytes. */
export function rawArgument(raw: string): string {
  if (isUtf8(raw)) return shownOf(raw);
  return `%b${raw.replaceAll(/[\\\x80-\xff]/g, (char) => `\\0${char.charCodeAt(0).toString(8)}`)}`;
}
