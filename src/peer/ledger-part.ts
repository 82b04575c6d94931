/*
 * Writes and replicates ops. New ops and facts are broadcast at once, but only for speed. Anti-entropy repairs any
 * losses: peers compare what they have on each new connection, when they find a gap, and every few seconds with one
 * random peer.
 */

import { createHash } from 'node:crypto';
import { base32 } from 'multiformats/bases/base32';
import { PlatformError } from '../errors.ts';
import type { Epoch, PeerId } from '../ids.ts';
import {
  acceptOps,
  appendDrafts,
  holdingsOf,
  holdsOp,
  rangesMissing,
  restoreOps,
  vectorOf,
  type Vector,
} from '../ledger/author-logs.ts';
import { decodeOp } from '../ledger/codec.ts';
import { applyOps } from '../ledger/fold.ts';
import { adoptHlc } from '../ledger/hlc.ts';
import type { OpDraft, StoredOp } from '../ledger/op.ts';
import { compareFacts } from './facts/compare-facts.ts';
import { remembered } from '../lib/collections/remembered.ts';
import type { FactVersions, PeerMessage } from './messages.ts';
import { noteReplay } from './replay-part.ts';
import { checkNewOps } from './restore-part.ts';
import { digestOf } from './sync-digest.ts';
import { isMadeFrom, random, withEntry, type Work } from './work.ts';
import { noteBacklog } from './dynos/outdated-part.ts';
import { distanceMs } from '../hosts/membership/round-trips.ts';
import { VECTOR_FIELDS } from '../previous-release.ts';

/** The mean interval between anti-entropy rounds. A new connection syncs at once. */
export const SYNC_EVERY_MS = 5_000;
/** The minimum interval between requests to a peer for missing ops. One lost frame causes a burst of gaps. */
const ASK_EVERY_MS = 200;
/** The most op bytes in one gossip message. Larger writes spread by anti-entropy. */
const GOSSIP_OPS_BYTES_MAX = 12 * 1024;

/** Appends drafts to our own log. The ops are persisted first, then broadcast. */
export function appendOwn(work: Work, drafts: readonly OpDraft[]): readonly StoredOp[] {
  const { state, now } = work;
  const { logs, ops, hlc } = appendDrafts(
    state.logs,
    {
      cluster: state.identity.cluster,
      signer: state.identity.signer,
      epoch: state.epoch,
      hlc: state.hlc,
      wall: now.wall,
    },
    drafts,
  );
  state.logs = logs;
  state.hlc = hlc;
  work.effects.push({ tag: 'persist', ops, records: {} });
  foldIn(work, ops);
  const bytes = ops.reduce((sum, op) => sum + op.bytes.length, 0);
  if (bytes <= GOSSIP_OPS_BYTES_MAX) {
    work.effects.push({ tag: 'gossip', message: { t: 'ops', ops: ops.map((op) => op.bytes) } });
  } else {
    for (const peer of state.connected) sendVector(work, peer, false);
  }
  return ops;
}

/** Handles ops from another peer: persists and folds those that are new and valid, and requests any missing ones. */
export function ingest(work: Work, from: PeerId, encoded: readonly Uint8Array[]): void {
  const { state, now } = work;
  const decoded: StoredOp[] = [];
  for (const bytes of encoded) {
    try {
      decoded.push(decodeOp(bytes));
    } catch (error) {
      if (!(error instanceof PlatformError)) throw error;
      work.effects.push({ tag: 'alarm', text: 'bad op refused', fields: { from, reason: error.message } });
    }
  }
  const result = acceptOps(state.logs, decoded, state.identity.cluster);
  state.logs = result.logs;
  for (const { id, reason } of result.rejected) {
    work.effects.push({ tag: 'alarm', text: 'op refused', fields: { from, op: id, reason } });
  }
  for (const { author, epoch, seq } of result.equivocations) {
    work.effects.push({
      tag: 'alarm',
      text: 'two ops have the same sequence number',
      fields: { author, epoch, seq },
    });
    if (author === state.self && epoch === state.epoch) beginEpoch(work);
  }
  if (result.gaps.length > 0) askForMissing(work, from);
  if (result.accepted.length === 0) return;
  checkNewOps(work, result.accepted);
  noteReplay(work, result.accepted);
  for (const { op } of result.accepted) state.hlc = adoptHlc(state.hlc, op.hlc, now.wall);
  work.effects.push({ tag: 'persist', ops: result.accepted, records: {} });
  foldIn(work, result.accepted);
  rejoinStranded(work);
}

/** Accepts individually verified ops, even if earlier ops in their authors' logs are missing. */
export function adoptProof(work: Work, ops: readonly StoredOp[]): void {
  const { state, now } = work;
  for (const { op } of ops) state.hlc = adoptHlc(state.hlc, op.hlc, now.wall);
  work.effects.push({ tag: 'persist', ops, records: {} });
  state.stranded = [...state.stranded, ...ops];
  foldIn(work, ops);
  rejoinStranded(work);
  // Our disk has lost part of our own log, so the next sequence numbers are already used.
  if (state.stranded.some(({ op }) => op.author === state.self && op.epoch === state.epoch)) beginEpoch(work);
}

