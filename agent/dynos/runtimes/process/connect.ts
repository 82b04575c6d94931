import type { Socket } from 'node:net';
import { ownAddresses } from '../../../../src/dynos/networks/own-addresses.ts';
import type { DynoPort } from '../../../../src/interfaces/runtime.ts';
import { hostOf } from '../../../../src/network/routing/published/socket-table.ts';
import { boundSockets, heldBy } from '../../../lib/processes/bound-sockets.ts';
import type { DynoRecord } from '../keeper/protocol.ts';
import { connectToAny } from '../lib/connect-to-any.ts';
import { addressOf } from './known-dynos.ts';

/** Dynos share the host's network, so this connects only to a socket that the dyno's own processes have open. */
export async function connectToProcess(record: DynoRecord, asked: DynoPort): Promise<Socket | null> {
  const port = asked === 'PORT' ? record.port : asked;
  if (port === null) return null;
  const served = record.listening ? addressOf(record) : null;
  // The router trusts this address too, and the search below reads much of /proc.
  if (served?.port === port) return await connectToAny([served.host], port);
  const sockets = (await boundSockets('tcp')).filter((socket) => socket.port === port);
  const own = sockets.length === 0 ? [] : await heldBy(record.pid, sockets);
  const listeners = sockets.map((socket) => ({ host: hostOf(socket), isOwn: own.includes(socket) }));
  return await connectToAny(ownAddresses(listeners), port);
}
