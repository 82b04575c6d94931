/* What the responder does about the packets that it hears. Section numbers refer to RFC 6762. */
import type { Place } from '../../place.ts';
import {
  askedFor,
  MDNS_PORT,
  rankOf,
  TTL_SECONDS,
  writeLegacyResponse,
  writeResponses,
  type HeardRecord,
  type Message,
  type Question,
  type Statement,
} from './messages.ts';
import { afterAnnouncement, withStale, type Claim, type Draft } from './responder-state.ts';

/** Section 6: how often a record may be multicast, and how often to defend it. */
export const MULTICAST_EVERY_MS = 1_000;
const DEFEND_EVERY_MS = 250;
/** A query this soon after a response has crossed it, or is a copy in the other IP family. */
const CROSSING_MS = 50;
/** Section 8.2. */
const LOST_TIE_MS = 1_000;
/** Section 8.1: after this many conflicts in a row, probe slowly. */
const CONFLICTS = { count: 15, withinMs: 10_000, waitMs: 5_000 } as const;
const RETRY_TAKEN_MS = 60_000;
/** Peers cannot hear each other's unicast responses, so a fixed number of them sends these. */
const UNICAST_TURNS = 3;
const UNICASTS_PER_SECOND_MAX = 100;

export function hearResponse(draft: Draft, { records, mark }: Message, from: Place): void {
  if (from.port !== MDNS_PORT) return;
  for (const [name, heard] of Map.groupBy(records, (record) => record.name)) {
    const claim = draft.state.claims.get(name);
    if (claim === undefined) continue;
    if (mark === draft.state.mark) hearPeer(draft, name, claim, heard);
    else hearStranger(draft, name, claim, heard, { by: from.host, isKith: mark !== null });
  }
}

function hearPeer(draft: Draft, name: string, claim: Claim, heard: readonly HeardRecord[]): void {
  const { now } = draft;
  const { phase, addresses } = claim;
  if (phase.tag === 'taken') return;
  const given = heard.flatMap(({ address, ttl }) => (address !== null && ttl > 0 ? [address] : []));
  if (phase.tag === 'probing' || given.join() !== addresses.join()) {
    const next = withStale(claim, given);
    return draft.set(name, phase.tag === 'held' ? rescued(draft, next, heard) : next);
  }
  const answered: Claim = { ...claim, answerAt: Infinity, askedBy: null, heardAt: now };
  // The same packet also arrives by the other IP family, and this peer hears its own. Goodbyes remain to be said.
  const counts = claim.dueAt < Infinity && now - claim.heardAt > MULTICAST_EVERY_MS / 2;
  draft.set(
    name,
    counts && claim.stale.length === 0 ? afterAnnouncement(answered, phase.announced + 1, now) : answered,
  );
}

/** Sections 6.6 and 10.1: a cache keeps a record for a second after its goodbye, so that others who have it can save it. */
function rescued(draft: Draft, claim: Claim, heard: readonly HeardRecord[]): Claim {
  const isEnded = heard.some(({ address, ttl }) => ttl === 0 && claim.addresses.includes(address ?? ''));
  return isEnded ? answering(claim, draft.now + draft.turnMs(), DEFEND_EVERY_MS, null) : claim;
}

type Stranger = { readonly by: string; readonly isKith: boolean };

function hearStranger(
  draft: Draft,
  name: string,
  claim: Claim,
  heard: readonly HeardRecord[],
  stranger: Stranger,
): void {
  const live = heard.filter(({ ttl }) => ttl > 0);
  const { phase, addresses, stale } = claim;
  if (live.length === 0) {
    if (phase.tag === 'taken')
      draft.set(name, { ...claim, dueAt: Math.min(claim.dueAt, draft.now + CONFLICTS.waitMs) });
    else if (phase.tag === 'held') draft.set(name, rescued(draft, claim, heard));
    return;
  }
  // Some access points repeat our records. But a host's own responder has a right to its name, whatever the address.
  const ours = draft.state.wish.hostnames.has(name) ? [] : [...addresses, ...stale];
  const given = live.flatMap(({ address }) => address ?? []);
  const differs = given.some((address) => !ours.includes(address));
  if (phase.tag !== 'held') {
    if (differs || given.length === 0) yieldTo(draft, name, claim, stranger);
  } else if (differs) probeAgain(draft, name, claim, draft.draw(0, DEFEND_EVERY_MS));
}

function yieldTo(draft: Draft, name: string, claim: Claim, { by, isKith }: Stranger): void {
  draft.sayGoodbye(name, claim);
  draft.set(name, {
    ...claim,
    phase: { tag: 'taken', by },
    dueAt: draft.now + RETRY_TAKEN_MS,
    answerAt: Infinity,
    heardAt: -Infinity,
    stale: [],
    isBorrowed: !isKith,
  });
}

