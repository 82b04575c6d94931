import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json, text } from 'node:stream/consumers';
import { SMTPServer, type SMTPServerOptions } from 'smtp-server';

type Receiver<Item> = Disposable & { readonly host: string; readonly received: Item[] };
type Post = {
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Record<string, unknown>;
};

/** Accepts JSON on every path except `/broken`, `/refusing` and `/archived`, which says so with status 200. */
export async function startWebhook(): Promise<Receiver<Post>> {
  const received: Post[] = [];
  const server = createServer((request, response) => {
    if (request.url === '/refusing') {
      response.writeHead(401).end();
      return;
    }
    void json(request).then((body) => {
      received.push({ path: request.url ?? '', headers: request.headers, body: body as Post['body'] });
      const answer = JSON.stringify({ ok: request.url !== '/archived' });
      return response.writeHead(request.url === '/broken' ? 500 : 200).end(answer);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    host: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    received,
    [Symbol.dispose]: () => void server.close(),
  };
}

/** Records the method and path of each request. It answers an unknown check as Healthchecks.io and Uptime Kuma do. */
export async function startMonitor(): Promise<Receiver<string>> {
  const received: string[] = [];
  const server = createServer(({ method, url }, response) => {
    received.push(`${method} ${url}`);
    response
      .writeHead(url === '/api/push/unknown' ? 404 : 200)
      .end(url === '/unknown' ? 'OK (not found)' : 'OK');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    host: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    received,
    [Symbol.dispose]: () => void server.close(),
  };
}

/** The password is `p#ss`. */
export async function startMailServer(options: SMTPServerOptions): Promise<Receiver<string>> {
  const received: string[] = [];
  const smtp = new SMTPServer({
    ...options,
    disableReverseLookup: true,
    onAuth: ({ username, password }, _, done) =>
      password === 'p#ss' ? done(null, { user: username }) : done(new Error('Wrong password')),
    onData: (stream, _, done) =>
      void text(stream)
        .then((mail) => received.push(mail))
        .finally(done),
  });
  // A client that rejects the certificate breaks the connection.
  smtp.on('error', () => {});
  const server = smtp.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    host: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    received,
    [Symbol.dispose]: () => smtp.close(),
  };
}
