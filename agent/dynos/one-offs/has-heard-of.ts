import { isNewer } from '../../../src/hosts/deltas/delta.ts';
import type { OneOff, PeerStatus } from '../../../src/interfaces/local-peer.ts';

/** Whether we have facts from after the dyno's start. A short command can exit before any facts list it. */
export function hasHeardOf(peers: readonly PeerStatus[], { dyno, peer, factsVersion }: OneOff): boolean {
  const facts = peers.find((status) => status.peer === peer)?.facts ?? null;
  if (facts === null) return false;
  if (facts.oneOffs.some((each) => each.dyno === dyno)) return true;
  return factsVersion !== undefined && isNewer(facts, factsVersion);
}
