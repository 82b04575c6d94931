import type { TLSSocket } from 'node:tls';
import type { PeerId } from '../../../../src/ids.ts';
import { publicKeyOf } from '../../../../src/ledger/signing.ts';
import {
  parseStopAnswer,
  writeStopRequest,
  type StopAnswer,
  type StopScope,
} from '../../../../src/network/routing/stop-request.ts';
import type { Place } from '../../../../src/place.ts';
import { askRouter } from '../links/ask-router.ts';
import { dialPeer } from '../links/dial-peer.ts';
import { dialWay, type DialFailure } from '../links/dial-way.ts';
import type { Dialled } from '../links/peer-link.ts';
import { PeerTls } from '../links/peer-tls.ts';

const LOOK_MS = 4_000;
/** Longer than the router waits for its disk and for the dynos' exit. */
const STOP_MS = 40_000;

/** `deaf`: the router has the peer's key, but is too old for the request, or has not answered it. */
export type RouterReply = StopAnswer | 'deaf' | 'silent';

/** An open port proves too little: the kernel accepts for a frozen router, and another host may have got the address. */
export async function askOldRouter(
  dir: string,
  { peer, places }: { readonly peer: PeerId; readonly places: readonly Place[] },
  scope: StopScope,
): Promise<RouterReply> {
  const socket = places.length === 0 ? null : await dial(dir, peer, places);
  if (socket === null) return 'silent';
  socket.on('error', () => {});
  using _ = setTimeout(() => socket.destroy(), scope.length === 0 ? LOOK_MS : STOP_MS);
  const answer = await new Promise<StopAnswer | null>((resolve) =>
    askRouter(socket, writeStopRequest(scope), (got) =>
      resolve(typeof got === 'string' ? null : parseStopAnswer(got.head)),
    ),
  );
  socket.destroy();
  return answer ?? 'deaf';
}

async function dial(dir: string, peer: PeerId, places: readonly Place[]): Promise<TLSSocket | null> {
  const tls = new PeerTls(dir);
  tls.setMembers({ [Buffer.from(publicKeyOf(peer)).toString('hex')]: peer });
  // A relayed link would end at the agent, which is away.
  const paces = { nextAddressMs: 250, relayMs: 0, withinMs: LOOK_MS };
  const result = await new Promise<Dialled | DialFailure>((resolve) =>
    dialPeer(places, (way, done) => dialWay({ tls, relayPath: '' }, peer, way, done), paces, resolve),
  );
  return typeof result === 'string' ? null : result.socket;
}
