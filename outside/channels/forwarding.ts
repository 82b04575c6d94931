/*
 * The protocol of `ps:forward`, on the channels of connection.ts. The client opens a channel for each TCP connection, and
 * sends one byte: the index of a port in its request, or 0 for an add-on. The agent answers with the byte 0, and then
 * the connection's bytes follow. Or it answers with 1 and an error in JSON, and ends the channel.
 */
import { Socket } from 'node:net';
import { finished, type Duplex } from 'node:stream';

export const CONNECTED = 0;
export const REFUSED = 1;
/** Half of what Node reads at once, so that no small frame is left over. */
export const PAYLOAD_BYTES = 32 * 1024;

/** Leaves the rest unread. Resolves with null if the channel ends or breaks first. */
export function firstByte(channel: Duplex): Promise<number | null> {
  const { promise, resolve } = Promise.withResolvers<number | null>();
  const settle = (byte: number | null): void => {
    channel.off('readable', look);
    unwatch();
    resolve(byte);
  };
  const look = (): void => {
    const read = channel.read(1) as Buffer | null;
    if (read !== null) settle(read.readUInt8(0));
  };
  const unwatch = finished(channel, { writable: false }, () => settle(null));
  channel.on('readable', look);
  return promise;
}

/** Joins two connections. Each direction ends by itself, and a failure of one connection breaks the other. */
export function splice(one: Duplex, other: Duplex): void {
  pass(one, other);
  pass(other, one);
}

function pass(from: Duplex, to: Duplex): void {
  // Bulk data is joined until the event loop turns, because each write to a socket has a fixed cost.
  if (to instanceof Socket) {
    from.on('data', (chunk: Buffer) => {
      if (chunk.length < PAYLOAD_BYTES || to.writableCorked > 0) return;
      to.cork();
      setImmediate(() => to.uncork());
    });
  }
  from.pipe(to);
  // This also keeps a listener for errors.
  finished(from, (error) => {
    if (error == null) return;
    // What it has sent is complete, such as a server's reason for hanging up.
    if (from.readableEnded) finished(to, { readable: false }, () => to.destroy());
    else breakOff(to);
  });
}

/** Resets a TCP connection, so that its program cannot take a part of the data for all of it. */
export function breakOff(stream: Duplex): void {
  // Node can reset neither a Unix socket, nor one that is shutting down.
  const canReset = stream instanceof Socket && stream.remotePort !== undefined && !stream.writableEnded;
  if (canReset && !stream.destroyed) stream.resetAndDestroy();
  else stream.destroy();
}
