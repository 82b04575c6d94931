import { hash, randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type OutgoingHttpHeaders, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { PlatformError } from '../../../../src/errors.ts';
import { contentOf, type FileContent, requestContent, sendContent } from './file-content.ts';
import { FOLDERS } from '../storage.ts';
import { type RepositoryFiles, FILE_NAME } from './repository-files.ts';

export type ServedFiles = Omit<RepositoryFiles, 'probe' | 'destroy'>;
/** `url` contains the secret. */
export type RestServer = Disposable & { readonly url: string };
type Answer = {
  readonly status: number;
  readonly body?: FileContent;
  readonly headers?: OutgoingHttpHeaders;
};

const LIST_TYPE = 'application/vnd.x.restic.rest.v2';
const HEADERS_MS = 60_000;
/** Ends an open range. Every target stops at the end of the file. */
const END_MAX = 2 ** 31 - 1;
const NO_BODY = contentOf(Buffer.alloc(0));

/**
 * Offers a repository to restic on loopback. Dynos can reach the port, so every request needs a secret.
 * @param onAnswer receives each request's path, and its error or null
 * @see https://restic.readthedocs.io/en/stable/100_references.html#rest-backend
 */
export async function startRestServer(
  files: ServedFiles,
  onAnswer: (path: string, error: unknown) => void,
): Promise<RestServer> {
  const login = `kith:${randomBytes(24).toString('hex')}`;
  const expected = hash('sha256', `Basic ${btoa(login)}`, 'buffer');
  const respond = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    if (!timingSafeEqual(hash('sha256', request.headers.authorization ?? '', 'buffer'), expected))
      return send(response, { status: 401, headers: { connection: 'close' } });
    const path = request.url?.slice(1) ?? '';
    try {
      await send(response, await answer(files, path, request));
      onAnswer(path, null);
    } catch (error) {
      if (
        !response.headersSent &&
        error instanceof PlatformError &&
        error.code === 'not_found' &&
        request.method === 'GET' &&
        FILE_NAME.test(path)
      )
        return send(response, { status: 404 });
      onAnswer(path, error);
      // restic repeats a request whose body is shorter than its length.
      if (response.headersSent) response.destroy();
      else await send(response, { status: 500, headers: { connection: 'close' } });
    }
  };
  // A request's body arrives only as fast as the target takes it.
  const limits = { keepAliveTimeout: 0, requestTimeout: 0, headersTimeout: HEADERS_MS };
  const server = createServer(limits, (request, response) => {
    void respond(request, response);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `rest:http://${login}@127.0.0.1:${(server.address() as AddressInfo).port}/`,
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}

function send(response: ServerResponse, { status, headers, body = NO_BODY }: Answer): Promise<void> {
  return sendContent(body, response.writeHead(status, { 'content-length': body.bytes, ...headers }));
}

async function answer(files: ServedFiles, path: string, request: IncomingMessage): Promise<Answer> {
  if (path === '?create=true') return { status: 200 };
  const folder = FOLDERS.find((each) => path === `${each}/`);
  if (folder !== undefined)
    return {
      status: 200,
      headers: { 'content-type': LIST_TYPE },
      body: contentOf(Buffer.from(JSON.stringify(await files.list(folder)))),
    };
  if (!FILE_NAME.test(path)) return { status: 404 };
  switch (request.method ?? '') {
    case 'HEAD': {
      const size = await files.size(path);
      return size === null ? { status: 404 } : { status: 200, headers: { 'content-length': size } };
    }
    case 'GET': {
      const [, start = 0, end] = /^bytes=(\d+)-(\d+)?$/.exec(request.headers.range ?? '') ?? [];
      if (end === undefined && Number(start) === 0)
        return { status: 200, body: await files.read(path, null) };
      const range = { start: Number(start), end: Number(end ?? END_MAX) };
      return { status: 206, body: await files.read(path, range) };
    }
    case 'POST': {
      const length = request.headers['content-length'];
      if (length === undefined) return { status: 411 };
      await files.write(path, requestContent(Number(length), request));
      return { status: 200 };
    }
    case 'DELETE':
      await files.remove(path);
      return { status: 200 };
    default:
      return { status: 405 };
  }
}
