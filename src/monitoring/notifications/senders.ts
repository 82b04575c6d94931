import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { rendezvousOrder } from '../../ledger/home.ts';
import type { PeerFacts } from '../../facts.ts';
import { FORMAT_WITH_OUTCOMES } from '../../ledger/format.ts';

const FORMAT_MIN = 4;

/**
 * The live peers that can send notifications. The first decides what to send. This is not a duty, because peers with a
 * full disk must come last: they cannot record what they sent.
 */
export function sendersAmong(statuses: readonly PeerStatus[]): readonly PeerId[] {
  const able = statuses.filter(
    ({ verdict, facts }) => verdict === 'alive' && (facts?.format ?? 1) >= FORMAT_MIN,
  );
  const troubled = new Set(
    able.filter(({ facts }) => facts?.disk?.trouble !== undefined).map(({ peer }) => peer),
  );
  const ranked = rendezvousOrder(
    'notifications',
    able.map(({ peer }) => peer),
  );
  return ranked.sort((a, b) => Number(troubled.has(a)) - Number(troubled.has(b)));
}

/**
 * The first sender that knows all events. An older agent ahead of it cannot be told to stand back, so the order must
 * not change: that agent keeps sending the events that it knows, and this peer sends the others.
 */
export function alarmSender(statuses: readonly PeerStatus[]): PeerId | undefined {
  return sendersAmong(statuses.filter(({ facts }) => (facts?.format ?? 1) >= FORMAT_WITH_OUTCOMES))[0];
}

/** An older agent would run all its checks at each of the sender's examinations, and wear out its disk. */
export function answersRoutinely(facts: PeerFacts | undefined): boolean {
  return (facts?.format ?? 1) >= FORMAT_WITH_OUTCOMES;
}

/** If not, this host may be the one that is cut off. */
export function seesMajority(statuses: readonly PeerStatus[]): boolean {
  return 2 * statuses.filter(({ verdict }) => verdict === 'alive').length > statuses.length;
}
