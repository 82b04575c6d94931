import { chmod, readFile, stat, writeFile } from 'node:fs/promises';

/** Flips one bit in the middle of a file, in place. */
export async function rot(path: string): Promise<void> {
  const [bytes, { mode }] = [await readFile(path), await stat(path)];
  bytes[bytes.length >> 1]! ^= 1;
  await chmod(path, 0o600);
  await writeFile(path, bytes);
  await chmod(path, mode);
}
