import { Socket } from 'node:net';
import { networkInterfaces } from 'node:os';
import type { Connection } from '@libp2p/interface';

/** Private fields of a libp2p connection. */
type Inner = { readonly maConn?: { readonly socket?: unknown } };

/** Whether this host no longer has the connection's local address. Such a connection cannot receive anything. */
export function hasLostAddress(connection: Connection): boolean {
  const socket = (connection as Inner).maConn?.socket;
  const address = socket instanceof Socket ? socket.localAddress : undefined;
  if (address === undefined) return false;
  const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  return !address.startsWith('127.') && all.every((own) => own.address !== address);
}
