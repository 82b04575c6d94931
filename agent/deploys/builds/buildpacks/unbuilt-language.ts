import { lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { otherLanguage, type OtherLanguage } from '../../../../src/deploys/builds/other-languages.ts';
import type { Commands } from '../../../../src/deploys/builds/procfile.ts';
import { readAppFile } from '../app-tree.ts';

/**
 * Detects an app that needs building in a language with no bundled buildpack. Returns null if the app is prebuilt: it
 * has a build output folder, or its Procfile runs a binary file such as a .jar or .dll.
 */
export async function unbuiltLanguage(
  appDir: string,
  procfile: Commands | null,
): Promise<OtherLanguage | null> {
  const language = otherLanguage(await readdir(appDir));
  if (language === null) return null;
  for (const path of language.outputs) {
    if ((await lstat(join(appDir, path)).catch(() => null)) !== null) return null;
  }
  const words = new Set(Object.values(procfile ?? {}).flatMap((command) => command.match(/[\w./-]+/g) ?? []));
  for (const word of words) {
    if (word.split('/').includes('..')) continue;
    // A NUL byte indicates a binary file.
    if ((await readAppFile(appDir, word))?.includes('\0') === true) return null;
  }
  return language;
}
