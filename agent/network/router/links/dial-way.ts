import { connect as connectSocket } from 'node:net';
import { connect, type TLSSocket } from 'node:tls';
import { answeringLookup } from '../../../../outside/dial.ts';
import type { PeerId } from '../../../../src/ids.ts';
import type { Failure } from '../requests/failures.ts';
import type { Way } from './peer-link.ts';
import type { PeerTls } from './peer-tls.ts';

/** Why a peer's router was not reached. */
export type DialFailure = Extract<Failure, 'peer-refused' | 'peer-timeout' | 'peer-stranger'>;

/**
 * Connects to a peer's router over one path and verifies the peer's identity.
 * @param relayPath the agent's relay socket, which expects the peer id as its first line
 * @param done called once, unless the returned cancel function is called first
 */
export function dialWay(
  { tls, relayPath }: { readonly tls: PeerTls; readonly relayPath: string },
  peer: PeerId,
  way: Way,
  done: (result: TLSSocket | DialFailure) => void,
): () => void {
  const socket =
    way === 'relay'
      ? relayed(tls, relayPath, peer)
      : connect({ ...tls.clientOptions(), ...way, lookup: answeringLookup(way.port) });
  let isSettled = false;
  const settle = (failure: DialFailure | null): void => {
    if (isSettled) return;
    isSettled = true;
    socket.off('close', onClose);
    if (failure === null) {
      socket.off('error', onError);
      done(socket);
    } else {
      socket.destroy();
      done(failure);
    }
  };
  const onError = (error: NodeJS.ErrnoException): void =>
    settle(error.code === 'ETIMEDOUT' ? 'peer-timeout' : 'peer-refused');
  const onClose = (): void => settle('peer-refused');
  socket.on('error', onError);
  socket.once('close', onClose);
  socket.once('secureConnect', () => {
    socket.setNoDelay(true);
    settle(tls.peerOf(socket) === peer ? null : 'peer-stranger');
  });
  return () => {
    isSettled = true;
    socket.destroy();
  };
}

/** TLS runs end to end, so relays cannot read the traffic. */
function relayed(tls: PeerTls, path: string, peer: PeerId): TLSSocket {
  const socket = connectSocket(path);
  socket.write(`${peer}\n`);
  const secure = connect({ ...tls.clientOptions(), socket });
  // The socket closes if the agent is down or cannot reach the peer either. TLS would otherwise keep waiting.
  socket.on('error', () => secure.destroy());
  socket.once('close', () => secure.destroy());
  return secure;
}
