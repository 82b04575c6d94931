import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';

export type FolderServer = { readonly url: string; stop(): void } & Disposable;

/** A mirror on loopback. */
export async function serveFolder(dir: string): Promise<FolderServer> {
  const server = createServer((request, response) => {
    readFile(join(dir, decodeURIComponent(request.url?.split('?')[0] ?? ''))).then(
      (file) => response.end(file),
      () => response.writeHead(404).end(),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const stop = (): void => server.close().closeAllConnections();
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, stop, [Symbol.dispose]: stop };
}
