import { constants, lstat, open, readdir, writeFile, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import {
  cleanContent,
  CONVERTED_FILES,
  EXACT_FILES,
  KNOWN_FILES,
} from '../../../src/deploys/builds/known-files.ts';
import { misnamedFiles } from '../../../src/lib/names/misnamed-files.ts';
import { oddSpaceInValue, pasteFlaw } from '../../../src/lib/text/pasted-text.ts';
import { readAppFile, TEXT_BYTES_MAX } from './app-tree.ts';
import { decodeText } from '../../../src/lib/text/decode-text.ts';
import { nulFlaw } from '../../../src/lib/text/is-garbled.ts';

/** `readAppFile` cuts these short. */
const READ_BY_AGENT = ['Procfile', 'app.json', '.slugignore', '.dockerignore'];
/** Their parsers would misread pasted text, or fail without naming the cause. */
const STRICT = [
  'heroku.yml',
  'package.json',
  'composer.json',
  'static.json',
  'requirements.txt',
  'Pipfile',
  'Gemfile',
  'go.mod',
];

/**
 * Normalizes the names and encoding of the app's build and run settings files. Windows tools save them as
 * `procfile.txt`, in UTF-16, or with a byte order mark. Other files are not changed.
 */
export async function cleanFiles(appDir: string, print: (line: string) => void): Promise<void> {
  await cleanKnown(appDir, print);
  await warnOfMisnamed(appDir, EXACT_FILES, print);
  for (const name of STRICT) {
    const text = (await readAppFile(appDir, name)) ?? '';
    const flaw = pasteFlaw(text) ?? (name === 'heroku.yml' ? oddSpaceInValue(text) : null);
    if (flaw !== null) print(` !     ${name}: ${flaw}.`);
  }
  for (const name of READ_BY_AGENT) {
    const found = await lstat(join(appDir, name)).catch(() => null);
    if (found !== null && found.size > TEXT_BYTES_MAX)
      print(` !     ${name} is larger than the limit of 1 MiB. Kith ignores the rest of it.`);
  }
}

export async function warnOfMisnamed(
  dir: string,
  names: readonly string[],
  print: (line: string) => void,
): Promise<void> {
  for (const { found, meant } of misnamedFiles(await readdir(dir), names)) print(unread(found, meant));
}

async function cleanKnown(appDir: string, print: (line: string) => void): Promise<void> {
  const names = KNOWN_FILES.filter((name) => !EXACT_FILES.includes(name));
  for (const { found, meant } of misnamedFiles(await readdir(appDir), names)) {
    const isCopied = await withFile(join(appDir, found), async (_, bytes) => {
      await writeFile(join(appDir, meant), bytes, { flag: 'wx' });
    });
    print(isCopied ? `       Reading "${found}" as ${meant}` : unread(found, meant));
  }
  for (const name of CONVERTED_FILES) {
    await withFile(join(appDir, name), async (file, bytes) => {
      const flaw = nulFlaw(decodeText(bytes));
      if (flaw !== null) print(` !     Cannot read ${name}: ${flaw}.`);
      const clean = cleanContent(name, bytes);
      if (clean === null) return;
      await file.truncate();
      await file.write(clean, 0, clean.byteLength, 0);
    });
  }
}

function unread(found: string, meant: string): string {
  return ` !     "${found}" does not count as ${meant}. If it should, rename it.`;
}

/** Calls `use` if `path` is a small regular file, and returns whether it did. A symlink could point outside the app. */
async function withFile(
  path: string,
  use: (file: FileHandle, bytes: Uint8Array) => Promise<void>,
): Promise<boolean> {
  const flags = constants.O_RDWR | constants.O_NOFOLLOW | constants.O_NONBLOCK;
  await using file = await open(path, flags).catch(() => null);
  if (file === null) return false;
  const stat = await file.stat();
  if (!stat.isFile() || stat.size > TEXT_BYTES_MAX) return false;
  await use(file, await file.readFile());
  return true;
}
