import type { AddressInfo, Server } from 'node:net';
import { PlatformError } from '../../../../src/errors.ts';
import type { RouterHandle } from '../../../../src/interfaces/router.ts';
import { listenOrMove } from '../../../lib/processes/listen-or-move.ts';
import type { ListenOptions } from '../control/control.ts';

export type Servers = Readonly<Record<'near' | 'secure' | 'far', Server>>;

export const BACKLOG = 1024;

export async function listenAll({ near, secure, far }: Servers, options: ListenOptions): Promise<void> {
  const { host, port, httpsPort, proxyHost, proxyPort, movablePorts = [] } = options;
  const open: typeof listen = (server, address, wanted, what) =>
    listenOrMove(wanted, movablePorts.includes(wanted), (tried) => listen(server, address, tried, what));
  await open(near, host, port, 'HTTP requests');
  if (httpsPort !== null) await open(secure, host, httpsPort, 'HTTPS requests');
  await open(far, proxyHost, proxyPort, "other peers' requests");
}

/** A router that replaces a removed host's inherits no ports for apps, and opens those of `options` later. */
export function portsOf(
  { near, secure, far }: Servers,
  options: ListenOptions,
): Pick<RouterHandle, 'httpPort' | 'httpsPort' | 'proxyPort'> {
  const closedHttpsPort = near.listening ? null : options.httpsPort;
  return {
    httpPort: near.listening ? portOf(near) : options.port,
    httpsPort: secure.listening ? portOf(secure) : closedHttpsPort,
    proxyPort: portOf(far),
  };
}

export function portOf(server: Server): number {
  return (server.address() as AddressInfo).port;
}

function listen(server: Server, host: string, port: number, what: string): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', (error: NodeJS.ErrnoException) => {
      const found = error.code === 'EADDRINUSE' ? 'another program uses this port' : error.message;
      reject(
        new PlatformError('conflict', `Cannot listen for ${what} on "${host}:${port}": ${found}`, {
          hint: 'Choose another port, or stop the program that uses this one',
          cause: error,
        }),
      );
    });
    server.listen({ host, port, backlog: BACKLOG }, resolve);
  });
}
