import { readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { replaceFile, syncFolder } from '../../../outside/replace.ts';
import { makeFolder, unlessMissing } from '../../lib/files/disk.ts';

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
