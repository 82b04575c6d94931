import { Duplex } from 'node:stream';
import { Connection } from '../../../outside/channels/connection.ts';
import {
  CONNECTED,
  firstByte,
  PAYLOAD_BYTES,
  REFUSED,
  splice,
} from '../../../outside/channels/forwarding.ts';
import { PlatformError } from '../../../src/errors.ts';
import { noteSpentBuffers } from '../../lib/processes/spent-buffers.ts';
import type { Api } from '../api.ts';

export type ForwardTarget = {
  /** One for each port of the request. The signal aborts when the client gives up. */
  readonly dials: readonly ((signal: AbortSignal) => Promise<Duplex>)[];
  /** Ends the session, with its connections. */
  readonly isGone: () => boolean;
};

/** Of all sessions together. Each takes a file descriptor, and up to a megabyte if its reader stalls. */
const CONNECTIONS_MAX = 1_000;
const JOINED_BYTES = 256 * 1024;
/** Of each byte, as it is read, framed, joined and encrypted. */
const COPIES = 4;

let connections = 0;

/** Returns the stream of an attach session that speaks the protocol of outside/channels/forwarding.ts. */
export function serveForward(api: Api, { dials, isGone }: ForwardTarget): Duplex {
  const [outer, inner] = joiningPair();
  const connection = new Connection(inner, {
    isDialler: false,
    payloadBytes: PAYLOAD_BYTES,
    onChannel: (channel) => api.tasks.run('forward a connection', () => serveChannel(api, channel, dials)),
  });
  const close = (): void => connection.close();
  outer.once('close', close);
  inner.once('close', () => outer.destroy());
  api.localPeer.when(isGone, { withinMs: Infinity, signal: connection.closed }).then(close, close);
  return outer;
}

/** Like `duplexPair`, but the frames of one turn leave `outer` as one chunk, and so take one write to the client. */
function joiningPair(): readonly [outer: Duplex, inner: Duplex] {
  let waiting: (() => void) | null = null;
  const outer: Duplex = new Duplex({
    read() {
      const done = waiting;
      waiting = null;
      done?.();
    },
    // The connection never pauses. Its channels' credit bounds what arrives.
    write(chunk: Buffer, _encoding, done) {
      inner.push(chunk);
      done();
    },
  });
  const inner: Duplex = new Duplex({
    writableHighWaterMark: JOINED_BYTES,
    read() {},
    writev(chunks: readonly { readonly chunk: Buffer }[], done) {
      if (outer.push(Buffer.concat(chunks.map(({ chunk }) => chunk)))) done();
      else waiting = done;
    },
  });
  return [outer, inner];
}

async function serveChannel({ log }: Api, channel: Duplex, dials: ForwardTarget['dials']): Promise<void> {
  const left = new AbortController();
  connections += 1;
  channel.once('close', () => {
    connections -= 1;
    left.abort();
  });
  const dial = dials[(await firstByte(channel)) ?? -1];
  if (dial === undefined) return void channel.destroy();
  try {
    if (connections > CONNECTIONS_MAX)
      throw new PlatformError('rate_limit', `The host already forwards ${CONNECTIONS_MAX} connections`);
    const socket = await dial(left.signal);
    if (channel.destroyed) return void socket.destroy();
    channel.write(Uint8Array.of(CONNECTED));
    splice(channel, socket);
    for (const each of [channel, socket])
      each.on('data', (chunk: Buffer) => noteSpentBuffers(COPIES * chunk.length));
  } catch (err) {
    if (channel.destroyed) return;
    const isKnown = err instanceof PlatformError;
    if (!isKnown) log.error({ err }, 'failed to forward a connection');
    const error = isKnown
      ? err
      : new PlatformError('internal', 'The host failed to connect', { hint: 'See its log' });
    channel.write(Uint8Array.of(REFUSED));
    channel.resume().end(JSON.stringify(error.toRecord()));
  }
}
