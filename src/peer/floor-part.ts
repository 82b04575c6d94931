/*
 * A member below the floor counts as down, whatever its link to the mesh. The two agents would misunderstand each
 * other's leases. They exchange only facts, which show when the member has upgraded.
 */
import type { PeerId } from '../ids.ts';
import { floorOf } from '../ledger/floor.ts';
import type { PeerEffect } from './effects.ts';
import { askFacts } from './facts/ask-facts.ts';
import { onConnected, onDisconnected } from './membership-part.ts';
import type { PeerState } from './state.ts';
import { withEntry, withoutEntry, type Work } from './work.ts';

const ASK_EVERY_MS = 15_000;
/** After an upgrade, many members announce a format. They share one write. */
const SAVE_WAIT_MS = 2_000;
const FACTS_EXCHANGE: ReadonlySet<unknown> = new Set(['facts-ask', 'facts-page', 'facts-next']);

/** A member that this peer has never heard of gets the benefit of the doubt. */
export function isBelowFloor({ formats, fold }: Pick<PeerState, 'formats' | 'fold'>, peer: PeerId): boolean {
  return (formats[peer] ?? Infinity) < floorOf(fold.view);
}

export function onLinkUp(work: Work, peer: PeerId): void {
  if (isBelowFloor(work.state, peer)) setUnlinked(work, peer, work.now.mono);
  else onConnected(work, peer);
}

export function onLinkDown(work: Work, peer: PeerId): void {
  if (work.state.unlinked.has(peer)) work.state.unlinked = withoutEntry(work.state.unlinked, peer);
  onDisconnected(work, peer);
}

/** Remembers a member's format across restarts, and takes up or ends the link if it has crossed the floor. */
export function noteFormat(work: Work, peer: PeerId, format: number): void {
  const { state, now } = work;
  if (state.formats[peer] === format) return;
  state.formats = { ...state.formats, [peer]: format };
  state.saveDatesAt ??= now.mono + SAVE_WAIT_MS;
  if (!isBelowFloor(state, peer)) {
    if (!state.unlinked.has(peer)) return;
    state.unlinked = withoutEntry(state.unlinked, peer);
    return onConnected(work, peer);
  }
  if (state.facts.has(peer)) state.facts = withoutEntry(state.facts, peer);
  if (!state.connected.has(peer)) return;
  onDisconnected(work, peer);
  setUnlinked(work, peer, now.mono);
}

/** Whether to read a message. It is not parsed yet, because an old agent's may not parse. */
export function mayHear(work: Work, from: PeerId, message: unknown): boolean {
  const format = formatIn(message, from);
  if (format === null || format >= floorOf(work.state.fold.view))
    return !isBelowFloor(work.state, from) || FACTS_EXCHANGE.has(fieldsOf(message)['t']);
  noteFormat(work, from, format);
  // An upgrade brings a new link.
  if (work.state.unlinked.has(from)) setUnlinked(work, from, Infinity);
  return false;
}

/** Needs no timer, since anti-entropy wakes the peer every few seconds. */
export function askUnlinked(work: Work): void {
  for (const [peer, askAt] of work.state.unlinked) {
    if (work.now.mono < askAt) continue;
    setUnlinked(work, peer, work.now.mono + ASK_EVERY_MS);
    askFacts(work, peer, [peer]);
  }
}

export function withoutUnlinkedSends({ state, effects }: Work): readonly PeerEffect[] {
  if (state.unlinked.size === 0) return effects;
  return effects.filter(
    (effect) =>
      effect.tag !== 'send' || !state.unlinked.has(effect.to) || FACTS_EXCHANGE.has(effect.message.t),
  );
}

function setUnlinked({ state }: Work, peer: PeerId, askAt: number): void {
  state.unlinked = withEntry(state.unlinked, peer, askAt);
}

/** The sender's own format, if the message shows it. The oldest agents send whole records. */
function formatIn(message: unknown, from: PeerId): number | null {
  const { t, records, pieces } = fieldsOf(message);
  const items = t === 'facts' ? records : t === 'facts-page' ? pieces : null;
  if (!Array.isArray(items)) return null;
  const own = items.map(fieldsOf).find(({ peer }) => peer === from);
  if (own === undefined) return null;
  const format = t === 'facts' ? (own['format'] ?? 1) : fieldsOf(own['set'])['format'];
  return typeof format === 'number' ? format : null;
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
}
