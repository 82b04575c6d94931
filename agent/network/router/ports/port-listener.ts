import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';

type Options = {
  readonly host: string;
  /** With 0, the system chooses a free port. */
  readonly number: number;
  readonly connectionsMax: number;
  readonly retryMs: number;
  /** Receives a paused socket. */
  readonly onConnection: (socket: Socket) => void;
  /** A connection was dropped because `connectionsMax` was reached. */
  readonly onDrop: () => void;
  readonly onChange: () => void;
};

/** Listens on one internal port, retrying until it succeeds. */
export class PortListener {
  readonly #options: Options;
  #server: Server;
  #retryTimer: NodeJS.Timeout | undefined;
  isListening = false;
  /** Why listening failed. Null while listening and during the first attempt. */
  failure: string | null = null;

  constructor(options: Options, inherited?: Server) {
    this.#options = options;
    this.#server = this.#listen(inherited);
  }

  get server(): Server {
    return this.#server;
  }

  /** Valid while listening. */
  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** Stops accepting connections. Existing ones stay open. */
  close(): void {
    clearTimeout(this.#retryTimer);
    this.#server.removeAllListeners();
    this.#server.on('error', () => {});
    this.#server.close();
  }

  #listen(inherited?: Server): Server {
    const { host, number: port, connectionsMax, onConnection, onDrop, onChange } = this.#options;
    const server = createServer({ allowHalfOpen: true, noDelay: true, pauseOnConnect: true }, onConnection);
    server.maxConnections = connectionsMax;
    server.on('drop', onDrop);
    server.on('listening', () => {
      this.isListening = true;
      this.failure = null;
      onChange();
    });
    server.on('error', (error: NodeJS.ErrnoException) => {
      // An accept error affects only one connection. The listener still works.
      if (this.isListening) return;
      const reason = error.code === 'EADDRINUSE' ? 'another program uses this port' : error.message;
      const isNew = this.failure !== reason;
      this.failure = reason;
      this.#retryLater();
      if (isNew) onChange();
    });
    if (inherited !== undefined) return server.listen(inherited, 1024);
    server.listen({ host, port, backlog: 1024, reusePort: port !== 0 && isShared(host) });
    return server;
  }

  #retryLater(): void {
    const delayMs = this.#options.retryMs * (0.5 + Math.random());
    this.#retryTimer = setTimeout(() => (this.#server = this.#listen()), delayMs);
  }
}

/**
 * Peers on the same Docker Engine share its bridge gateway, and any of them can serve any port. A loopback address
 * belongs to one peer and must not use `reusePort`: dynos on the host's network could bind it and steal connections.
 */
function isShared(host: string): boolean {
  return !host.startsWith('127.');
}
