/* What an image takes in each of Docker's stores. The Engine cannot be stopped once it has the archive. */
import type { RoomNeed } from '../../../src/lib/limits/no-room.ts';
import type { TarSize } from '../archives/measure-tar.ts';
import type { Engine } from './engine.ts';
import { imageFolderOf, storeFactsOf, usesContainerdStore } from './image-folder.ts';

/** The part of a need that depends on the Engine. */
export type EngineNeed = Pick<RoomNeed, 'dir' | 'isInDocker' | 'bytes'>;

/** Both stores keep each layer's tar before they unpack it, and the containerd store keeps it for good. */
export async function roomToLoad(engine: Engine, layers: readonly TarSize[]): Promise<EngineNeed> {
  const bytes = layers.reduce((sum, { tarBytes, diskBytes }) => sum + tarBytes + diskBytes, 0);
  return { dir: await imageFolderOf(await storeFactsOf(engine)), isInDocker: true, bytes };
}

/** The older store unpacks an import as it arrives. The containerd store also keeps it, packed with gzip. */
export async function roomToImport(
  engine: Engine,
  { packedBytes, tarBytes, diskBytes }: TarSize,
): Promise<EngineNeed> {
  const facts = await storeFactsOf(engine);
  // gzip's result is larger than zstd's, above all for long runs of zeros.
  const keptBytes = usesContainerdStore(facts) ? Math.min(tarBytes, 1.5 * packedBytes + tarBytes / 100) : 0;
  return { dir: await imageFolderOf(facts), isInDocker: true, bytes: diskBytes + keptBytes };
}
