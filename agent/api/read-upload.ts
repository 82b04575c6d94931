import type { IncomingMessage } from 'node:http';
import type { Readable } from 'node:stream';
import type { ApiRequest } from './api.ts';
import { bodyUntil } from './body-until.ts';
import { limitBytes } from './limit-bytes.ts';

/** An idle timeout, because the total duration of a transfer is unpredictable. */
const SILENCE_MS = 60_000;

/** Passes the body to `read`, and breaks the connection if the client falls silent before that is done. */
export async function withUpload<T>(
  { message }: ApiRequest,
  ended: AbortSignal,
  read: (body: Readable) => Promise<T>,
  silenceMs: number = SILENCE_MS,
): Promise<T> {
  using _ = limitSilence(message, silenceMs);
  return await read(bodyUntil(ended, message));
}

/** Yields a large body while the caller's token is valid. If the reader fails, the client still gets the response. */
export async function* readUpload(
  request: ApiRequest,
  what: string,
  bytesMax: number,
): AsyncGenerator<Uint8Array> {
  const { api, message } = request;
  using watch = api.openStreams.watch(request.entry());
  using _ = limitSilence(message, SILENCE_MS);
  watch.signal.throwIfAborted();
  yield* bodyUntil(watch.signal, message).compose(limitBytes(what, bytesMax));
}

function limitSilence({ socket }: IncomingMessage, ms: number): Disposable {
  socket.setTimeout(ms, () => socket.destroy());
  return { [Symbol.dispose]: () => socket.setTimeout(0) };
}
