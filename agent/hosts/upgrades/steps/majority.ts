import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import { seesMajority } from '../../../../src/monitoring/notifications/senders.ts';
import { isBehind } from '../../../../src/peer/dynos/outdated-part.ts';
import type { PeerState } from '../../../../src/peer/state.ts';
import { pause } from '../../../lib/waiting/pause.ts';

export type MajorityParts = {
  readonly localPeer: Pick<LocalPeer, 'peers'>;
  readonly loop: { readonly state: PeerState };
  readonly neighbours: { meet(): Promise<void> };
};

/** After a split, links return one by one, and a meeting skips the peers that were late to answer. */
const STEADY_MS = 15_000;
const LOOK_MS = 1_000;

/** Interrupts a performer, and leaves its order open. */
export class CutOff extends Error {}

/** Asks the other hosts for their news. False if this host may still lack an admin's latest choice. */
export async function catchUp({ localPeer, loop, neighbours }: MajorityParts): Promise<boolean> {
  if (!seesMajority(localPeer.peers())) return false;
  await neighbours.meet();
  return seesMajority(localPeer.peers()) && !isBehind(loop.state);
}

export async function untilRejoined({ localPeer }: MajorityParts, signal: AbortSignal): Promise<void> {
  for (let since = performance.now(); performance.now() - since < STEADY_MS; await pause(LOOK_MS, signal)) {
    signal.throwIfAborted();
    if (!seesMajority(localPeer.peers())) since = performance.now();
  }
}
