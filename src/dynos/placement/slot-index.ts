import { sizeOf } from '../../dyno-sizes.ts';
import { reservedBy, unreservedBy } from '../../lib/limits/memory-use.ts';
import type { DynoFact, PeerFacts } from '../../facts.ts';
import type { PeerId, SlotKey } from '../../ids.ts';
import { isLost } from '../../lib/reports/reported-sleep.ts';
import type { ClusterSnapshot, Load } from './cluster-snapshot.ts';
import { emptyLoad, isClaim, isWilling, kindOf, runsAsWanted } from './cluster-snapshot.ts';
import { misfitOf, stoppedVolume } from './eligible.ts';
import { listChanges } from '../../lib/collections/list-changes.ts';
import type { Claim, PlacementInput, PlacementPeer, WantedSlot } from './types.ts';
import { compareText, inRuntime, stopsFirst } from './wanted.ts';

/** Facts that change often. A change in any other fact has all of the peer's slots checked again. */
const ROUTINE_FACTS = new Set(['counter', 'dynos', 'oneOffs', 'blobs', 'load', 'sleep', 'memoryUsedMiB']);
const NO_HOSTS = (): readonly PeerId[] => [];

/**
 * Indexes all dynos by slot, and tracks the slots that need planning. It is only a cache: a snapshot depends on the
 * input alone, and earlier inputs decide only how much work it takes. States, and simulated peers, can share an index.
 */
export class SlotIndex {
  readonly #byId = new Map<PeerId, PlacementPeer>();
  readonly #loads = new Map<PeerId, Load>();
  readonly #claims = new Map<SlotKey, readonly Claim[]>();
  readonly #exiting = new Map<SlotKey, readonly Claim[]>();
  readonly #slots = new Map<SlotKey, WantedSlot>();
  readonly #unsettled = new Set<SlotKey>();
  readonly #touched = new Set<SlotKey>();
  #wanted: readonly WantedSlot[] = [];
  #sortedIds: readonly PeerId[] | null = null;
  #sorted: PlacementPeer[] = [];
  #positions: ReadonlyMap<PeerId, number> = new Map();

  /** The snapshot is valid until the next call. */
  snapshot({ me, members, wanted, peers, databaseHosts = NO_HOSTS }: PlacementInput): ClusterSnapshot {
    this.#want(wanted);
    for (const peer of peers) this.#put(peer);
    if (this.#byId.size > peers.length) this.#keepOnly(new Set(peers.map(({ facts }) => facts.peer)));
    for (const slot of this.#touched) {
      if (this.#isSettled(slot)) this.#unsettled.delete(slot);
      else this.#unsettled.add(slot);
    }
    this.#touched.clear();
    this.#sortedIds ??= this.#sort();
    return {
      me,
      members,
      peers: this.#sorted,
      ids: this.#sortedIds,
      byId: this.#byId,
      slots: this.#slots,
      claims: this.#claims,
      exiting: this.#exiting,
      unsettled: this.#unsettled,
      loads: this.#loads,
      predicted: new Map(),
      databaseHosts,
    };
  }

  #sort(): readonly PeerId[] {
    const ids = [...this.#byId.keys()].sort(compareText);
    this.#sorted = ids.map((id) => this.#byId.get(id) as PlacementPeer);
    this.#positions = new Map(ids.map((id, at) => [id, at]));
    return ids;
  }

  #want(wanted: readonly WantedSlot[]): void {
    const { removed, added } = listChanges(this.#wanted, wanted);
    for (const { slot } of removed) this.#slots.delete(slot);
    for (const slot of added) this.#slots.set(slot.slot, slot);
    for (const { slot } of [...removed, ...added]) this.#touched.add(slot);
    this.#wanted = wanted;
  }

  #put(peer: PlacementPeer): void {
    const { facts, verdict, verdictAt } = peer;
    const before = this.#byId.get(facts.peer);
    if (before?.facts === facts && before.verdict === verdict && before.verdictAt === verdictAt) return;
    if (before === undefined) this.#sortedIds = null;
    this.#byId.set(facts.peer, peer);
    const at = this.#positions.get(facts.peer);
    if (at !== undefined) this.#sorted[at] = peer;
    const load = this.#loads.get(facts.peer) ?? emptyLoad();
    this.#loads.set(facts.peer, load);
    const { removed, added } = listChanges(before?.facts.dynos ?? [], facts.dynos);
    for (const fact of removed) this.#count(facts.peer, load, fact, -1);
    for (const fact of added) this.#count(facts.peer, load, fact, 1);
    for (const { size } of before?.facts.oneOffs ?? []) load.reservedMiB -= sizeOf(size).memoryMiB;
    for (const { size } of facts.oneOffs) load.reservedMiB += sizeOf(size).memoryMiB;
    if (before?.verdict === verdict && isRoutine(before.facts, facts)) return;
    for (const { slot } of facts.dynos) this.#touched.add(slot);
  }

  #keepOnly(ids: ReadonlySet<PeerId>): void {
    for (const [id, peer] of this.#byId) {
      if (ids.has(id)) continue;
      this.#put({ ...peer, facts: { ...peer.facts, dynos: [] } });
      this.#byId.delete(id);
      this.#loads.delete(id);
    }
    this.#sortedIds = null;
  }

