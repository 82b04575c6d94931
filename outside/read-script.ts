import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/**
 * Reads a script that lies beside its module. Call this while the module loads, never later: by then the disk may hang,
 * or an upgrade may have replaced the folder. The result is text for `sh -c` and the like, so it also runs in containers
 * and sandboxes that cannot see Kith's files.
 *
 * - A line such as `. ./other.sh` is replaced by that file. ShellCheck follows it too.
 * - `@NAME@` is replaced by `constants.NAME`, without quoting. Pass a user's input as an argument instead.
 * - Lines that start with `# ` are left out, or `ps` would show them and an app's `pkill -f` could match their words.
 *   A script that starts with `#!` keeps them, because it will be installed as a file.
 */
export function readScript(
  folder: string,
  name: string,
  constants: Readonly<Record<string, string | number>> = {},
): string {
  const path = join(folder, name);
  const text = readFileSync(path, 'utf8');
  return (text.startsWith('#!') ? text : text.replaceAll(/^ *#( .*)?\n/gm, ''))
    .replaceAll(/@([A-Z_]+)@/g, (_, key: string) => {
      if (constants[key] === undefined) throw new Error(`The script "${path}" needs the constant ${key}`);
      return String(constants[key]);
    })
    .replaceAll(/^\. (\.\.?\/\S+)\n/gm, (_, other: string) => readScript(dirname(path), other, constants));
}
