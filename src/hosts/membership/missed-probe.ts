import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';

/** A busy host can miss a probe. Within this time, it has answered again or counts as down. */
export const DOUBT_MS = 10_000;

/** A command that needs this very host should wait for the verdict, instead of refusing. */
export function hasMissedProbe(peers: readonly PeerStatus[], host: PeerId): boolean {
  return peers.some(({ peer, verdict }) => peer === host && verdict === 'unreachable');
}
