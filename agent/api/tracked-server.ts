import { once } from 'node:events';
import type { Server } from 'node:http';
import type { ListenOptions, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Logger } from 'pino';
import { PlatformError } from '../../src/errors.ts';
import type { AttachSessions } from './attach-sessions.ts';
import { attachByUpgrade } from './attach-upgrade.ts';

const CONNECTIONS_MAX = 4_096;
const CLOSE_WITHIN_MS = 5_000;
const CLOSE_IDLE_EVERY_MS = 20;

/** An HTTP server that tracks all its sockets, including those upgraded to attach sessions. */
export class TrackedServer {
  readonly #server: Server;
  readonly #log: Logger;
  readonly #sockets = new Set<Socket>();

  constructor(server: Server, attachSessions: AttachSessions, log: Logger) {
    this.#server = server;
    this.#log = log;
    server.maxConnections = CONNECTIONS_MAX;
    server.prependListener('connection', (socket: Socket) => {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
    });
    server.on('upgrade', (message, socket, head) => attachByUpgrade(attachSessions, message, socket, head));
    server.on('clientError', onClientError);
  }

  /** @throws PlatformError `unavailable` if it cannot listen, e.g. because the address is in use */
  async listen(where: ListenOptions): Promise<void> {
    await once(this.#server.listen(where), 'listening').catch((cause: Error) => {
      const place = where.path ?? `${where.host}:${where.port}`;
      const options = { hint: 'Another agent may be running; choose another address or port', cause };
      throw new PlatformError('unavailable', `Cannot listen on "${place}": ${cause.message}`, options);
    });
    // Keep listening after a failed accept, e.g. when file descriptors run out.
    this.#server.on('error', (err) => this.#log.warn({ err }, 'failed to accept connection'));
  }

  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => {
      this.#server.close(() => resolve());
    });
    // Clients open connections in advance. Node does not count these as idle, although they have no request.
    for (const socket of this.#sockets) if (socket.bytesRead === 0) socket.destroy();
    // The others become idle one by one, as their last requests end.
    const idle = setInterval(() => this.#server.closeIdleConnections(), CLOSE_IDLE_EVERY_MS);
    const patience = setTimeout(() => {
      for (const socket of this.#sockets) socket.destroy();
    }, CLOSE_WITHIN_MS);
    await closed;
    clearInterval(idle);
    clearTimeout(patience);
  }
}

/** Responds to input that cannot be parsed as HTTP. */
function onClientError(error: NodeJS.ErrnoException, socket: Duplex): void {
  if (error.code === 'ECONNRESET' || !socket.writable) {
    socket.destroy();
    return;
  }
  const status =
    error.code === 'HPE_HEADER_OVERFLOW' ? '431 Request Header Fields Too Large' : '400 Bad Request';
  const body = JSON.stringify({ id: 'bad_request', message: 'The request is not valid HTTP' });
  socket.end(
    `HTTP/1.1 ${status}\r\nConnection: close\r\nContent-Type: application/json\r\nContent-Length: ${body.length}\r\n\r\n${body}`,
  );
}
