import { once } from 'node:events';
import { createServer, request, type RequestListener, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { connect, type AddressInfo, type Socket } from 'node:net';
import type { TestCertificate } from '../../helpers/certificates.ts';

export type Served = Disposable & { readonly port: number; readonly sockets: readonly Socket[] };

/** An HTTP or HTTPS server on loopback. */
export function serve(listener: RequestListener, tls?: TestCertificate): Promise<Served> {
  return listen(serverOf(listener, tls));
}

/**
 * A proxy that takes every target for loopback, and notes what it was asked.
 * @param refusal the status with which it refuses everything
 */
export async function serveProxy({
  refusal,
  tls,
}: { readonly refusal?: number; readonly tls?: TestCertificate } = {}): Promise<
  Served & { readonly asked: readonly string[] }
> {
  const asked: string[] = [];
  const server = serverOf((from, response) => {
    const { method, url = '', headers } = from;
    if (refusal !== undefined) {
      response.writeHead(refusal).end();
      return;
    }
    const { port, pathname: path } = new URL(url);
    const onward = request({ host: '127.0.0.1', port, method, path, headers, agent: false }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 502)),
    );
    from.pipe(onward.on('error', () => response.destroy()));
  }, tls);
  server.on('connect', ({ url = '' }, near: Socket) => {
    if (refusal !== undefined) {
      near.end(`HTTP/1.1 ${refusal} No\r\n\r\n`);
      return;
    }
    const far = connect(Number(url.split(':').at(-1)), '127.0.0.1').on('error', () => near.destroy());
    near.write('HTTP/1.1 200 OK\r\n\r\n');
    near
      .on('close', () => far.destroy())
      .pipe(far)
      .pipe(near);
  });
  for (const event of ['request', 'connect'] as const) {
    server.on(event, ({ method, url, headers }: Parameters<RequestListener>[0]) => {
      const login = atob(headers['proxy-authorization']?.slice('Basic '.length) ?? '');
      asked.push(`${method} ${url} ${login}`.trim());
    });
  }
  return { ...(await listen(server)), asked };
}

function serverOf(listener: RequestListener, tls: TestCertificate | undefined): Server {
  return tls === undefined
    ? createServer(listener)
    : createTlsServer({ cert: tls.cert, key: tls.key }, listener);
}

async function listen(server: Server): Promise<Served> {
  const sockets: Socket[] = [];
  server.on('connection', (socket: Socket) => sockets.push(socket.on('error', () => {})));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    sockets,
    [Symbol.dispose]() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
