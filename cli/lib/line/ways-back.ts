/** What to run after a mistake. */
export const WAYS_BACK = [
  ['Deleted a file', 'kith backups --find NAME'],
  ['Destroyed an app', 'kith apps:restore'],
  ['Deployed a bad update', 'kith rollback -a APP'],
] as const;

const ABOUT_FILES = /^(?:files?(?::.*)?|(?:(?:backups|volumes):)?(?:find|search|files))$/;
const ABOUT_UNDOING = /^(?:restore|undelete|undo|recover|trash)$/;

/** The advice for a command that someone may guess after a mistake, or null. */
export function wayBackFor(guess: string): string | null {
  if (ABOUT_FILES.test(guess))
    return 'To find and restore a file, run `kith backups --find NAME`. To browse files, run `kith dashboard`';
  if (!ABOUT_UNDOING.test(guess)) return null;
  return WAYS_BACK.map(([mistake, command]) => `${mistake}? Run \`${command}\``).join('. ');
}
