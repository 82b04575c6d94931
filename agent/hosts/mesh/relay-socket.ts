import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Logger } from 'pino';
import type { PeerId } from '../../../src/ids.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import { listenPrivately } from '../../lib/processes/listen-privately.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';

const SERVICE = 'router';
/** Limit per direction. Each connection buffers at most about 1 MiB in its channel and two sockets. */
const CONNECTIONS_MAX = 256;
const LINE_BYTES_MAX = 128;
const LINE_MS = 5_000;
const OPEN_MS = 10_000;

type Options = {
  readonly path: string;
  readonly mesh: Mesh;
  /** Where this peer's router listens for other peers. */
  readonly router: { readonly host: string; readonly port: number };
  readonly tasks: Tasks;
  readonly log: Logger;
};

/**
 * Opens a Unix socket that tunnels the local router through the mesh to routers it cannot reach directly. The client
 * writes a peer id and a newline. The socket is then spliced to the port on which that peer's router serves other
 * peers; no other port can be reached. If the peer is unreachable, the socket closes immediately.
 */
export async function openRelaySocket(options: Options): Promise<AsyncDisposable> {
  const { path, mesh, router, tasks, log } = options;
  const here = new Set<Socket>();
  const there = new Set<Duplex>();

  mesh.serve(SERVICE, (channel, from) => {
    if (there.size >= CONNECTIONS_MAX) {
      log.warn({ peer: from, connections: there.size }, 'too many relayed connections to the router');
      channel.destroy();
      return;
    }
    keep(there, channel);
    splice(channel, connect({ ...router, allowHalfOpen: true, noDelay: true }));
  });

  const server = createServer({ allowHalfOpen: true }, (socket) => {
    keep(here, socket);
    socket.on('error', ignore);
    if (here.size > CONNECTIONS_MAX) socket.destroy();
    else tasks.run('relay to a router', () => relay(socket, mesh, log));
  });
  await listenPrivately(server, path);
  return {
    async [Symbol.asyncDispose]() {
      const closed = once(server, 'close');
      server.close();
      for (const connection of [...here, ...there]) connection.destroy();
      await closed;
    },
  };
}

async function relay(socket: Socket, mesh: Mesh, log: Logger): Promise<void> {
  const left = new AbortController();
  const onClose = (): void => left.abort();
  socket.once('close', onClose);
  let peer: PeerId | null = null;
  try {
    peer = await readPeer(socket);
    const signal = AbortSignal.any([left.signal, AbortSignal.timeout(OPEN_MS)]);
    splice(socket, await mesh.open(peer, SERVICE, signal));
  } catch (err) {
    log.debug({ peer, err }, "could not reach a peer's router through the mesh");
    socket.destroy();
  } finally {
    socket.off('close', onClose);
  }
}

/** Reads the first line and leaves the rest in the socket. */
async function readPeer(socket: Socket): Promise<PeerId> {
  const signal = AbortSignal.timeout(LINE_MS);
  let line = '';
  for (;;) {
    const chunk = socket.read() as Buffer | null;
    if (chunk === null) {
      if (socket.readableEnded || socket.destroyed)
        throw new Error('The connection closed before sending a peer id');
      await once(socket, 'readable', { signal });
      continue;
    }
    const end = chunk.indexOf('\n');
    line += chunk.toString('latin1', 0, end === -1 ? undefined : end);
    if (line.length > LINE_BYTES_MAX) throw new Error('The first line is too long');
    if (end === -1) continue;
    if (end + 1 < chunk.length) socket.unshift(chunk.subarray(end + 1));
    return line as PeerId;
  }
}

/** Pipes two streams into each other. A half-close is forwarded; a failure destroys both. */
function splice(left: Duplex, right: Duplex): void {
  for (const [from, to] of [
    [left, right],
    [right, left],
  ] as const) {
    from.on('error', ignore);
    from.once('close', () => {
      if (!from.readableEnded || !from.writableFinished) to.destroy();
    });
    if (from.destroyed) to.destroy();
    else from.pipe(to);
  }
}

function keep<T extends Duplex>(all: Set<T>, stream: T): void {
  all.add(stream);
  stream.once('close', () => all.delete(stream));
}

function ignore(): void {
  // Errors are handled by the `close` event that follows.
}
