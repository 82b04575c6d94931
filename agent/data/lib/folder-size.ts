import { stat } from 'node:fs/promises';
import { UNTIL_STUCK } from '../../../outside/run.ts';
import { countBytes } from '../../lib/files/count-bytes.ts';

/** The space that a folder takes on its disk. This visits every name, so it can take an hour. */
export async function folderBytes(path: string, signal?: AbortSignal): Promise<number> {
  const bytes = await countBytes([path], { ...UNTIL_STUCK, ...(signal && { signal }) });
  // A folder that was moved meanwhile must not count as empty.
  await stat(path);
  return bytes;
}
