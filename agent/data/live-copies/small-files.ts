import { dirname } from 'node:path';
import { replaceFile, syncFolder } from '../../../outside/replace.ts';
import { makeFolder } from '../../lib/files/disk.ts';

/** Atomic and durable. */
export async function writeSmall(path: string, text: string): Promise<void> {
  const dir = dirname(path);
  await makeFolder(dir);
  await replaceFile(path, text);
  await syncFolder(dirname(dir));
}
