import type { ApiRequest } from './api.ts';
import { bodyUntil } from './body-until.ts';
import { limitBytes } from './limit-bytes.ts';

/** An idle timeout, because the total duration of a transfer is unpredictable. */
const SILENCE_MS = 60_000;

/** Yields a large body while the caller's token is valid. If the reader fails, the client still gets the response. */
export async function* readUpload(
  request: ApiRequest,
  what: string,
  bytesMax: number,
): AsyncGenerator<Uint8Array> {
  const { api, message } = request;
  const { socket } = message;
  using watch = api.openStreams.watch(request.entry());
  socket.setTimeout(SILENCE_MS, () => socket.destroy());
  try {
    watch.signal.throwIfAborted();
    yield* bodyUntil(watch.signal, message).compose(limitBytes(what, bytesMax));
  } finally {
    socket.setTimeout(0);
  }
}
