import type { RemoteInfo, Socket } from 'node:dgram';
import type { Duplex } from 'node:stream';

/** Takes the UDP flows of one port to one dyno. A flow is known by its number. */
export interface Carrier {
  send(flow: number, data: Buffer): void;
  end(flow: number): void;
  /** Does not call `onBroken`. */
  close(): void;
}

export type CarrierOwner = {
  readonly onReply: (flow: number, data: Buffer) => void;
  /** The dyno cannot be reached this way. The owner must close the carrier. */
  readonly onBroken: () => void;
};

/** A late datagram is worse than a lost one, so a slow link gets only a short queue. */
export const QUEUED_BYTES_MAX = 256 * 1024;

export function writeOrDrop(link: Duplex, frame: Buffer): void {
  if (link.writable && link.writableLength < QUEUED_BYTES_MAX) link.write(frame);
}

export function sendOrDrop(socket: Socket, data: Buffer, { address, port }: RemoteInfo): void {
  try {
    if (socket.getSendQueueSize() <= QUEUED_BYTES_MAX) socket.send(data, port, address);
  } catch {
    // The socket is closed.
  }
}
