import { createServer as createHttp, type IncomingHttpHeaders, type RequestListener } from 'node:http';
import { createServer as createHttps } from 'node:https';
import { createServer as createTcp, type AddressInfo, type Server, type Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { createServer as createTls } from 'node:tls';
import { parseLogplex } from '../../../src/monitoring/logs/logplex.ts';

export type TlsIdentity = { readonly key: string; readonly cert: string };

/** Records syslog received over TCP, or over TLS if given an identity. */
export class SyslogReceiver implements AsyncDisposable {
  /** Complete frames from all connections. */
  readonly frames: string[] = [];
  connections = 0;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  private constructor(tls: TlsIdentity | null) {
    const take = (socket: Socket): void => this.#take(socket);
    this.#server = tls === null ? createTcp(take) : createTls(tls, take);
    this.#server.on('tlsClientError', () => {}); // Some tests expect the client to reject the certificate.
  }

  static async open(tls: TlsIdentity | null = null, port = 0): Promise<SyslogReceiver> {
    const receiver = new SyslogReceiver(tls);
    await new Promise<void>((resolve) => receiver.#server.listen(port, '127.0.0.1', resolve));
    return receiver;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  get texts(): readonly string[] {
    return this.frames.map((frame) => frame.split(' - - ').slice(1).join(' - - ').trimEnd());
  }

  /** Resets all connections. */
  hangUp(): void {
    for (const socket of this.#sockets) socket.resetAndDestroy();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await new Promise<void>((resolve) => this.#server.close(() => resolve()));
  }

  #take(socket: Socket): void {
    this.connections += 1;
    this.#sockets.add(socket);
    socket.on('error', () => {}); // The `close` handler cleans up.
    socket.on('close', () => this.#sockets.delete(socket));
    let rest = Buffer.alloc(0);
    socket.on('data', (data) => {
      rest = Buffer.concat([rest, data]);
      for (let space = rest.indexOf(0x20); space !== -1; space = rest.indexOf(0x20)) {
        const end = space + 1 + Number(rest.toString('latin1', 0, space));
        if (end > rest.length) break;
        this.frames.push(rest.toString('utf8', space + 1, end));
        rest = rest.subarray(end);
      }
    });
  }
}

export type Post = {
  readonly headers: IncomingHttpHeaders;
  readonly texts: readonly string[];
  /** The response status; null if no response was sent. */
  readonly status: number | null;
};

/** Records batches received over HTTP, or over HTTPS if given an identity. */
export class BatchReceiver implements AsyncDisposable {
  readonly posts: Post[] = [];
  /** Responses to the next requests; 200 once empty. `close` disconnects, and `hang` never responds. */
  readonly answers: (number | 'close' | 'hang')[] = [];
  readonly #server: ReturnType<typeof createHttp> | ReturnType<typeof createHttps>;

  private constructor(tls: TlsIdentity | null) {
    const listener: RequestListener = (request, response) => {
      void buffer(request).then((body) => {
        const answer = this.answers.shift() ?? 200;
        const status = typeof answer === 'number' ? answer : null;
        const texts = (parseLogplex(body) ?? []).map(({ text }) => text);
        this.posts.push({ headers: request.headers, texts, status });
        if (status !== null) response.writeHead(status).end('thanks');
        else if (answer === 'close') request.socket.destroy();
      });
    };
    this.#server = tls === null ? createHttp(listener) : createHttps(tls, listener);
    this.#server.on('tlsClientError', () => {}); // Some tests expect the client to reject the certificate.
  }

  static async open(tls: TlsIdentity | null = null): Promise<BatchReceiver> {
    const receiver = new BatchReceiver(tls);
    await new Promise<void>((resolve) => receiver.#server.listen(0, '127.0.0.1', resolve));
    return receiver;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** The lines of accepted batches only. */
  get texts(): readonly string[] {
    return this.posts.flatMap(({ texts, status }) => (status === 200 ? texts : []));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise<void>((resolve) => this.#server.close(() => resolve()));
  }
}
