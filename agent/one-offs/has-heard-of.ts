import type { OneOff, PeerStatus } from '../../src/interfaces/local-peer.ts';

/** Whether we have facts from after the dyno's start. A short command can exit before any facts list it. */
export function hasHeardOf(
  peers: readonly PeerStatus[],
  { dyno, peer, counter = Infinity }: OneOff,
): boolean {
  const facts = peers.find((status) => status.peer === peer)?.facts ?? null;
  return facts !== null && (facts.counter > counter || facts.oneOffs.some((each) => each.dyno === dyno));
}
