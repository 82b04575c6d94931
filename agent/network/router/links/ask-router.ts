import type { Socket } from 'node:net';
import { ResponseHeadParser } from '../../../../src/network/routing/http1/head-parser.ts';
import type { ResponseHead } from '../../../../src/network/routing/http1/response-head.ts';
import { wireOf } from '../io/wire.ts';

/** `rest` holds any bytes received after the head. */
type Answer = { readonly head: ResponseHead; readonly rest: Buffer };

/**
 * Sends a request that the far router handles itself, and reads the response head.
 * @param done called once; the link is paused on success and destroyed on failure
 * @returns a function that cancels without calling `done`
 */
export function askRouter(
  link: Socket,
  request: string,
  done: (answer: Answer | 'malformed' | 'peer-lost') => void,
): () => void {
  const parser = new ResponseHeadParser('GET');
  let received: Buffer = Buffer.alloc(0);
  let isSettled = false;
  const detach = (): void => {
    link.off('data', onData).off('end', onLost).off('close', onLost);
  };
  const settle = (answer: Answer | 'malformed' | 'peer-lost'): void => {
    isSettled = true;
    detach();
    if (typeof answer === 'string') link.destroy();
    else link.pause();
    done(answer);
  };
  const onData = (data: Buffer): void => {
    received = received.length === 0 ? data : Buffer.concat([received, data]);
    const parsed = parser.parse(received);
    if (parsed === null) return;
    if (parsed.tag === 'rejected') return settle('malformed');
    settle({ head: parsed.head, rest: received.subarray(parsed.end) });
  };
  const onLost = (): void => settle('peer-lost');
  wireOf(link).release();
  link.on('data', onData).on('end', onLost).on('close', onLost);
  link.write(request, 'latin1');
  link.resume();
  return () => {
    if (isSettled) return;
    detach();
    link.destroy();
  };
}
