import { open, readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { replaceFile, syncFolder } from '../../outside/replace.ts';
import { makeFolder, unlessMissing } from '../lib/volume-files/disk.ts';

/** Empty if the file is missing. */
export async function readSmall(path: string): Promise<string> {
  return (await unlessMissing(readFile(path, 'utf8'))) ?? '';
}

/** Atomic and durable. */
export async function writeSmall(path: string, text: string): Promise<void> {
  const dir = dirname(path);
  await makeFolder(dir);
  await replaceFile(path, text);
  await syncFolder(dirname(dir));
}

/** For a text of the same length. One sector changes atomically, and needs no entry in the file system's journal. */
export async function overwriteSmall(path: string, text: string): Promise<void> {
  await using file = await open(path, 'r+');
  await file.writeFile(text);
  await file.datasync();
}
