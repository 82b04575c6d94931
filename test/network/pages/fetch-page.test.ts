import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { gzipSync } from 'node:zlib';
import { afterAll, expect, test } from 'vitest';
import { fetchPage } from '../../../agent/network/pages/fetch-page.ts';
import type { CustomPage } from '../../../src/network/routing/custom-pages.ts';

const server = createServer(({ url }, response) => {
  if (url === '/large') response.end(Buffer.alloc(600_000));
  else if (url === '/missing') response.writeHead(404).end();
  else response.writeHead(200, { 'content-encoding': 'gzip' }).end(gzipSync('<!DOCTYPE html><header>Soon'));
}).listen(0, '127.0.0.1');
await once(server, 'listening');
afterAll(() => server[Symbol.asyncDispose]());
const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;

function get(url: string, allowed = ['127.0.0.1']): Promise<CustomPage> {
  return fetchPage(url, { allowed }, new AbortController().signal);
}

test('unpacks a page and keeps its relative links working without revealing secrets', async () => {
  expect(await get(`http://me:secret@${host}/pages/a.html?key=secret`)).toEqual({
    type: 'text/html',
    body: `<!DOCTYPE html><base href="http://${host}/pages/"><header>Soon`,
  });
});

test('says why a page cannot be used', async () => {
  await expect(get(`http://${host}/large`)).rejects.toThrow('larger than 512 KiB');
  await expect(get(`http://${host}/missing`)).rejects.toThrow('status 404');
  await expect(get(`http://${host}/`, [])).rejects.toThrow('belongs to this host');
  await expect(get('page.html')).rejects.toThrow('not an http:// or https:// URL');
});
