import type { Command } from '../command.ts';
import { parseArgs } from '../parse-args.ts';
import { DYNO } from './named-parts.ts';
import type { Rest, Wish } from './read-line.ts';
import { shellQuote } from '../../../../src/lib/text/shell-quote.ts';

export const SHELL = /^(?:\/bin\/)?(?:ba|z|a)?sh$/;
const SECRET_FLAG = /^--(?:[a-z]+-)*(?:token|password|pass|secret)$/;

/** The line in Kith's own form, or null if the words do not fit the command. */
export function ownLine(wish: Wish, command: Command, rest: Rest): readonly string[] | null {
  const { command: name = '', task, isForeign } = wish;
  const { app, appWord } = rest;
  // As in `logs worker.1` and `exec worker.1 bash`.
  const [dyno = '', ...others] = rest.plain;
  const namesDyno = DYNO.test(dyno) && /^(?:logs|ps:exec)$/.test(name);
  const [plain, flags] = namesDyno ? [others, [...rest.flags, '--dyno', dyno]] : [rest.plain, rest.flags];
  const endsFlags = command.endsFlags === true;
  // Docker names a container or an image first. If Kith does not know it, it cannot tell where the command starts.
  const isDockers = isForeign || task?.takesImage === true;
  if (endsFlags && isDockers && app === undefined && !namesDyno && !SHELL.test(plain[0] ?? 'sh')) return null;
  if (appWord?.includes('=') === true) return null;
  const dashes = plain.some((word) => word.startsWith('-')) ? ['--'] : [];
  const words = endsFlags || dashes.length > 0 ? [...flags, ...dashes, ...plain] : [...plain, ...flags];
  const line = app === undefined ? [name, ...words] : withApp([name, ...words], app);
  try {
    parseArgs(name, command, line.slice(1));
    return line;
  } catch {
    return null;
  }
}

/** The flag comes first where later ones would go to the dyno's command. */
export function withApp(line: readonly string[], app: string): readonly string[] {
  const isFirst = /^(?:run(?::detached)?|ps:exec|redis:cli)$/.test(line[0] ?? '') || line.includes('--');
  return line.toSpliced(isFirst ? 1 : line.length, 0, '-a', app);
}

/** Hides the values that may be secret, because errors end up in logs. */
export function showLine(line: readonly string[]): string {
  const isScale = /^ps:(?:scale|type)$/.test(line[0] ?? '');
  const shown = line.map((word, at) => {
    if (SECRET_FLAG.test(line[at - 1] ?? '') || /:\/\/[^/]*@/.test(word)) return 'VALUE';
    const [name = ''] = word.split('=', 1);
    const mayBeSecret = SECRET_FLAG.test(name) || (!isScale && /^[^-\s]\S*$/.test(name));
    return mayBeSecret && name !== word ? `${name}=VALUE` : word;
  });
  return `kith ${shown.map(shellQuote).join(' ')}`;
}
