import { createReadStream } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { moveDurably, replaceFile } from '../../../../outside/replace.ts';
import { trashedDumpName } from '../../../../src/data/databases/images/trashed-dump.ts';
import { explain, PlatformError } from '../../../../src/errors.ts';
import { idOfFolder } from '../../../lib/files/disk-copies.ts';
import { RoomKeeper } from '../../../lib/files/keep-room.ts';
import { compressed } from '../../lib/volume-tar.ts';
import type { ImageDyno } from './image-dyno.ts';
import type { ImageParts } from './image-service.ts';

/** A dump among the replaced files of the server's volume. */
export type ReplacedData = {
  /** As `kith backups` lists it. */
  readonly id: string;
  readonly read: () => AsyncIterable<Uint8Array>;
  readonly discard: () => Promise<void>;
};

/** Call it on the host of the server's volume. The dump is durable when this returns. */
export async function trashDatabase(
  parts: ImageParts,
  dyno: ImageDyno,
  database: string,
): Promise<ReplacedData> {
  try {
    const { volume } = dyno.server;
    if (volume === null) throw new Error('the server has no volume');
    await using scratch = await parts.volumes.restores.scratch();
    const [draft, name, room] = [
      join(scratch.path, 'files'),
      trashedDumpName(database),
      new RoomKeeper(scratch.path),
    ];
    async function* fitting(): AsyncGenerator<Uint8Array> {
      for await (const chunk of compressed(dyno.dump(database))) {
        await room.take(chunk.length);
        yield chunk;
      }
    }
    await mkdir(draft, { mode: 0o700 });
    await replaceFile(join(draft, name), fitting());
    const folder = parts.volumeAccess.replacedPath(volume.id);
    await moveDurably(draft, folder);
    return {
      id: idOfFolder(`.trash/${basename(folder)}`),
      read: () => createReadStream(join(folder, name)),
      discard: () => rm(folder, { recursive: true, force: true }),
    };
  } catch (cause) {
    dyno.signal.throwIfAborted();
    throw new PlatformError(
      'precondition_failed',
      `Cannot save the present data of "${database}" in the trash: ${explain(cause)}`,
      { hint: 'Nothing was changed. To restore without a way back, add --no-trash', cause },
    );
  }
}
