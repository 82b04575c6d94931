import { STATUS_CODES } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { PlatformError } from '../../src/errors.ts';
import { errorResource } from '../../src/api/error.ts';
import { FRAME, encodeFrame } from '../../src/api/dynos/attach-frames.ts';
import { closeWhenReset } from '../lib/close-when-reset.ts';
import { onAbort, type AttachSession, type AttachSessions } from './attach-sessions.ts';
import { serveTerminal } from './dashboard/terminal-socket.ts';

const PATH = /^\/kith\/attach\/([A-Za-z0-9_-]+)$/;
const PROTOCOL = 'kith-attach';
const KEEP_ALIVE_MS = 30_000;
/** A process that does not read its last input must still learn that the client has left. */
const FLUSH_MS = 5_000;

const protocolOf = ({ headers }: IncomingMessage): string => headers.upgrade?.toLowerCase() ?? '';

/** Whether a request attaches to a command. Other upgrades are served as plain HTTP. */
export function isAttachUpgrade(message: IncomingMessage): boolean {
  return [PROTOCOL, 'websocket'].includes(protocolOf(message)) && PATH.test(message.url ?? '');
}

/** Handles `GET /kith/attach/SECRET`. Frames pass through unchanged in both directions, except to a browser. */
export function attachByUpgrade(
  sessions: AttachSessions,
  message: IncomingMessage,
  socket: Duplex,
  head: Buffer,
): void {
  const session = sessions.take(PATH.exec(message.url ?? '')?.[1] ?? '');
  if (session === null) {
    refuse(socket, attachNotFound());
    return;
  }
  keepAlive(socket);
  if (protocolOf(message) !== PROTOCOL) {
    serveTerminal(session, message, socket, head).catch(() => socket.destroy());
    return;
  }
  socket.write(`HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${PROTOCOL}\r\n\r\n`);
  if (head.length > 0) socket.unshift(head);
  join(socket, session);
}

export function attachNotFound(): PlatformError {
  return new PlatformError('not_found', 'Cannot attach: unknown or expired attach URL', {
    hint: 'An attach URL works once and expires after a minute. Run the command again',
  });
}

/** Enables TCP keepalive, to distinguish a vanished client from an idle one. */
export function keepAlive(socket: Duplex): void {
  if (socket instanceof Socket) closeWhenReset(socket.setKeepAlive(true, KEEP_ALIVE_MS));
}

/**
 * Pipes a client and a process into each other. End of input has its own frame, so the end of the client's stream means
 * that it disconnected. The process's stream is then flushed and destroyed.
 */
function join(client: Duplex, { stream, ended, isRaw }: AttachSession): void {
  client.on('error', () => client.destroy());
  client.once('end', () => {
    stream.end(() => stream.destroy());
    setTimeout(() => stream.destroy(), FLUSH_MS).unref();
  });
  client.once('close', () => stream.destroy());
  stream.on('error', () => client.destroy());
  stream.once('close', () => client.end());
  client.pipe(stream, { end: false });
  stream.pipe(client);
  onAbort(ended, stream, (error) => {
    stream.unpipe(client);
    if (!isRaw) client.write(encodeFrame(FRAME.error, error.toRecord()));
  });
}

function refuse(socket: Duplex, error: PlatformError): void {
  const body = JSON.stringify(errorResource(error));
  socket.on('error', () => {});
  const text =
    `HTTP/1.1 ${error.status} ${STATUS_CODES[error.status]}\r\nConnection: close\r\n` +
    `Content-Type: application/json; charset=utf-8\r\nContent-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`;
  socket.end(text, () => socket.destroy());
}
