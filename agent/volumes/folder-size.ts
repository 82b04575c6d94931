import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/** The space that a folder takes on its disk. */
export async function folderBytes(path: string, withinMs: number): Promise<number> {
  const { stdout } = await promisify(execFile)('du', ['-sk', path], { timeout: withinMs });
  return Number.parseInt(stdout, 10) * 1024;
}
