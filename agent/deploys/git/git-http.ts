import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { PlatformError } from '../../../src/errors.ts';

export type Service = 'upload-pack' | 'receive-pack';

/** Throws `forbidden` for the dumb protocol, which would expose the repository's raw files. */
export function parseService(text: string | null): Service {
  if (text === 'git-upload-pack') return 'upload-pack';
  if (text === 'git-receive-pack') return 'receive-pack';
  throw new PlatformError('forbidden', 'Only smart HTTP is supported', { hint: 'Use git 1.6.6 or newer' });
}

/** Passes the client's protocol version to git, if the header is well formed. */
export function protocolEnv(request: IncomingMessage): Readonly<Record<string, string>> {
  const version = request.headers['git-protocol'];
  return typeof version === 'string' && /^[a-z0-9=:]{1,64}$/.test(version) ? { GIT_PROTOCOL: version } : {};
}

/** Starts a response. Git responses must never be cached. */
export function start(response: ServerResponse, type: string): void {
  response.writeHead(200, { 'content-type': type, 'cache-control': 'no-cache' });
}

/**
 * Pipes the request body to git, and git's output to the response. Git continues if the client disconnects.
 * @param settle runs after git's output ends and before the response ends
 * @param onSent sees each chunk that git gets
 */
export async function exchange(
  request: IncomingMessage,
  response: ServerResponse,
  stdin: NodeJS.WritableStream | null,
  stdout: Readable | null,
  settle: () => Promise<void> = () => Promise.resolve(),
  onSent?: (chunk: Buffer) => void,
): Promise<void> {
  if (stdin === null || stdout === null) throw new PlatformError('internal', 'Git has no pipes');
  const isZipped = /^(?:x-)?gzip$/.test(request.headers['content-encoding'] ?? '');
  const body: Readable = isZipped ? createGunzip() : request;
  const sent = pipeline(isZipped ? [request, body, stdin] : [request, stdin]);
  if (onSent !== undefined) body.on('data', onSent);
  // Git closes its input early when it rejects a request. Its output has the reason.
  sent.catch(() => undefined);
  response.on('close', () => stdout.resume());
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  stdout.on('end', resolve).on('error', reject);
  stdout.pipe(response, { end: false });
  await promise;
  await settle();
  response.end();
}
