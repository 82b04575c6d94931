import { isGarbled } from '../../lib/text/decode-text.ts';
import { PlatformError } from '../../errors.ts';
import { withPasteFlaw } from '../../lib/text/pasted-text.ts';

/** Process types and the shell command of each, in the order of the file. */
export type Commands = Readonly<Record<string, string>>;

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
  for (const [index, raw] of withColons(text.replace(/^\uFEFF/, ''))
    .split(/\r\n|\n|\r/)
    .entries()) {
    const line = raw.replaceAll('\u00A0', ' ').trim();
    if (line === '' || line.startsWith('#')) continue;
    const [, type, command] = DECLARATION.exec(line) ?? [];
    if (type === undefined || command === undefined) {
      onSkip(
        withPasteFlaw(
          `Cannot read line ${index + 1} of the Procfile: found "${line.slice(0, 200)}"`,
          text.replaceAll('\u00A0', ' '),
        ),
      );
      continue;
    }
    if (line.includes('\0')) {
      throw new PlatformError(
        'build_failed',
        `Cannot read line ${index + 1} of the Procfile: it has a NUL byte`,
        {
          hint: 'Save the file as plain text, in UTF-8',
        },
      );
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