/** Sections 8.2 and 9. */
function probeAgain(draft: Draft, name: string, claim: Claim, waitMs: number): void {
  const { now } = draft;
  const recent = draft.state.conflicts.filter((at) => at < now && now - at < CONFLICTS.withinMs);
  const conflicts = [...recent, now].slice(-CONFLICTS.count);
  draft.state = { ...draft.state, conflicts };
  const dueAt = now + (conflicts.length < CONFLICTS.count ? waitMs : CONFLICTS.waitMs);
  draft.set(name, { ...claim, phase: { tag: 'probing', sent: 0 }, dueAt, answerAt: Infinity });
}

export function hearQuery(draft: Draft, message: Message, from: Place): void {
  if (from.port !== MDNS_PORT) return hearLegacyQuery(draft, message, from);
  const unicast = new Map<string, Statement>();
  for (const question of message.questions) {
    const { name } = question;
    const claim = draft.state.claims.get(name);
    if (claim === undefined) continue;
    if (message.probes.has(name)) hearProbe(draft, name, claim, message, from);
    else if (claim.phase.tag !== 'held' || isKnown(message, question, claim)) continue;
    // Section 5.4: multicast anyway if the other caches are getting old.
    else if (question.wantsUnicast && draft.now - claim.heardAt < (TTL_SECONDS * 1_000) / 4)
      unicast.set(name, { name, addresses: claim.addresses });
    else if (draft.now - claim.heardAt >= CROSSING_MS) {
      const waitMs = draft.turnMs() + (message.isTruncated ? draft.draw(400, 500) : 0);
      draft.set(name, answering(claim, draft.now + waitMs, MULTICAST_EVERY_MS, from.host));
    }
  }
  if (message.questions.length === 0) hearKnownAnswers(draft, message, from);
  for (const bytes of writeResponses([...unicast.values()], draft.state.mark))
    sendUnicast(draft, bytes, from);
}

function hearProbe(draft: Draft, name: string, claim: Claim, { mark, probes }: Message, from: Place): void {
  if (mark === draft.state.mark || claim.phase.tag === 'taken') return;
  // Defending the name would make its owner, which was only switched off, rename itself.
  if (mark === null && (claim.isBorrowed || draft.state.wish.hostnames.has(name)))
    yieldTo(draft, name, claim, { by: from.host, isKith: false });
  else if (claim.phase.tag === 'held') draft.set(name, answering(claim, draft.now, DEFEND_EVERY_MS, null));
  else if (rankOf(claim.addresses) < (probes.get(name) ?? '')) probeAgain(draft, name, claim, LOST_TIE_MS);
}

/** Section 7.2: the rest of a truncated query. */
function hearKnownAnswers(draft: Draft, message: Message, from: Place): void {
  for (const { name } of message.records) {
    const claim = draft.state.claims.get(name);
    if (claim?.askedBy === from.host && knowsAll(message, name, claim.addresses))
      draft.set(name, { ...claim, answerAt: Infinity, askedBy: null });
  }
}

function hearLegacyQuery(draft: Draft, { id, questions: [question] }: Message, from: Place): void {
  const claim = question && draft.state.claims.get(question.name);
  if (question !== undefined && claim?.phase.tag === 'held' && from.port !== 0)
    sendUnicast(draft, writeLegacyResponse(id, question, claim.addresses), from);
}

/** Section 7.1. */
function isKnown(message: Message, question: Question, { addresses }: Claim): boolean {
  const asked = askedFor(question, addresses);
  return asked.length > 0 && knowsAll(message, question.name, asked);
}

function knowsAll({ records }: Message, name: string, addresses: readonly string[]): boolean {
  return addresses.every((address) =>
    records.some((known) => known.name === name && known.address === address && known.ttl >= TTL_SECONDS / 2),
  );
}

/** Schedules a multicast response, no sooner than `everyMs` after the last. */
function answering(claim: Claim, at: number, everyMs: number, asker: string | null): Claim {
  return {
    ...claim,
    answerAt: Math.min(claim.answerAt, Math.max(at, claim.heardAt + everyMs)),
    askedBy: claim.answerAt === Infinity || claim.askedBy === asker ? asker : null,
  };
}

function sendUnicast(draft: Draft, bytes: Uint8Array, to: Place): void {
  const { unicasts, wish } = draft.state;
  const { since, count } = draft.now - unicasts.since < 1_000 ? unicasts : { since: draft.now, count: 0 };
  if (wish.turn >= UNICAST_TURNS || count >= UNICASTS_PER_SECOND_MAX) return;
  draft.state = { ...draft.state, unicasts: { since, count: count + 1 } };
  draft.datagrams.push({ bytes, to });
}
