import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { rendezvousOrder } from '../../ledger/home.ts';

/**
 * The live peers that can send notifications. The first decides what to send. This is not a duty, because peers with a
 * full disk must come last: they cannot record what they sent.
 */
export function sendersAmong(statuses: readonly PeerStatus[]): readonly PeerId[] {
  const able = statuses.filter(({ verdict, facts }) => verdict === 'alive' && facts !== null);
  const troubled = new Set(
    able.filter(({ facts }) => facts?.disk?.trouble !== undefined).map(({ peer }) => peer),
  );
  const ranked = rendezvousOrder(
    'notifications',
    able.map(({ peer }) => peer),
  );
  return ranked.sort((a, b) => Number(troubled.has(a)) - Number(troubled.has(b)));
}

/** The peer that decides what to send, and records incidents. */
export function alarmSender(statuses: readonly PeerStatus[]): PeerId | undefined {
  return sendersAmong(statuses)[0];
}

/** If not, this host may be the one that is cut off. */
export function seesMajority(statuses: readonly PeerStatus[]): boolean {
  return 2 * statuses.filter(({ verdict }) => verdict === 'alive').length > statuses.length;
}
