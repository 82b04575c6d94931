import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';

/** Whether the volume's host is up with a healthy disk. A full disk has lost nothing, and may need the space. */
export function hasSoundWriter(peers: readonly PeerStatus[], volume: Volume): boolean {
  const { verdict, facts } = peers.find(({ peer }) => peer === writerOf(volume)) ?? {};
  return verdict === 'alive' && (facts?.disk?.trouble ?? 'full') === 'full';
}
