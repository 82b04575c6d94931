import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { answeringLookup } from '../../../outside/dial.ts';
import { connectToCluster } from '../api/cluster-tls.ts';
import { CliError } from '../line/cli-error.ts';

/** Plenty for a user, a browser and a few pushes. More suggests a runaway program. */
const CONNECTIONS_MAX = 256;
const CONNECT_WITHIN_MS = 10_000;
// Below the ephemeral port range.
const PORT_FIRST = 20_000;
const PORTS = 10_000;

/** If `ca` is set, the forwarder connects over TLS and trusts only that CA. */
export type ForwardTarget = { readonly host: string; readonly port: number; readonly ca?: string };

/**
 * Forwards a loopback TCP port to another host, byte for byte. HTTP and TLS pass through unchanged, so the two ends
 * verify each other as if they were connected directly.
 */
export class Forwarder implements AsyncDisposable {
  readonly port: number;
  readonly #server: Server;
  readonly #open: Set<Socket>;

  private constructor(server: Server, open: Set<Socket>) {
    this.#server = server;
    this.#open = open;
    this.port = (server.address() as AddressInfo).port;
  }

  /**
   * @param port the local port, or 0 for any free port
   * @param onError called when a connection to the target fails
   * @throws CliError if the port is in use
   */
  static async open(
    target: ForwardTarget,
    port: number,
    onError: (error: Error) => void = () => {},
  ): Promise<Forwarder> {
    const open = new Set<Socket>();
    const server = createServer({ allowHalfOpen: true }, (near) => {
      const far = connectTo(target);
      far.once('error', onError);
      far.once('timeout', () => far.destroy());
      far.once('connect', () => far.setTimeout(0));
      join(near, far);
      join(far, near);
      for (const socket of [near, far]) {
        open.add(socket);
        socket.once('close', () => open.delete(socket));
      }
    });
    server.maxConnections = CONNECTIONS_MAX;
    server.listen({ host: '127.0.0.1', port });
    try {
      await once(server, 'listening');
    } catch (cause) {
      throw new CliError(`Cannot forward from 127.0.0.1:${port}: the port is already in use`, { cause });
    }
    return new Forwarder(server, open);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#server.listening) return;
    const closed = once(this.#server, 'close');
    this.#server.close();
    for (const socket of this.#open) socket.destroy();
    await closed;
  }
}

/** The preferred local port for a peer. It is stable because git remotes contain the port and outlive the forwarder. */
export function forwardPort(target: { readonly host: string; readonly port: number }): number {
  const digest = createHash('sha256').update(`${target.host}:${target.port}`).digest();
  return PORT_FIRST + (digest.readUInt32BE(0) % PORTS);
}

function connectTo({ ca, ...target }: ForwardTarget): Socket {
  const options = {
    ...target,
    allowHalfOpen: true,
    timeout: CONNECT_WITHIN_MS,
    lookup: answeringLookup(target.port),
  };
  return ca === undefined ? connect(options) : connectToCluster(options, ca);
}

/** Pipes one direction. A half-close is passed on, and an error closes both sockets. */
function join(from: Socket, to: Socket): void {
  from.setNoDelay();
  from.pipe(to);
  from.on('error', () => to.destroy());
  from.on('close', (failed) => {
    if (failed || !from.readableEnded) to.destroy();
  });
}
