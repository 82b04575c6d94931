import type { IncomingMessage, ServerResponse } from 'node:http';
import { PlatformError } from '../../src/errors.ts';
import { errorResource } from '../../src/api/error.ts';
import { isNoSpace } from '../lib/files/no-space.ts';
import type { Reply } from './reply.ts';
import { etagOf, isFresh } from './conditional.ts';

const UNREAD_BODY_WITHIN_MS = 10_000;

export function sendReply(message: IncomingMessage, response: ServerResponse, reply: Reply): void {
  const text = JSON.stringify(reply.body);
  closeUnlessRead(message, response);
  const headers = { 'Cache-Control': 'private, no-cache', ...validatorsOf(reply, text), ...reply.headers };
  const isRead = message.method === 'GET' || message.method === 'HEAD';
  if (isRead && reply.status < 300 && isFresh(message, etagOf(text))) {
    response.writeHead(304, headers).end();
    return;
  }
  response.writeHead(reply.status, {
    'Content-Type': 'application/json; charset=utf-8',
    'Content-Length': Buffer.byteLength(text),
    ...headers,
  });
  response.end(text);
}

/** The `ETag` and `Last-Modified` headers, which let a client detect changes later. */
function validatorsOf({ status, body }: Reply, text: string): Readonly<Record<string, string>> {
  if (status >= 300) return {};
  const updated: unknown = typeof body === 'object' && body !== null ? Reflect.get(body, 'updated_at') : null;
  const date = typeof updated === 'string' ? new Date(updated) : null;
  const isKnown = date !== null && !Number.isNaN(date.getTime());
  return { ETag: etagOf(text), ...(isKnown ? { 'Last-Modified': date.toUTCString() } : {}) };
}

/** Sends an error response, or breaks the connection if the headers are already sent. */
export function sendError(message: IncomingMessage, response: ServerResponse, error: PlatformError): void {
  if (response.headersSent) {
    response.destroy();
    return;
  }
  sendReply(message, response, { status: error.status, body: errorResource(error) });
}

/** Sends plain text, which git prints as `remote: MESSAGE`. Git prompts for credentials only after a challenge. */
export function sendGitError(message: IncomingMessage, response: ServerResponse, error: PlatformError): void {
  if (response.headersSent) {
    response.destroy();
    return;
  }
  closeUnlessRead(message, response);
  response.writeHead(error.status, {
    'Content-Type': 'text/plain; charset=utf-8',
    ...(error.code === 'unauthorized' ? { 'WWW-Authenticate': 'Basic realm="Kith"' } : {}),
  });
  response.end(`${error.message}\n${error.hint === undefined ? '' : `${error.hint}\n`}`);
}

/** Converts any thrown value to an error that is safe to show to a client. */
export function toPlatformError(error: unknown): PlatformError {
  if (error instanceof PlatformError) return error;
  const isReadOnly = error instanceof Error && 'code' in error && error.code === 'EROFS';
  if (isReadOnly || isNoSpace(error)) {
    return new PlatformError(
      'disk_full',
      `Cannot write: this host's disk is ${isReadOnly ? 'read-only' : 'full'}`,
      {
        hint: 'Use another host, and run `kith doctor` for details',
        cause: error,
      },
    );
  }
  return new PlatformError('internal', 'The host failed to handle the request', {
    hint: "Search the host's log for this response's Request-Id to find the cause",
    cause: error,
  });
}

/**
 * Closes the connection when responding to a request whose body is unread. The close is delayed, because the client
 * would otherwise see a reset instead of the response.
 */
function closeUnlessRead(message: IncomingMessage, response: ServerResponse): void {
  if (message.complete) return;
  const hasBody =
    message.headers['transfer-encoding'] !== undefined || Number(message.headers['content-length']) > 0;
  if (!hasBody) return;
  response.setHeader('Connection', 'close');
  message.resume();
  // Node calls this after the response, and would close both directions.
  message.socket.destroySoon = (): void => void message.socket.end();
  const timer = setTimeout(() => message.socket.destroy(), UNREAD_BODY_WITHIN_MS);
  message.socket.once('close', () => clearTimeout(timer));
}
