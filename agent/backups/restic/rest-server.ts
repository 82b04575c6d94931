import { hash, randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { PlatformError } from '../../../src/errors.ts';
import { type RepositoryFiles, FILE_NAME, FOLDERS } from './repository-files.ts';

export type ServedFiles = Omit<RepositoryFiles, 'probe' | 'destroy'>;
/** `url` contains the secret. */
export type RestServer = Disposable & { readonly url: string };
type Answer = { readonly status: number; readonly body?: Buffer; readonly headers?: OutgoingHttpHeaders };

const LIST_TYPE = 'application/vnd.x.restic.rest.v2';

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
  const respond = async (request: IncomingMessage): Promise<Answer> => {
    if (!timingSafeEqual(hash('sha256', request.headers.authorization ?? '', 'buffer'), expected))
      return { status: 401, headers: { connection: 'close' } };
    const path = request.url?.slice(1) ?? '';
    try {
      const answered = await answer(files, path, request);
      onAnswer(path, null);
      return answered;
    } catch (error) {
      if (
        error instanceof PlatformError &&
        error.code === 'not_found' &&
        request.method === 'GET' &&
        FILE_NAME.test(path)
      )
        return { status: 404 };
      onAnswer(path, error);
      return { status: 500 };
    }
  };
  const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    void respond(request).then(({ status, headers, body }) =>
      response.writeHead(status, { 'content-length': body?.length ?? 0, ...headers }).end(body),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `rest:http://${login}@127.0.0.1:${(server.address() as AddressInfo).port}/`,
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}

async function answer(files: ServedFiles, path: string, request: IncomingMessage): Promise<Answer> {
  if (path === '?create=true') return { status: 200 };
  const folder = FOLDERS.find((each) => path === `${each}/`);
  if (folder !== undefined)
    return {
      status: 200,
      headers: { 'content-type': LIST_TYPE },
      body: Buffer.from(JSON.stringify(await files.list(folder))),
    };
  if (!FILE_NAME.test(path)) return { status: 404 };
  switch (request.method ?? '') {
    case 'HEAD': {
      const size = await files.size(path);
      return size === null ? { status: 404 } : { status: 200, headers: { 'content-length': size } };
    }
    case 'GET': {
      const [, start = 0, end] = /^bytes=(\d+)-(\d+)?$/.exec(request.headers.range ?? '') ?? [];
      if (end === undefined)
        return { status: 200, body: (await files.read(path, null)).subarray(Number(start)) };
      return { status: 206, body: await files.read(path, { start: Number(start), end: Number(end) }) };
    }
    case 'POST':
      await files.write(path, Buffer.concat(await request.toArray()));
      return { status: 200 };
    case 'DELETE':
      await files.remove(path);
      return { status: 200 };
    default:
      return { status: 405 };
  }
}
