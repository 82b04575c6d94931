/*
 * Agents before format 5 read only whole records of facts, each in one message. A record that is too large for that
 * lists fewer blobs. This is safe: a peer that sees fewer copies of a blob keeps its own. Dynos are never left out,
 * because their slots would be taken over.
 */

import { blobsInReach } from '../../hosts/blobs/reach.ts';
import { inBatches, wireBytes } from '../../hosts/deltas/pages.ts';
import type { PeerFacts } from '../../facts.ts';
import type { BlobId, PeerId } from '../../ids.ts';
import { FORMAT_WITH_DELTAS } from '../../ledger/format.ts';
import type { View } from '../../ledger/view.ts';
import { wantedSlots } from '../../dynos/placement/wanted.ts';
import { remembered } from '../../lib/collections/remembered.ts';
import type { Work } from '../work.ts';

/** A control message holds 1 MiB, a gossip message 16 KiB and a link's queue 8 MiB. */
const RECORD_BYTES_MAX = 1_000_000;
const GOSSIP_BYTES_MAX = 15_000;
const MESSAGES_MAX = 4;
const BLOB_BYTES = 66;
/** The latest blobs are listed even if the ledger does not name them, because a slug arrives before its release. */
const LATEST_BLOBS = 200;
const COMMAND_LENGTH_MAX = 40;

/** The blobs that dynos need now, and those that the ledger needs at all. */
type Needs = { readonly running: readonly BlobId[]; readonly inReach: ReadonlySet<BlobId> };
const needsOf = remembered((view: View): Needs => {
  const running = wantedSlots(view).flatMap(({ slug, layers }) => [slug, ...layers]);
  return { running, inReach: blobsInReach(view) };
});

export function readsDeltas({ format = 1 }: PeerFacts): boolean {
  return format >= FORMAT_WITH_DELTAS;
}

/** Sends our facts to the members that cannot read deltas. */
export function tellOlderAgents({ state, effects }: Work): void {
  const older = [...state.facts.values()].filter((facts) => !readsDeltas(facts));
  if (older.length === 0) return;
  const record = recordForOlder(state.own, state.fold.view);
  const linked = older.filter(({ peer }) => state.connected.has(peer));
  if (linked.length < older.length && wireBytes(record) <= GOSSIP_BYTES_MAX)
    effects.push({ tag: 'gossip', message: { t: 'facts', record } });
  else
    for (const { peer } of linked)
      effects.push({ tag: 'send', to: peer, message: { t: 'facts', records: [record] } });
}

/** Sends as many records as a link's queue can take. Anti-entropy sends the rest later. */
export function sendRecords({ state, effects }: Work, to: PeerId, all: readonly PeerFacts[]): void {
  const fitted = all.map((facts) => recordForOlder(facts, state.fold.view));
  for (const records of inBatches(fitted, RECORD_BYTES_MAX).slice(0, MESSAGES_MAX))
    effects.push({ tag: 'send', to, message: { t: 'facts', records } });
}

/** The record has no `series`, so no delta is applied to it when an older agent passes it on. */
export function recordForOlder({ series: _series, ...facts }: PeerFacts, view: View): PeerFacts {
  if (!readsDeltas(facts) || facts.blobs.length <= roomForBlobs(facts)) return facts;
  const blobs = neededFirst(facts.blobs, view);
  if (blobs.length <= roomForBlobs(facts)) return { ...facts, blobs };
  const brief = { ...facts, dynos: facts.dynos.map(shortened), oneOffs: facts.oneOffs.map(shortened) };
  return { ...brief, blobs: blobs.slice(0, Math.max(0, roomForBlobs(brief))) };
}

function roomForBlobs(facts: PeerFacts): number {
  return Math.floor((RECORD_BYTES_MAX - wireBytes({ ...facts, blobs: [] })) / BLOB_BYTES);
}

/** Other peers only display the command. */
function shortened<Dyno extends { readonly command: string }>(dyno: Dyno): Dyno {
  if (dyno.command.length <= COMMAND_LENGTH_MAX) return dyno;
  return { ...dyno, command: `${dyno.command.slice(0, COMMAND_LENGTH_MAX).toWellFormed()}…` };
}

function neededFirst(blobs: readonly BlobId[], view: View): readonly BlobId[] {
  const needs = needsOf(view);
  const held = new Set(blobs);
  const ranked = new Set([...needs.running, ...blobs.slice(-LATEST_BLOBS), ...needs.inReach]);
  return [...ranked].filter((blob) => held.has(blob));
}
