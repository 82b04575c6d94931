import { isIPv6 } from 'node:net';
import type { DynoAddress } from '../../../../../src/interfaces/runtime.ts';
import { BOOKS_DATABASE } from '../redis-databases.ts';
import { RedisServer, type RedisAdmin } from '../redis-server.ts';
import type { Login } from './users.ts';

/** Connects to the database of Kith's records, until `signal` aborts. */
export async function connectTo(
  { host, port }: DynoAddress,
  { user, password }: Login,
  signal: AbortSignal,
): Promise<RedisAdmin> {
  const url = `redis://${encodeURIComponent(user)}:${encodeURIComponent(password)}@${isIPv6(host) ? `[${host}]` : host}:${port}`;
  const admin = await new RedisServer(url, (address) => new URL(address)).connect(signal);
  await admin.send('SELECT', BOOKS_DATABASE);
  return admin;
}
