import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';

/** A TCP proxy that simulates a network partition. Cut connections see neither a close nor a reset. */
export type Wire = AsyncDisposable & {
  readonly port: number;
  /** For each connection, how many times the dialling side has sent something. */
  readonly flights: readonly number[];
  /** Drops all traffic on existing and new connections. */
  cut(): void;
  /** Drops all traffic on existing connections only. */
  cutOpen(): void;
  /** Delays what the dialling side sends on existing connections, as a lost packet does, until it closes them. */
  delayOpen(): void;
  /** Lets new connections through. Cut connections stay dead. */
  mend(): void;
};

export async function wireTo(port: number, host = '127.0.0.1'): Promise<Wire> {
  let isCut = false;
  const flights: number[] = [];
  const pairs = new Set<readonly [Socket, Socket]>();
  const cutOpen = (): void => {
    for (const pair of pairs) for (const socket of pair) socket.unpipe().removeAllListeners('end').resume();
  };
  const server = createServer((near) => {
    const far = connect(port, '127.0.0.1');
    pairs.add([near, far]);
    const at = flights.push(0) - 1;
    near.on('data', () => (flights[at] = (flights[at] ?? 0) + 1));
    for (const socket of [near, far]) socket.on('error', () => {});
    if (isCut) {
      near.resume();
      return;
    }
    near.pipe(far);
    far.pipe(near);
  });
  server.listen(0, host);
  await once(server, 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    flights,
    cut() {
      isCut = true;
      cutOpen();
    },
    cutOpen,
    delayOpen() {
      for (const [near, far] of pairs) {
        const late: Buffer[] = [];
        near.unpipe().on('data', (data: Buffer) => late.push(data));
        near.once('close', () => far.end(Buffer.concat(late))).resume();
      }
    },
    mend: () => (isCut = false),
    async [Symbol.asyncDispose]() {
      server.close();
      for (const pair of pairs) for (const socket of pair) socket.destroy();
    },
  };
}

/** A TCP proxy that breaks successive connections after the given byte counts. Later connections work normally. */
export async function frailWireTo(
  port: number,
): Promise<AsyncDisposable & { port: number; breakAfter(bytes: readonly number[]): void }> {
  const sockets = new Set<Socket>();
  let budgets: number[] = [];
  const server = createServer((near) => {
    const far = connect(port, '127.0.0.1');
    let left = budgets.shift() ?? Infinity;
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.add(from);
      from.on('error', () => {});
      from.on('data', (data) => {
        to.write(data.subarray(0, left));
        left -= data.length;
        if (left <= 0) for (const socket of [near, far]) socket.destroySoon();
      });
      from.on('close', () => {
        sockets.delete(from);
        to.destroySoon();
      });
    }
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    breakAfter(bytes) {
      for (const socket of sockets) socket.destroy();
      budgets = [...bytes];
    },
    async [Symbol.asyncDispose]() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

/** A TCP proxy that adds `delayMs` of latency in each direction. */
export async function longWireTo(port: number, delayMs: number): Promise<AsyncDisposable & { port: number }> {
  const sockets = new Set<Socket>();
  const server = createServer((near) => {
    const far = connect(port, '127.0.0.1');
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.add(from);
      from.on('error', () => {});
      from.on('data', (data) => setTimeout(() => to.write(data), delayMs));
      from.on('close', () => setTimeout(() => to.destroy(), delayMs));
    }
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    async [Symbol.asyncDispose]() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
