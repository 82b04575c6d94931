import type { PeerId } from '../../ids.ts';
import { rosterOf } from './roster.ts';
import { clusterSize, draw, type Draft, type Outgoing } from './state.ts';
import { GOSSIP_FANOUT, GOSSIP_MS, RUMOURS_PER_MESSAGE_MAX, retransmits } from './timing.ts';
import type { Evidence, Rumour, SwimMessage } from './types.ts';

/** Queues a rumour for gossip, replacing any earlier rumour about the same peer. */
export function spreadRumour(draft: Draft, rumour: Rumour): void {
  draft.rumours.set(rumour.peer, { news: rumour, left: retransmits(clusterSize(draft)) });
}

export function spreadEvidence(draft: Draft, evidence: Evidence): void {
  draft.evidence.set(`${evidence.by} ${evidence.peer}`, {
    news: evidence,
    left: retransmits(clusterSize(draft)),
  });
  // Send our own finding at once: other peers may be waiting for a second witness.
  if (evidence.by === draft.self) draft.nextGossipAt = draft.now;
}

/** Drops queued rumours about a peer, and queued evidence about it or from it. */
export function silence(draft: Draft, peer: PeerId): void {
  draft.rumours.delete(peer);
  silenceEvidence(draft, peer);
  for (const [key, { news }] of draft.evidence) if (news.by === peer) draft.evidence.delete(key);
}

export function silenceEvidence(draft: Draft, peer: PeerId): void {
  for (const [key, { news }] of draft.evidence) if (news.peer === peer) draft.evidence.delete(key);
}

/** The sequence number of a ping that only carries gossip and needs no ack. */
export const UNANSWERED = 0;

/** Sends a ping with our queued gossip. Returns the sequence number to expect in the ack. */
export function sendPing(draft: Draft, to: PeerId, sampleMs: number | null = null): number {
  draft.sequence += 1;
  tell(draft, to, draft.sequence, sampleMs);
  return draft.sequence;
}

function tell(draft: Draft, to: PeerId, n: number, sampleMs: number | null = null): void {
  draft.effects.push({
    tag: 'send',
    to,
    message: {
      t: 'ping',
      n,
      rumours: [aboutSelf(draft), ...rumoursFor(draft, to)],
      evidence: evidenceFor(draft, to),
      ...(sampleMs !== null && { rtt: Math.round(sampleMs) }),
    },
  });
}

/** Selects rumours for one message: any that the receiver must refute, then those sent least often. */
export function rumoursFor(draft: Draft, to: PeerId): readonly Rumour[] {
  const receiver = draft.members.get(to);
  // Lifeguard's buddy system: every peer that contacts a suspect tells it about the suspicion. In the same way, a peer
  // restored from an old disk learns which incarnation the others have for it.
  const mustHear = receiver !== undefined && (receiver.status !== 'alive' || receiver.isBehind);
  const own: readonly Rumour[] = mustHear
    ? [{ peer: to, incarnation: receiver.incarnation, state: receiver.status, by: draft.self }]
    : [];
  const isNews = (peer: PeerId) => peer !== to && peer !== draft.self;
  return [...own, ...take(draft.rumours, RUMOURS_PER_MESSAGE_MAX - 1, isNews)];
}

export function evidenceFor(draft: Draft, to: PeerId): readonly Evidence[] {
  return take(draft.evidence, RUMOURS_PER_MESSAGE_MAX, (_key, { peer, by }) => peer !== to && by !== to);
}

/** Sends queued gossip to a few random peers, at once and then every 100 ms. Sends nothing without news. */
export function gossip(draft: Draft): void {
  if (!hasNews(draft) || draft.now < draft.nextGossipAt) return;
  draft.nextGossipAt = draft.now + GOSSIP_MS * (1 + draft.health);
  for (const peer of listeners(draft)) tell(draft, peer, UNANSWERED);
  if (draft.rumours.has(draft.self)) countOwn(draft);
}

/** Prefers reachable peers. Retransmissions are limited, so they must not be wasted when most peers are silent. */
function listeners(draft: Draft): readonly PeerId[] {
  const { heard, silent } = rosterOf(draft);
  const first = draw(draft, heard, GOSSIP_FANOUT);
  return [...first, ...draw(draft, silent, GOSSIP_FANOUT - first.length)];
}

export function hasNews(draft: Draft): boolean {
  const { rumours, evidence } = draft;
  if (rumours.size === 0 && evidence.size === 0) return false;
  const [only, second] = rosterOf(draft).companions;
  if (only === undefined || second !== undefined) return true;
  // A peer is not told that it is alive, or what it found itself. With one listener, such news never leaves the queue.
  return (
    rumours.values().some(({ news }) => news.peer !== only || news.state !== 'alive') ||
    evidence.values().some(({ news }) => news.peer !== only && news.by !== only)
  );
}

/** Counts one transmission of our own rumour. Every ping includes it anyway; it is queued only to trigger gossip. */
function countOwn(draft: Draft): void {
  take(draft.rumours, 1, (peer) => peer === draft.self);
}

/** The rumour that starts every ping: the sender and its incarnation. */
export function aboutSelf(draft: Draft): Rumour {
  const { self, incarnation, left } = draft;
  return { peer: self, incarnation, state: left ? 'left' : 'alive', by: self };
}

/** Replaces that rumour, which is two thirds of an idle ping, with its number. */
export function shortened(message: SwimMessage): SwimMessage {
  if (message.t !== 'ping') return message;
  const [own, ...rumours] = message.rumours;
  return own?.state === 'alive' ? { ...message, rumours, incarnation: own.incarnation } : message;
}

/** Takes up to `count` of the least-sent items, and removes those that have no retransmissions left. */
function take<K, T>(
  queue: Map<K, Outgoing<T>>,
  count: number,
  isFor: (key: K, news: T) => boolean,
): readonly T[] {
  const entries = [...queue].filter(([key, { news }]) => isFor(key, news));
  const picked = entries.sort(([, a], [, b]) => b.left - a.left).slice(0, Math.max(0, count));
  for (const [key, { news, left }] of picked) {
    if (left <= 1) queue.delete(key);
    else queue.set(key, { news, left: left - 1 });
  }
  return picked.map(([, { news }]) => news);
}
