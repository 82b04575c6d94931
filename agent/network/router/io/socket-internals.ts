/*
 * Touches private parts of Node's sockets. Each function checks what it finds, and a socket that
 * looks different stays an ordinary stream: slower, but correct. test/network/router/wire.test.ts fails if that happens.
 */
import { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { Duplex } from 'node:stream';

type Handle = { readonly fd?: number; useUserBuffer?(buffer: Buffer): void };
type Internals = {
  readonly _handle?: Handle | null;
  readonly _writableState?: { readonly writing?: boolean };
  [key: symbol]: unknown;
};

const SYMBOLS = Object.getOwnPropertySymbols(new Socket());
const HANDLE = SYMBOLS.find((symbol) => symbol.description === 'kHandle');
const BUFFER = SYMBOLS.find((symbol) => symbol.description === 'kBuffer');
const CALLBACK = SYMBOLS.find((symbol) => symbol.description === 'kBufferCb');
const NEXT_BUFFER = SYMBOLS.find((symbol) => symbol.description === 'kBufferGen');

export const CAN_READ_INTO = HANDLE !== undefined && BUFFER !== undefined && CALLBACK !== undefined;

/**
 * Turns on Node's `onread` option for an open socket or HTTP/2 stream. Node offers the option only for outgoing connections.
 * @param onRead returns false to stop reading
 */
export function readInto(socket: Duplex, buffer: Buffer, onRead: (bytes: number) => boolean): void {
  const internals = internalsOf(socket);
  const handle = HANDLE === undefined ? undefined : (internals[HANDLE] as Handle | null | undefined);
  if (BUFFER === undefined || CALLBACK === undefined || handle?.useUserBuffer === undefined) return;
  if (NEXT_BUFFER !== undefined) internals[NEXT_BUFFER] ??= null;
  internals[BUFFER] = buffer;
  internals[CALLBACK] = onRead;
  handle.useUserBuffer(buffer);
}

/**
 * After `readInto`, changes the buffer at the end of the current or next read. Calling `readInto` again would add a listener
 * that Node never removes.
 */
export function readNextInto(socket: Duplex, buffer: Buffer): void {
  if (NEXT_BUFFER !== undefined) internalsOf(socket)[NEXT_BUFFER] = (): Buffer => buffer;
}

/** Returns the file descriptor of a plain socket, or -1. It is valid until the socket is destroyed. */
export function descriptorOf(socket: Duplex): number {
  const { _handle: handle } = internalsOf(socket);
  return socket instanceof TLSSocket ? -1 : (handle?.fd ?? -1);
}

/** Whether the stream would pass the next write on within the call, instead of queueing it. */
export function writesAtOnce(stream: Duplex): boolean {
  const { _writableState: state } = internalsOf(stream);
  return state?.writing === false && stream.writableLength === 0 && stream.writableCorked === 0;
}

function internalsOf(socket: Duplex): Internals {
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- every field is optional
  return socket as unknown as Internals;
}
