import type { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { FRAME, FrameDecoder } from '../../../src/api/dynos/attach-frames.ts';

/** Decodes a stream of attach frames into stdout and stderr. */
export async function framesIn(
  stdio: Readable,
): Promise<{ readonly stdout: Buffer; readonly stderr: Buffer }> {
  const frames = new FrameDecoder().push(await buffer(stdio));
  const of = (type: number): Buffer =>
    Buffer.concat(frames.filter((frame) => frame.type === type).map(({ payload }) => payload));
  return { stdout: of(FRAME.data), stderr: of(FRAME.stderr) };
}
