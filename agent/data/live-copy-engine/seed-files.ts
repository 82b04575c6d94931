import { join } from 'node:path';
import { moveDurably, syncFileSystem } from '../../../outside/replace.ts';
import { run, UNTIL_STUCK } from '../../../outside/run.ts';
import { folderBytes } from '../lib/folder-size.ts';
import { reserveOf, RoomKeeper } from '../../lib/files/keep-room.ts';
import { namesOf } from '../../lib/files/disk.ts';
import type { Mirror, MirrorParts } from './mirror.ts';

/**
 * Starts a new mirror with a copy of the volume's newest kept folder, so that its first round sends only differences.
 * Any files will do: the mirror has no instant until a round has compared them all. The kept folder is only read.
 * @returns whether it made the copy. That needs a kept folder and enough room
 */
export async function seedFiles(
  { volume, dir }: Pick<Mirror, 'volume' | 'dir'>,
  keptDir: string,
  { bin, closing, log }: Pick<MirrorParts, 'bin' | 'closing' | 'log'>,
): Promise<boolean> {
  const name = (await namesOf(keptDir)).toSorted().findLast((each) => each.includes(`-${volume}.`));
  if (name === undefined) return false;
  const [kept, draft] = [join(keptDir, name), join(dir, 'seed')];
  try {
    const { mib, roomBytes } = await reserveOf(dir);
    // Reflinks need no room, but not every file system has them.
    const reflink = (await folderBytes(kept, closing)) <= roomBytes ? 'auto' : 'always';
    await new RoomKeeper(dir, mib).watch((full) =>
      run('cp', ['-a', `--reflink=${reflink}`, `${kept}/.`, draft], {
        ...UNTIL_STUCK,
        signal: AbortSignal.any([closing, full]),
      }),
    );
    await syncFileSystem(draft);
  } catch (err) {
    await bin.add(draft);
    closing.throwIfAborted();
    log.info({ volume, err }, 'cannot start a mirror from kept data, so all files will be sent');
    return false;
  }
  await moveDurably(draft, join(dir, 'files'));
  return true;
}
