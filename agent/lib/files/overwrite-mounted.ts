import { constants } from 'node:fs';
import { open } from 'node:fs/promises';

/** Overwrites a text file that a dyno has mounted. The mount would not follow a rename, and a reader must never find the file empty. */
export async function overwriteMounted(path: string, text: string): Promise<void> {
  await using file = await open(path, constants.O_WRONLY | constants.O_CREAT);
  await file.chmod(0o644);
  await file.writeFile(text.padEnd((await file.stat()).size, '\n'));
  await file.truncate(Buffer.byteLength(text));
}
