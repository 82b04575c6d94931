import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { isSafeKey } from '../../../src/ledger/thefts/exposed.ts';
import { BY_KITH } from '../../lib/by-kith.ts';

/** Makes a data key that no stolen host has, and then lets the duties replace secrets. */
export async function prepareReplacing(localPeer: LocalPeer): Promise<void> {
  if (!isSafeKey(localPeer.view(), localPeer.view().dataKey)) await localPeer.rotateKey(BY_KITH);
  await localPeer.command({ type: 'theft.ready' }, BY_KITH);
}
