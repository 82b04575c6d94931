/* A site's uploads leave room on its uplink. The office acknowledges each unit, and answers once the site has ended its side. */
import { Duplex } from 'node:stream';
import { PlatformError } from '../../../../src/errors.ts';
import { UNIT_BYTES } from '../../../../src/lib/limits/pace.ts';
import { PacedWriter } from '../../../lib/peer-service/paced-writer.ts';
import { PIECE_MS } from './file-service.ts';

/** Resolves once all acknowledgements have been read, so that the answer comes next. */
export async function sendPaced(channel: Duplex, body: Buffer): Promise<void> {
  let awaited = Math.floor(body.length / UNIT_BYTES);
  const lane = new Duplex({
    read: () => undefined,
    write: (chunk: Buffer, _encoding, done) => {
      channel.write(chunk);
      done();
    },
  });
  const onReadable = (): void => {
    const units = channel.read() as Buffer | null;
    if (units === null) return;
    awaited -= units.length;
    lane.push(units);
    onReadable();
    if (awaited <= 0 && lane.writableEnded) lane.destroy();
  };
  channel
    .on('readable', onReadable)
    .on('error', () => undefined)
    .once('close', () => lane.destroy());
  const writer = new PacedWriter(lane);
  await writer.write(body);
  if (awaited > 0) await writer.end();
  channel.off('readable', onReadable);
  if (awaited === 0) return;
  channel.destroy();
  throw new PlatformError('unavailable', 'The link broke during an upload');
}

export async function receivePaced(channel: Duplex, bytesMax: number): Promise<readonly Buffer[]> {
  using _ = setTimeout(() => channel.destroy(), PIECE_MS).unref();
  const chunks: Buffer[] = [];
  let read = 0;
  for await (const chunk of channel.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    const units = Math.floor(((read % UNIT_BYTES) + chunk.length) / UNIT_BYTES);
    read += chunk.length;
    if (read > bytesMax) throw new PlatformError('too_large', 'The piece is larger than announced');
    chunks.push(chunk);
    if (units > 0) channel.write(Buffer.alloc(units));
  }
  return chunks;
}
