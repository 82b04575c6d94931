/* A pack is a batch of encoded ops as a CBOR array, compressed with zstd. In a stream, its length precedes it. */
import { decode, encode } from '@ipld/dag-cbor';
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { z } from 'zod';
import { bytes } from '../../../src/ledger/body-fields.ts';

export const BATCH_BYTES = 256 * 1024;
const PACK_BYTES_MAX = 1024 * 1024;
const LENGTH_BYTES = 4;
const packShape = z.array(bytes);

export type OpBatch = readonly Uint8Array[];

export async function* inBatches(
  ops: AsyncIterable<Uint8Array> | OpBatch,
  bytesMax: number = BATCH_BYTES,
): AsyncGenerator<OpBatch> {
  let batch: Uint8Array[] = [];
  let size = 0;
  for await (const op of ops) {
    if (batch.length > 0 && size + op.length > bytesMax) {
      yield batch;
      batch = [];
      size = 0;
    }
    batch.push(op);
    size += op.length;
  }
  if (batch.length > 0) yield batch;
}

export async function* writePacks(batches: AsyncIterable<OpBatch>): AsyncGenerator<Buffer> {
  for await (const batch of batches) {
    const pack = Buffer.concat([Buffer.alloc(LENGTH_BYTES), zstdCompressSync(encode(batch))]);
    pack.writeUInt32BE(pack.length - LENGTH_BYTES);
    yield pack;
  }
}

/** Throws if the stream is damaged or ends inside a pack. */
export async function* readPacks(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<OpBatch> {
  let rest = Buffer.alloc(0);
  for await (const chunk of chunks) {
    rest = Buffer.concat([rest, chunk]);
    while (rest.length >= LENGTH_BYTES) {
      const end = LENGTH_BYTES + rest.readUInt32BE();
      if (end > PACK_BYTES_MAX) throw new Error(`A pack of ops exceeds ${PACK_BYTES_MAX} bytes`);
      if (rest.length < end) break;
      const unpacked = zstdDecompressSync(rest.subarray(LENGTH_BYTES, end), {
        maxOutputLength: PACK_BYTES_MAX,
      });
      rest = rest.subarray(end);
      yield packShape.parse(decode(unpacked));
    }
  }
  if (rest.length > 0) throw new Error('The stream ended inside a pack of ops');
}
