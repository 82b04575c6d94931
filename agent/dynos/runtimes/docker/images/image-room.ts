import { createReadStream } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { createZstdDecompress } from 'node:zlib';
import { PlatformError } from '../../../../../src/errors.ts';
import { TarMeter } from '../../../../../src/lib/images/tar-meter.ts';
import type { Engine } from '../../../../lib/docker/engine.ts';
import { imageFolderOf, storeFactsOf } from '../../../../lib/docker/image-folder.ts';
import { freeBytesOf, UNPACK_RESERVE_MIB } from '../../../../lib/files/keep-room.ts';

const MIB = 1024 ** 2;
/** Each chunk costs a trip to the thread pool, and the default is 16 KiB. */
const CHUNK_BYTES = 512 * 1024;

export type LayerSize = Pick<TarMeter, 'tarBytes' | 'diskBytes'>;

/** Reads a stored layer to its end. */
export async function measureLayer(path: string, signal: AbortSignal): Promise<LayerSize> {
  const meter = new TarMeter();
  const file = createReadStream(path, { highWaterMark: CHUNK_BYTES, signal });
  await pipeline(
    file,
    createZstdDecompress({ chunkSize: CHUNK_BYTES }),
    async (tar: AsyncIterable<Buffer>) => {
      for await (const chunk of tar) meter.add(chunk);
    },
  );
  return meter;
}

/**
 * Throws `disk_full` if loading an image would fill the Engine's disk. The Engine stores each layer's tar before it
 * unpacks them, and cannot be stopped in between.
 * @param sizes of the layers to send
 */
export async function mustFitEngine(engine: Engine, sizes: readonly LayerSize[]): Promise<void> {
  const dir = await imageFolderOf(await storeFactsOf(engine));
  // The folder may be hidden from this user, or belong to a virtual machine.
  const freeBytes = await freeBytesOf(dir).catch(() => Infinity);
  const needBytes = sizes.reduce(
    (sum, { tarBytes, diskBytes }) => sum + tarBytes + diskBytes,
    UNPACK_RESERVE_MIB * MIB,
  );
  if (needBytes <= freeBytes) return;
  throw new PlatformError(
    'disk_full',
    `Cannot unpack the image: it needs ${Math.ceil(needBytes / MIB)} MiB in "${dir}", which has ${Math.floor(freeBytes / MIB)} MiB free`,
    { hint: 'Free some space on this host, or deploy a smaller image' },
  );
}
