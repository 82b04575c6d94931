import type { Stream } from '@libp2p/interface';
import { yamux } from '@libp2p/yamux';
import { StreamWindow } from './stream-window.ts';

/** Private fields of a yamux stream. */
type Windowed = {
  /** A value of yamux's StreamState enum. */
  readonly state: number;
  recvWindow: number;
  readonly recvWindowCapacity: number;
  sendWindowUpdate(): void;
};

/** The private yamux method that creates both inbound and outbound streams. */
const NEW_STREAM = '_newStream';
const SYN_SENT = 1;
const ESTABLISHED = 3;

/**
 * Patches yamux to send a window update only after half the window is used, as other implementations do. libp2p's yamux
 * sends one for every data frame, so each small message costs an extra frame and an extra wake-up on both sides.
 * It also sizes the window, which yamux does only with its keep-alive pings.
 */
export function lazyYamux(init: Parameters<typeof yamux>[0]): ReturnType<typeof yamux> {
  return () => {
    const factory = yamux(init)();
    const createStreamMuxer = factory.createStreamMuxer.bind(factory);
    factory.createStreamMuxer = (connection) => {
      const muxer = createStreamMuxer(connection);
      const opener = muxer as unknown as Record<typeof NEW_STREAM, (...args: unknown[]) => Windowed>;
      const newStream = opener[NEW_STREAM].bind(opener);
      opener[NEW_STREAM] = (...args) => withLazyWindow(newStream(...args));
      return muxer;
    };
    return factory;
  };
}

/** What the receiver's latest window update allowed this side to send. */
export function grantedBytesOf(stream: Stream & { readonly maxMessageSize?: number }): number {
  return stream.maxMessageSize ?? 0;
}

function withLazyWindow(stream: Windowed): Windowed {
  const update = stream.sendWindowUpdate.bind(stream);
  const window = new StreamWindow();
  stream.sendWindowUpdate = () => {
    // In other states, the update carries the flags that open the stream.
    const isOpen = stream.state === SYN_SENT || stream.state === ESTABLISHED;
    if (!isOpen) update();
    else if (stream.recvWindowCapacity < stream.recvWindow / 2) {
      const wanted = window.next(stream.recvWindow - stream.recvWindowCapacity, performance.now());
      // What the sender has been granted cannot be taken back.
      stream.recvWindow = Math.max(wanted, stream.recvWindowCapacity);
      update();
    }
  };
  return stream;
}
