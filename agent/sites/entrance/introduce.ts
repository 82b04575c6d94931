import { connect, type Socket } from 'node:net';
import type { Place } from '../../../src/place.ts';
import { WELCOME, writeIntroduction } from '../../../src/network/routing/sni-routing/introduction.ts';
import type { Endpoint } from '../../../src/network/routing/published/proxy-header.ts';
import { readHead } from '../../lib/peer-service/read-head.ts';

const WELCOME_MS = 10_000;

/** Opens a connection that this host's router treats as an outsider's. */
export async function introduce(router: Place, token: string, visitor: Endpoint): Promise<Socket> {
  // `readHead` and the next owner see every failure.
  const socket = connect({ ...router, allowHalfOpen: true, noDelay: true }).on('error', () => {});
  socket.write(writeIntroduction(token, visitor));
  try {
    if ((await readHead(socket, WELCOME_MS)) !== WELCOME) throw new Error('Expected a welcome');
    return socket;
  } catch (cause) {
    socket.destroy();
    throw new Error("This host's router did not accept a visitor", { cause });
  }
}
