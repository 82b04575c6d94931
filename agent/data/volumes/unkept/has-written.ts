import { pipeline, type Readable } from 'node:stream';
import { extract } from 'tar-stream';
import { unlessLate } from '../../../lib/waiting/unless-late.ts';

const READ_MS = 5_000;

/**
 * Whether a dyno has written a file in the archive of a folder. A folder too large to read in time counts as written.
 * @param since the dyno's start in wall ms
 */
export async function hasWritten(archive: Readable | null, since: number): Promise<boolean> {
  if (archive === null) return false;
  const read = async (): Promise<boolean> => {
    for await (const entry of pipeline(archive, extract(), () => {})) {
      const { type, name, mtime } = entry.resume().header;
      // An archive has whole seconds. A name without a slash is the path itself, which is then not a folder.
      if (type === 'file' && name.includes('/') && mtime.getTime() > since - 1_000) return true;
    }
    return false;
  };
  try {
    return (await unlessLate(read(), READ_MS).catch(() => false)) !== false;
  } finally {
    archive.destroy();
  }
}
