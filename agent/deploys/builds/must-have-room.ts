import { PlatformError } from '../../../src/errors.ts';
import { freeBytesOf } from '../../lib/files/keep-room.ts';

/** Space for the source, dependencies and slug. With less, a build is likely to fill the disk. */
const FREE_MIB_MIN = 1_024;

/** Throws `disk_full` if there is too little free space for a build. */
export async function mustHaveRoom(dir: string, host: string, freeMiBMin = FREE_MIB_MIN): Promise<void> {
  const freeMiB = Math.floor((await freeBytesOf(dir)) / 1024 ** 2);
  if (freeMiB >= freeMiBMin) return;
  const message = `Cannot build on "${host}": its disk has ${freeMiB} MiB free, and a build needs ${freeMiBMin} MiB`;
  throw new PlatformError('disk_full', message, {
    hint: `Free some space there (\`kith peers:collect ${host}\`), or push to another peer`,
  });
}
