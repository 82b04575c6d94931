import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { ForwardProcess } from '../../scripts/lib/forward-process.ts';
import type { Peer } from '../cluster/peer.ts';

export function forwardAt(peer: Peer, line: string): Promise<ForwardProcess> {
  return ForwardProcess.start(line.split(' '), { KITH_HOST: `unix:${join(peer.dir, 'kith.sock')}` });
}

export async function unusedPort(): Promise<number> {
  await using server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

/** Sends bytes, ends that direction, and reads the answer to its end. */
export function exchange(port: number, sent: string | Buffer): Promise<Buffer> {
  return buffer(connect({ host: '127.0.0.1', port, allowHalfOpen: true }).end(sent));
}
