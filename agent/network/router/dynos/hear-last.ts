import { isStray } from '../../../../src/network/routing/reuse.ts';
import type { Wire } from '../io/wire.ts';

/** Long enough for the rest of a request handler. */
const LISTEN_MS = 5_000;

/** Closes a connection to a dyno, but first listens for a second response. The half-close frees the server's thread. */
export function hearLast(wire: Wire, onStrayBytes: () => void): void {
  const close = (): void => {
    clearTimeout(timer);
    wire.destroy();
  };
  const timer = setTimeout(close, LISTEN_MS).unref();
  const onData = (data: Buffer): void => {
    if (isStray(data)) onStrayBytes();
    close();
  };
  wire.attach({ onData, onEnd: close, onClose: close, onDrain: () => undefined }).end();
}
