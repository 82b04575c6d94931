import { isGarbled, nulFlaw } from '../../lib/text/is-garbled.ts';
import { PlatformError } from '../../errors.ts';
import { withPasteFlaw } from '../../lib/text/pasted-text.ts';

/** Process types and the shell command of each, in the order of the file. */
export type Commands = Readonly<Record<string, string>>;

/** More than that is a log or other text, whose first words would each become a type. */
const TYPES_MAX = 1_000;
const DECLARATION = /^([A-Za-z0-9_-]{1,128}):\s*(.+)$/;

/** Rewrites `web npm start`, which Heroku accepts, and `web : npm start` to the usual form. */
export function withColons(text: string): string {
  return text.replaceAll(/^([ \t]*[A-Za-z][\w-]*)[ \t]+(?::[ \t]*)?(?=[^\s:])/gm, '$1: ');
}

/**
 * Parses a Procfile: one `type: command` per line. Blank lines and `#` comments are skipped, and the last line for a
 * type wins. Non-breaking spaces, common in text copied from web pages, become spaces because shells do not split on
 * them.
 * @param onSkip called for each line of another form, which Heroku skips too
 * @throws PlatformError `build_failed` if a command is not text
 * @see https://devcenter.heroku.com/articles/procfile#procfile-format
 */
export function parseProcfile(text: string, onSkip: (reason: string) => void = () => {}): Commands {
  const commands = new Map<string, string>();
  let hasSkipped = false;
  for (const [index, raw] of withColons(text)
    .split(/\r\n|\n|\r/)
    .entries()) {
    const line = raw.replaceAll('\u00A0', ' ').trim();
    if (line === '' || line.startsWith('#')) continue;
    const flaw = nulFlaw(line);
    if (flaw !== null)
      throw new PlatformError('build_failed', `Cannot read line ${index + 1} of the Procfile: ${flaw}`);
    const [, type, command] = DECLARATION.exec(line) ?? [];
    if (type === undefined || command === undefined) {
      const reason = `Cannot read line ${index + 1} of the Procfile: found "${line.slice(0, 200)}"`;
      // Looking for the cause reads the whole file.
      onSkip(hasSkipped ? reason : withPasteFlaw(reason, text.replaceAll('\u00A0', ' ')));
      hasSkipped = true;
      continue;
    }
    if (isGarbled(line)) {
      throw new PlatformError(
        'build_failed',
        `Cannot read line ${index + 1} of the Procfile: found "${line.slice(0, 200)}", which is not UTF-8`,
        { hint: 'Save the file in UTF-8' },
      );
    }
    commands.set(type, command.trim());
  }
  return Object.fromEntries(commands);
}

/**
 * Returns a warning if the Procfile has too many process types.
 * @throws PlatformError `build_failed` instead, in a strict build
 */
export function checkTypeCount(commands: Commands, isStrict: boolean): readonly string[] {
  if (Object.keys(commands).length <= TYPES_MAX) return [];
  const message = `The Procfile has more than ${TYPES_MAX} process types`;
  const hint =
    'Delete the lines that do not belong there. Each line declares one process type, as in `web: npm start`';
  if (isStrict) throw new PlatformError('build_failed', message, { hint });
  return [`${message}. ${hint}`];
}
