import type { Socket } from 'node:net';
import { ownAddresses } from '../../../../src/dynos/networks/own-addresses.ts';
import type { DynoPort } from '../../../../src/interfaces/runtime.ts';
import { hostOf } from '../../../../src/network/routing/published/socket-table.ts';
import { boundSockets, heldBy } from '../../../lib/processes/bound-sockets.ts';
import type { DynoRecord } from '../keeper/protocol.ts';
import { connectToAny } from '../lib/connect-to-any.ts';
import { addressOf } from './known-dynos.ts';

/** A pool opens many connections at once, and they share one search. */
const searches = new Map<string, Promise<readonly string[]>>();

/** Dynos share the host's network, so this connects only to a socket that the dyno's own processes have open. */
export async function connectToProcess(record: DynoRecord, asked: DynoPort): Promise<Socket | null> {
  const port = asked === 'PORT' ? record.port : asked;
  if (port === null) return null;
  const served = record.listening ? addressOf(record) : null;
  // The router trusts this address too, and the search below reads much of /proc.
  if (served?.port === port) return await connectToAny([served.host], port);
  const key = `${record.dyno} ${port}`;
  const search = searches.get(key) ?? findAddresses(record.pid, port).finally(() => searches.delete(key));
  searches.set(key, search);
  return await connectToAny(await search, port);
}

async function findAddresses(leader: number, port: number): Promise<readonly string[]> {
  const sockets = (await boundSockets('tcp')).filter((socket) => socket.port === port);
  const own = sockets.length === 0 ? [] : await heldBy(leader, sockets);
  return ownAddresses(sockets.map((socket) => ({ host: hostOf(socket), isOwn: own.includes(socket) })));
}
