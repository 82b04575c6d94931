import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';

/**
 * Starts a TCP proxy that delays both directions, and returns its port. It has no limit on bandwidth and no congestion
 * window, so only HTTP/2's window limits an upload.
 */
export async function startSlowLine(
  port: number,
  roundTripMs: number,
  owner: AsyncDisposableStack,
): Promise<number> {
  const delay = (from: Socket, to: Socket): void => {
    from.on('data', (data: Buffer) => setTimeout(() => to.write(data), roundTripMs / 2));
    from.on('close', () => setTimeout(() => to.end(), roundTripMs / 2));
    from.on('error', () => to.destroy());
  };
  const server = createServer({ noDelay: true }, (client) => {
    const proxy = connect({ host: '127.0.0.1', port, noDelay: true });
    delay(client, proxy);
    delay(proxy, client);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  owner.defer(() => void server.close());
  return (server.address() as AddressInfo).port;
}
