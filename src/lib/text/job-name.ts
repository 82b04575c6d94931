import { plainLine } from './plain-text.ts';

const CHARS_MAX = 80;
const LEADING_VARIABLES = /^(?:\w+=[^\s"'`\\(]* )+/;
/** Each matches where a secret may begin. */
const SECRET_STARTS: readonly RegExp[] = [
  /(?<==)./,
  // A login, and the path of a URL, as in the ping of a monitor.
  /[^\s/]+:(?!\/\/)\S*@|(?<=:\/\/)\S*@/,
  /(?<=:\/\/[^\s/?]*|\w\.[a-z]{2,})[/?]\S/,
  // Passwords, headers and bodies for curl and database clients.
  /(?<= -[abdkpuwHP]| -[a-zA-Z]+[uH]\b| --(?:user|header|data|json|cookie))./,
  /(?<=(?:pass(?:word|wd|phrase)?|secret|token|key|auth|authorization|bearer)["':]*) ./i,
  /(?=[a-z]*\d)[a-z\d]{12,}|[\da-f]{8}-[\da-f]{4}-/i,
];

/** A job's command in quotes. Messages leave the cluster, so it ends before anything that looks like a secret. */
export function jobName({ command }: { readonly command: string }): string {
  const line = plainLine(command, 10 * CHARS_MAX).replace(LEADING_VARIABLES, '');
  const starts = SECRET_STARTS.map((pattern) => line.search(pattern)).filter((at) => at >= 0);
  const shown = plainLine(line, Math.min(CHARS_MAX, ...starts));
  return `"${shown}${shown === line ? '' : '…'}"`;
}
