import { duplexPair } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import { Wire } from '../../../agent/data/live-copy-engine/wire.ts';

test.for([
  { bytes: 65_536, isSmaller: true },
  { bytes: 65_537, isSmaller: false },
])('deflates only small data: %o', async ({ bytes, isSmaller }) => {
  const [near, far] = duplexPair();
  const [writer, holder] = [new Wire(near, 'birch'), new Wire(far, 'ash')];
  onTestFinished(() => [writer, holder].forEach((wire) => wire.close()));
  let sent = 0;
  far.on('data', (piece: Buffer) => (sent += piece.length));
  const data = Buffer.alloc(bytes, 'row');
  await writer.send({ tag: 'data', part: 1 }, data);
  const { message, pieces } = await holder.receive();
  expect(message).toEqual({ tag: 'data', part: 1 });
  expect(Buffer.concat(pieces).equals(data)).toBe(true);
  expect(sent < bytes).toBe(isSmaller);
});
