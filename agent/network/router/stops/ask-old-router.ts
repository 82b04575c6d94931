import type { TLSSocket } from 'node:tls';
import type { PeerId } from '../../../../src/ids.ts';
import { publicKeyOf } from '../../../../src/ledger/signing.ts';
import {
  parseStopAnswer,
  writeStopRequest,
  type StopAnswer,
  type StopScope,
} from '../../../../src/network/routing/stop-request.ts';
import type { RouterState } from '../../../../src/hosts/membership/types.ts';
import type { ResponseHead } from '../../../../src/network/routing/http1/response-head.ts';
import { PULSE_REQUEST, saysServing } from '../../../../src/network/routing/pulse-request.ts';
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

type Host = { readonly peer: PeerId; readonly places: readonly Place[] };

export async function askOldRouter(dir: string, host: Host, scope: StopScope): Promise<RouterReply> {
  const head = await ask(dir, host, writeStopRequest(scope), scope.length === 0 ? LOOK_MS : STOP_MS);
  return typeof head === 'string' ? head : (parseStopAnswer(head) ?? 'deaf');
}

/** Unlike the question of what runs there, this costs the router little more than the handshake. */
export async function askPulse(dir: string, host: Host): Promise<RouterState> {
  const head = await ask(dir, host, PULSE_REQUEST, LOOK_MS);
  if (head === 'silent') return head;
  return head !== 'deaf' && saysServing(head) ? 'serving' : 'on';
}

/** An open port proves too little: the kernel accepts for a frozen router, and another host may have got the address. */
async function ask(
  dir: string,
  { peer, places }: Host,
  request: string,
  withinMs: number,
): Promise<ResponseHead | 'deaf' | 'silent'> {
  const socket = places.length === 0 ? null : await dial(dir, peer, places);
  if (socket === null) return 'silent';
  socket.on('error', () => {});
  using _ = setTimeout(() => socket.destroy(), withinMs);
  const head = await new Promise<ResponseHead | 'deaf'>((resolve) =>
    askRouter(socket, request, (got) => resolve(typeof got === 'string' ? 'deaf' : got.head)),
  );
  socket.destroy();
  return head;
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
