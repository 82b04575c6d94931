import { quote, split } from 'shlex';
import { resolvePath } from './paths.ts';

/** In a slug of a whole repository, this script moves each process into the app's folder. */
export const FOLDER_PROFILE = '.profile.d/folder.sh';

/** The first line of that script. */
export function homeLine(folder: string): string {
  return `export HOME="$HOME"/${quote(folder)}\n`;
}

/** The folder of `homeLine`, or else the root. */
export function folderInProfile(profile: string): string {
  const quoted = /^export HOME="\$HOME"\/((?:[^\s'"\\$]|'[^']*'|"'+")+)\n/.exec(profile)?.[1] ?? '';
  return resolvePath('', split(quoted)[0] ?? '') ?? '';
}