/** Adds stranded ops to the logs once the gap before them is filled, so that they sync. We may have the only copy. */
function rejoinStranded(work: Work): void {
  const { state } = work;
  if (state.stranded.length === 0) return;
  const logs = restoreOps(state.logs, state.stranded);
  state.logs = logs;
  state.stranded = state.stranded.filter((op) => !holdsOp(logs, op));
}

function foldIn(work: Work, ops: readonly StoredOp[]): void {
  work.state.fold = applyOps(work.state.fold, ops);
  work.replan = true;
}

/**
 * Starts a new log for this peer, because a copy of this disk continued the old log or this disk lost part of it. All
 * existing ops are kept.
 */
export function beginEpoch(work: Work): void {
  const { state, now } = work;
  const seed = `${state.self}/${state.epoch}/${state.identity.incarnation}/${now.wall}/${random(work)}`;
  state.epoch = base32.baseEncode(createHash('sha256').update(seed).digest()).slice(0, 16) as Epoch;
  work.effects.push({ tag: 'persist', ops: [], records: { epoch: state.epoch } });
}

export function factVersions(work: Work): FactVersions {
  const versions: Record<string, readonly [number, number]> = {
    [work.state.self]: [work.state.own.incarnation, work.state.own.counter],
  };
  for (const [peer, facts] of work.state.facts) versions[peer] = [facts.incarnation, facts.counter];
  return versions;
}

export function sendVector(work: Work, to: PeerId, final: boolean): void {
  const message = {
    t: 'vector',
    vector: vectorOf(work.state.logs),
    facts: factVersions(work),
    ...VECTOR_FIELDS,
    final,
  } as const;
  work.effects.push({ tag: 'send', to, message });
}

export function lacks(work: Work, vector: Vector): boolean {
  return rangesMissing(vector, vectorOf(work.state.logs)).length > 0;
}

/** Requests missing ops and facts from a peer, unless the last answer may still be on its way. */
export function askForMissing(work: Work, from: PeerId): void {
  const { state, now } = work;
  const everyMs = ASK_EVERY_MS + distanceMs(state.membership, from);
  if (now.mono - (state.askedAt.get(from) ?? -Infinity) < everyMs) return;
  state.askedAt = withEntry(state.askedAt, from, now.mono);
  sendVector(work, from, false);
}

/** Sends the ops and facts that a peer lacks, and requests any that it has and we lack. */
export function answerVector(work: Work, from: PeerId, message: PeerMessage & { t: 'vector' }): void {
  const { vector: theirs, final } = message;
  const { state } = work;
  const mine = vectorOf(state.logs);
  noteBacklog(work, theirs);
  const ranges = rangesMissing(holdingsOf(state.logs), theirs);
  if (ranges.length > 0) work.effects.push({ tag: 'sendOps', to: from, ranges });
  const factsDiffer = compareFacts(work, from, message.facts);
  if (final) return;
  if (factsDiffer || rangesMissing(theirs, mine).length > 0) sendVector(work, from, true);
}

/** A hash of everything that anti-entropy compares. Two peers in sync have the same digest. */
export function syncDigest(work: Work): string {
  const { state } = work;
  const from = [state.logs, state.facts, state.own];
  if (!isMadeFrom(state.digest.from, from)) state.digest = { from, text: digestOf(state) };
  return state.digest.text;
}

const inOrder = remembered((peers: ReadonlySet<PeerId>) => [...peers].sort());

/** Runs the periodic anti-entropy round with one random connected peer. */
export function syncIfDue(work: Work): void {
  const { state, now } = work;
  if (now.mono < state.syncAt) return;
  const peers = inOrder(state.connected);
  syncWith(work, peers[Math.floor(random(work) * peers.length)]);
}

/** Brings a round that is due before the next probe forward to this one, so that both share a wake-up and a packet. */
export function syncAlongProbe(work: Work): void {
  const { membership, syncAt } = work.state;
  const probe = membership.probes.at(-1);
  if (probe?.sentAt !== work.now.mono || syncAt > (membership.nextProbeAt ?? 0)) return;
  if (membership.health === 0 && membership.members.get(probe.target)?.reachable === true)
    syncWith(work, probe.target);
}

function syncWith(work: Work, peer: PeerId | undefined): void {
  const { state, now } = work;
  state.syncAt = Math.max(state.syncAt, now.mono) + SYNC_EVERY_MS * (0.5 + random(work));
  if (peer === undefined) return;
  work.effects.push({ tag: 'send', to: peer, message: { t: 'digest', digest: syncDigest(work) } });
}
