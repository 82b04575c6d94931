/*
 * Accepts and opens TCP connections without creating a `Socket` for each. A socket is a stream and an event emitter, which a
 * plain request does not need, and it doubles the memory of an idle connection. Like socket-internals.ts, this file
 * uses private parts of Node, and falls back to ordinary sockets if they look different.
 */
import { isIPv4, type Server, type Socket } from 'node:net';
import { inBursts } from './accept-burst.ts';
import { PatientSocket } from './patient-socket.ts';
import { CAN_READ_INTO } from './socket-internals.ts';

/** Node's wrapper of a libuv stream. */
export type BareConnection = {
  readonly fd: number;
  reading: boolean;
  onread: () => void;
  reader?: BareReader;
  useUserBuffer(buffer: Buffer): void;
  readStart(): number;
  setNoDelay(isOn: boolean): number;
  setKeepAlive(isOn: boolean, afterSeconds: number): number;
  getpeername(into: { address?: string }): number;
  close(): void;
  reset(): number;
};

export interface BareReader {
  /** @param result a number of bytes, `END_OF_INPUT`, or another negative number after an error */
  onBareRead(result: number): void;
}

type Listener = BareConnection & { onconnection: (error: number, accepted: BareConnection) => void };
type Dialler = BareConnection & { connect(request: object, host: string, port: number): number };
type TcpParts = {
  readonly TCP?: new (kind: number) => Dialler;
  readonly TCPConnectWrap?: new () => { oncomplete: (error: number) => void };
  readonly constants?: { readonly SOCKET?: number };
};
type ReadState = { readonly streamBaseState?: Int32Array; readonly kReadBytesOrError?: number };

/** Finds clients that vanish during a quiet stream. Idle connections close sooner, so no phone wakes for those. */
const CLIENT_PROBE_SECONDS = 180;

/** libuv's `UV_EOF`. */
export const END_OF_INPUT = -4095;
const METHODS = [
  'onconnection',
  'useUserBuffer',
  'readStart',
  'setNoDelay',
  'setKeepAlive',
  'getpeername',
  'reset',
] as const;
const { streamBaseState: RESULTS, kReadBytesOrError: LAST_READ = -1 } = partsOf('stream_wrap');
const { TCP, TCPConnectWrap, constants } = partsOf('tcp_wrap');
// A connection that later gets a socket keeps reading into the shared buffer.
const CAN_READ_BARE = CAN_READ_INTO && RESULTS?.[LAST_READ] !== undefined;

/** Call once `server` listens. If this version of Node does not allow it, `server` keeps emitting `connection`. */
export function acceptBare(server: Server, onAccept: (bare: BareConnection, address: string) => void): void {
  const { _handle: listener } = server as { readonly _handle?: Listener | null };
  if (!CAN_READ_BARE || listener == null) return;
  if (METHODS.some((name) => typeof listener[name] !== 'function')) return;
  // Accepted connections inherit the options, which saves system calls.
  listener.setNoDelay(true);
  listener.setKeepAlive(true, CLIENT_PROBE_SECONDS);
  const accept = inBursts((bare: BareConnection) => {
    const peer = { address: '', family: '', port: 0 };
    bare.getpeername(peer);
    onAccept(bare, peer.address);
  });
  listener.onconnection = (error, bare): void => {
    // After an error, the client has already left, or no file descriptor is free. libuv keeps listening.
    if (error === 0) accept(bare);
  };
}

/**
 * Begins to connect. Returns null if an ordinary socket is needed, which also reports any error that occurs at once.
 * @param done receives 0 or libuv's error number, even after `close`
 */
export function connectBare(
  { host, port }: { readonly host: string; readonly port: number },
  done: (error: number) => void,
): BareConnection | null {
  if (!CAN_READ_BARE || TCP === undefined || TCPConnectWrap === undefined) return null;
  if (constants?.SOCKET === undefined || !isIPv4(host)) return null;
  const bare = new TCP(constants.SOCKET);
  const request = new TCPConnectWrap();
  request.oncomplete = done;
  bare.setNoDelay(true);
  if (bare.connect(request, host, port) === 0) return bare;
  bare.close();
  return null;
}

export function readBare(bare: BareConnection, buffer: Buffer, reader: BareReader): void {
  bare.reader = reader;
  bare.onread = onRead;
  bare.reading = true;
  bare.useUserBuffer(buffer);
  bare.readStart();
}

/** The socket takes over all further events. */
export function socketOf(bare: BareConnection): Socket {
  const options: object = { handle: bare, allowHalfOpen: true };
  return new PatientSocket(options);
}

function onRead(this: BareConnection): void {
  const result = RESULTS?.[LAST_READ] ?? 0;
  if (result !== 0) this.reader?.onBareRead(result);
}

function partsOf(name: 'stream_wrap' | 'tcp_wrap'): ReadState & TcpParts {
  try {
    return (process as { binding?(name: string): object }).binding?.(name) ?? {};
  } catch {
    return {};
  }
}