  /** Adds a dyno (1) or removes it (-1). */
  #count(peer: PeerId, load: Load, fact: DynoFact, sign: 1 | -1): void {
    const memoryMiB = sign * reservedBy(fact);
    load.unreservedMiB += sign * unreservedBy(fact);
    load.reservedMiB += memoryMiB;
    const bySlot = isClaim(fact) ? this.#claims : this.#exiting;
    const others = bySlot.get(fact.slot)?.filter((each) => each.peer !== peer || each.fact !== fact) ?? [];
    const all = sign === 1 ? others.concat({ peer, fact }).sort(compareClaims) : others;
    if (all.length === 0) bySlot.delete(fact.slot);
    else bySlot.set(fact.slot, all);
    if (!isClaim(fact)) {
      load.exitingMiB += memoryMiB;
      return;
    }
    this.#touched.add(fact.slot);
    if (others.some((each) => each.peer === peer)) return;
    load.slots += sign;
    const kind = kindOf(fact);
    const alike = (load.byKind.get(kind) ?? 0) + sign;
    if (alike === 0) load.byKind.delete(kind);
    else load.byKind.set(kind, alike);
  }

  /** Whether no peer has anything to decide about the slot, at any time. False is always safe. */
  #isSettled(key: SlotKey): boolean {
    const slot = this.#slots.get(key);
    const claims =
      this.#claims.get(key)?.filter(({ peer }) => !isLost(this.#byId.get(peer)?.verdict ?? 'gone')) ?? [];
    if (slot === undefined) return claims.length === 0;
    if (claims.length === 0 || slot.singleton === true || slot.network?.tag === 'sidecar') return false;
    if (slot.fallback !== undefined) return false;
    if (claims.length > 1 && !isOpenRace(claims)) return false;
    return claims.every(({ peer, fact }) => {
      const holder = this.#byId.get(peer);
      const isAlone = stopsFirst(inRuntime(slot, holder?.facts.runtime));
      if (isAlone && (fact.phase !== 'up' || stoppedVolume(slot) !== undefined)) return false;
      return (
        holder?.verdict === 'alive' &&
        runsAsWanted(fact, slot) &&
        isWilling(holder, key) &&
        misfitOf(holder, slot) === null
      );
    });
  }
}

/** Whether several peers are booting one dyno each. None yields until a dyno is up or crashes. */
function isOpenRace(claims: readonly Claim[]): boolean {
  return claims.every(
    ({ peer, fact }, at) =>
      (fact.phase === 'fetching' || fact.phase === 'starting') && peer !== claims[at - 1]?.peer,
  );
}

export function isRoutine(before: PeerFacts, after: PeerFacts): boolean {
  const keys = [...Object.keys(before), ...Object.keys(after)] as (keyof PeerFacts)[];
  return keys.every(
    (key) =>
      before[key] === after[key] ||
      ROUTINE_FACTS.has(key) ||
      JSON.stringify(before[key]) === JSON.stringify(after[key]),
  );
}

function compareClaims(a: Claim, b: Claim): number {
  return compareText(a.peer, b.peer) || compareText(a.fact.dyno, b.fact.dyno);
}
