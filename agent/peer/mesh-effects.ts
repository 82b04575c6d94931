/*
 * Connects the peer loop to the mesh.
 *
 * New ops and facts go to each connected peer on its control stream, in one hop. They are also gossiped, but only while
 * some member has no link to this peer. In one run with ten peers on one host, this cut the median delay from 39 ms
 * with gossipsub to 10 ms, and idle writes by more than half.
 *
 * Both paths may lose messages. Anti-entropy (src/peer/ledger-part.ts) repairs that on each new connection, when it
 * finds a gap, and every few seconds with a random peer.
 */
import type { Logger } from 'pino';
import type { PeerId } from '../../src/ids.ts';
import type { PeerEffect } from '../../src/peer/effects.ts';
import type { PeerEvent } from '../../src/peer/events.ts';
import type { GossipMessage, PeerMessage } from '../../src/peer/messages.ts';
import type { Mesh } from '../../src/interfaces/mesh.ts';
import type { PortState } from '../../src/hosts/membership/types.ts';
import type { Store } from '../../src/interfaces/store.ts';
import type { Tasks } from '../lib/waiting/tasks.ts';
import { registerSendOps } from './op-transfer.ts';
import type { PeerLoop } from './peer-loop.ts';
import { sendMessage } from './send-message.ts';
import { decodeMessage, encodeMessage } from './wire.ts';
import { peerRef } from '../../src/api/peer-names.ts';
import { distanceMs } from '../../src/hosts/membership/round-trips.ts';

export const GOSSIP_TOPIC = 'kith/peer/1';
/** Larger messages are not gossiped. Peers without a link get their contents through anti-entropy. */
const GOSSIP_BYTES_MAX = 15 * 1024;
const PROBE_TIMEOUT_MS = 400;

type Parts = { readonly mesh: Mesh; readonly store: Store; readonly tasks: Tasks };

/** Performs the effects that use the mesh. */
export function registerMeshEffects(loop: PeerLoop, parts: Parts): void {
  const { mesh, tasks } = parts;
  let others = 0;
  mesh.useNames((peer) => peerRef(loop.state.fold.view, peer).name);
  mesh.useDistances((peer) => distanceMs(loop.state.membership, peer));
  loop.perform('send', ({ to, message }) => sendMessage(loop, mesh, [to], message));
  registerSendOps(loop, parts);
  loop.perform('gossip', ({ message }) => tellAll(loop, mesh, others, message));
  loop.perform('probePorts', (effect) => tasks.run('probe ports', () => probePorts(loop, mesh, effect)));
  loop.perform('challenge', ({ peer }) => mesh.challenge(peer));
  loop.perform('members', ({ members }) => {
    others = members.length;
    mesh.setMembers(members);
  });
}

/** Turns what happens on the mesh into events, including the links that already exist. */
export function dispatchMeshEvents(loop: PeerLoop, mesh: Mesh, log: Logger): void {
  const dispatch = (event: PeerEvent): void => loop.dispatch(event);
  mesh.onConnected((peer) => dispatch(connectedTo(mesh, peer)));
  mesh.onDisconnected((peer) => dispatch({ tag: 'disconnected', peer }));
  mesh.onMissed((peer) => dispatch({ tag: 'missed', peer }));
  const tellRelayed = (): void => dispatch({ tag: 'relayed', links: mesh.relayed() });
  mesh.onRelayed(tellRelayed);
  tellRelayed();
  mesh.onFrame((from, frame) => {
    const message = decodeMessage(frame) as PeerMessage | null;
    if (message === null) log.warn({ peer: from, bytes: frame.length }, 'rejected an invalid frame');
    else dispatch({ tag: 'message', from, message });
  });
  mesh.subscribe(GOSSIP_TOPIC, (from, data) => {
    const message = decodeMessage(data) as GossipMessage | null;
    if (message === null) log.warn({ peer: from, bytes: data.length }, 'rejected an invalid gossip message');
    else dispatch({ tag: 'gossip', from, message });
  });
  for (const peer of mesh.connected()) dispatch(connectedTo(mesh, peer));
}

function connectedTo(mesh: Mesh, peer: PeerId): PeerEvent {
  const end = mesh.linkEnd(peer);
  return { tag: 'connected', peer, ...(end === null ? {} : { end }) };
}

/** Sends the message to every connected peer, and also gossips it if any member is not connected. */
function tellAll(loop: PeerLoop, mesh: Mesh, others: number, message: GossipMessage): void {
  const connected = mesh.connected();
  sendMessage(loop, mesh, connected, message);
  if (connected.length >= others) return;
  const bytes = encodeMessage(message);
  if (bytes.length <= GOSSIP_BYTES_MAX) mesh.publish(GOSSIP_TOPIC, bytes);
}

async function probePorts(
  loop: PeerLoop,
  mesh: Mesh,
  effect: PeerEffect & { tag: 'probePorts' },
): Promise<void> {
  const { peer, agent, router } = effect.target;
  const probe = ({ host, port }: typeof agent): Promise<PortState> =>
    mesh.probePort(host, port, PROBE_TIMEOUT_MS + mesh.distanceMs(peer));
  // The router matters only if the agent refuses. For a distant host, waiting for that would cost a round trip.
  const early = mesh.distanceMs(peer) > 0 ? probe(router) : null;
  const agentState = await probe(agent);
  const routerState = agentState === 'refused' ? await (early ?? probe(router)) : 'timeout';
  loop.dispatch({ tag: 'ports', peer, agent: agentState, router: routerState });
}
