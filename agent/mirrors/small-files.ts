import { readFile, rename, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { makeFolder, syncFolder, unlessMissing } from '../lib/volume-files/disk.ts';

/** Empty if the file is missing. */
export async function readSmall(path: string): Promise<string> {
  return (await unlessMissing(readFile(path, 'utf8'))) ?? '';
}

/** Atomic and durable. */
export async function writeSmall(path: string, text: string): Promise<void> {
  const dir = dirname(path);
  await makeFolder(dir);
  await writeFile(`${path}.new`, text, { flush: true });
  await rename(`${path}.new`, path);
  for (const each of [dir, dirname(dir)]) await syncFolder(each);
}
