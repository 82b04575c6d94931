import { duplexPair } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import { Wire } from '../../../agent/data/live-copy-engine/wire.ts';

test.for([
  { canInflate: true, bytes: 65_536, isSmaller: true },
  { canInflate: true, bytes: 65_537, isSmaller: false },
  { canInflate: undefined, bytes: 8_192, isSmaller: false },
])(
  'deflates only small data, for a holder that can read it: %o',
  async ({ canInflate, bytes, isSmaller }) => {
    const [near, far] = duplexPair();
    const [writer, holder] = [new Wire(near, 'birch'), new Wire(far, 'ash')];
    onTestFinished(() => [writer, holder].forEach((wire) => wire.close()));
    let sent = 0;
    far.on('data', (piece: Buffer) => (sent += piece.length));
    await holder.send({ tag: 'ok', canInflate });
    await writer.receive();
    const data = Buffer.alloc(bytes, 'row');
    await writer.send({ tag: 'data', part: 1 }, data);
    const { message, pieces } = await holder.receive();
    expect(message).toEqual({ tag: 'data', part: 1 });
    expect(Buffer.concat(pieces).equals(data)).toBe(true);
    expect(sent < bytes).toBe(isSmaller);
  },
);
