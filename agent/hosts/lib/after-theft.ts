import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { FORMAT_WITH_THEFTS } from '../../../src/ledger/format.ts';
import { isSafeKey } from '../../../src/ledger/thefts/exposed.ts';
import { haveUpgraded } from '../../../src/upgraded.ts';
import { BY_KITH } from '../../lib/by-kith.ts';

/** Makes a data key that no stolen host has. Once all members have upgraded, it lets the duties replace secrets. */
export async function prepareReplacing(localPeer: LocalPeer): Promise<void> {
  if (!isSafeKey(localPeer.view(), localPeer.view().dataKey)) await localPeer.rotateKey(BY_KITH);
  if (haveUpgraded(localPeer.peers(), FORMAT_WITH_THEFTS))
    await localPeer.command({ type: 'theft.ready' }, BY_KITH);
}
