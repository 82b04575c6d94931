import { createReadStream } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { createZstdDecompress } from 'node:zlib';
import { PlatformError } from '../../../src/errors.ts';
import { TarMeter } from '../../../src/images/tar-meter.ts';
import { unlessGone, within, type Engine } from '../../lib/docker/engine.ts';
import { freeBytesOf, UNPACK_RESERVE_MIB } from '../../lib/files/keep-room.ts';
import { factsOf } from './engine-facts.ts';
import { STALL_MS } from './send-archive.ts';

const MIB = 1024 ** 2;
/** Each chunk costs a trip to the thread pool, and the default is 16 KiB. */
const CHUNK_BYTES = 512 * 1024;

export type LayerSize = Pick<TarMeter, 'tarBytes' | 'diskBytes'>;

/** Reads a stored layer to its end. */
export async function measureLayer(path: string): Promise<LayerSize> {
  const meter = new TarMeter();
  const file = createReadStream(path, { highWaterMark: CHUNK_BYTES });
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
 * unpacks the layers that it lacks, and cannot be stopped in between.
 * @param diffs the digests of the layers, bottom first
 */
export async function mustFitEngine(
  engine: Engine,
  diffs: readonly string[],
  sizes: readonly LayerSize[],
): Promise<void> {
  const { DockerRootDir: dir = '', DriverStatus } = await factsOf(engine);
  // The folder may be hidden from this user, or belong to a virtual machine.
  const freeBytes = await freeBytesOf(dir).catch(() => Infinity);
  // The containerd image store skips the tars that it has.
  const skipsTars =
    DriverStatus?.some(([, value]) => value?.startsWith('io.containerd.snapshotter')) === true;
  const needOf = (held: number): number =>
    sizes.reduce(
      (sum, { tarBytes, diskBytes }, at) =>
        sum + (at >= held ? tarBytes + diskBytes : skipsTars ? 0 : tarBytes),
      UNPACK_RESERVE_MIB * MIB,
    );
  if (needOf(0) <= freeBytes) return;
  const needBytes = needOf(await heldLayers(engine, diffs));
  if (needBytes <= freeBytes) return;
  throw new PlatformError(
    'disk_full',
    `Cannot unpack the image: it needs ${Math.ceil(needBytes / MIB)} MiB in "${dir}", which has ${Math.floor(freeBytes / MIB)} MiB free`,
    { hint: 'Free some space on this host, or deploy a smaller image' },
  );
}

/** How many layers from the bottom the Engine has already unpacked. */
async function heldLayers(engine: Engine, diffs: readonly string[]): Promise<number> {
  let held = 0;
  const compare = async (id: string): Promise<void> => {
    const theirs = (await engine.getImage(id).inspect()).RootFS.Layers ?? [];
    const differing = diffs.findIndex((diff, at) => diff !== theirs[at]);
    held = Math.max(held, differing === -1 ? diffs.length : differing);
  };
  for (const { Id } of await within(STALL_MS, 'a request to list images', engine.listImages()))
    await within(STALL_MS, 'a request to inspect an image', unlessGone(compare(Id)));
  return held;
}
