/*
 * The Engine finds an unpacked layer by its hash and the hashes of those below it, and reuses it unchecked. On the
 * containerd store, an image whose layers are all reused does not even keep them alive. A few random bytes make the
 * Engine unpack a layer, and all above it, for this image.
 * @see `LoadImage` in moby/moby daemon/containerd/image_exporter.go
 */
import { hash, randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pack } from 'tar-stream';
import type { ArchiveLayer } from './image-archive.ts';

const HEADER_BYTES = 512;

/** A layer that changes no file. */
export async function uniqueLayer(): Promise<ArchiveLayer> {
  const tar = await uniqueTar();
  return { digest: `sha256:${hash('sha256', tar)}`, size: tar.length, open: () => Readable.from([tar]) };
}

/** Puts an entry that changes no file before a tar. Each call of the result gives the same bytes. */
export async function madeUnique(open: () => Readable): Promise<() => Readable> {
  const entry = (await uniqueTar()).subarray(0, HEADER_BYTES);
  return () => {
    const whole = async function* (): AsyncGenerator<Buffer> {
      yield entry;
      yield* open();
    };
    return Readable.from(whole(), { objectMode: false });
  };
}

/** The Engine goes by the owner's number, and ignores its name. */
async function uniqueTar(): Promise<Buffer> {
  const tar = pack();
  tar.entry({ name: './', type: 'directory', mode: 0o755, uname: randomBytes(12).toString('hex') });
  tar.finalize();
  return await buffer(Readable.from(tar));
}
