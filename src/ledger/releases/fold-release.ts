import type { AppId, OpId, ReleaseId } from '../../ids.ts';
import { digest } from '../codec.ts';
import { compareStamps } from '../hlc.ts';
import { LayeredMap, type LayeredEdit } from '../layered-map.ts';
import type { OpOf } from '../fold-op.ts';
import { attachedIn, mergeSnapshots, withWrites } from './config-snapshot.ts';
import type { ReleaseLookup, Snapshot } from './config-snapshot.ts';
import { NO_PHASE, attemptsOf, isAllOrNothing, settlementOf, statusOf } from './release-status.ts';
import type { ReleasePhase } from './release-status.ts';
import type { Release } from './release-types.ts';
import { jobsSince } from '../jobs/jobs-of.ts';
import { beginningOf } from '../outcomes/beginning.ts';
import { inheritedFallback } from '../outcomes/standing.ts';

type ReleaseOp = Pick<OpOf<'release'>, 'id' | 'hlc' | 'parents' | 'body'>;
type PhaseOp<Kind extends 'release.attempt' | 'release.settle' | 'release.outcome'> = Pick<
  OpOf<Kind>,
  'id' | 'hlc' | 'parents' | 'body'
>;

/** An app's releases, with the indexes needed to add more. */
export type ReleaseGraph = {
  readonly releases: LayeredMap<ReleaseId, Release>;
  /** The op that defines each release. If two peers wrote the same release, the lowest op id wins. */
  readonly sources: LayeredMap<ReleaseId, ReleaseOp>;
  /** The snapshot that each release's children inherit. For releases that did not succeed, see `isAllOrNothing`. */
  readonly bases: LayeredMap<ReleaseId, Snapshot>;
  /** Attempts and results of release commands. */
  readonly phases: LayeredMap<ReleaseId, ReleasePhase>;
  readonly byOp: LayeredMap<OpId, ReleaseId>;
  readonly byNumber: LayeredMap<number, readonly ReleaseId[]>;
  /** Releases without children. */
  readonly heads: ReadonlySet<ReleaseId>;
  /** How many releases have succeeded. */
  readonly succeeded: number;
};

export function emptyReleases(): ReleaseGraph {
  return {
    releases: LayeredMap.empty(),
    sources: LayeredMap.empty(),
    bases: LayeredMap.empty(),
    phases: LayeredMap.empty(),
    byOp: LayeredMap.empty(),
    byNumber: LayeredMap.empty(),
    heads: new Set(),
    succeeded: 0,
  };
}

/**
 * Derives a release's id from its parents and the client's request, so the same write on two peers is one release. A
 * merge's id depends only on its parents.
 * @param parents sorted
 */
export function releaseIdOf(app: AppId, parents: readonly ReleaseId[], op: ReleaseOp): ReleaseId {
  const { cause, request } = op.body;
  const salt = cause === 'merge' ? [] : [request ?? op.id];
  return digest(
    JSON.stringify([cause === 'merge' ? 'merge' : 'release', app, parents, ...salt]),
  ) as ReleaseId;
}

/** The release that dynos run: the latest by (hlc, id) among the successful releases with no successful descendant. */
export function currentOf(graph: ReleaseGraph): ReleaseId | null {
  const newest = newestSucceeded(graph);
  const oldest = newest.reduce((least, { number }) => Math.min(least, number), Infinity);
  const followed = new Set(newest.length < 2 ? [] : newest.flatMap(({ parents }) => parents));
  for (const id of followed) {
    const release = graph.releases.get(id);
    if (release !== undefined && release.number > oldest)
      for (const parent of release.parents) followed.add(parent);
  }
  return (
    newest
      .filter(({ id }) => !followed.has(id))
      .sort(compareStamps)
      .at(-1)?.id ?? null
  );
}

/** The nearest successful releases, searching backwards from each head. */
function newestSucceeded({ heads, releases }: ReleaseGraph): Release[] {
  const way = new Set(heads);
  const found: Release[] = [];
  for (const id of way) {
    const release = releases.get(id);
    if (release?.status === 'succeeded') found.push(release);
    else for (const parent of release?.parents ?? []) way.add(parent);
  }
  return found;
}

/** The snapshot that the next release would inherit. */
export function snapshotOfHeads(graph: ReleaseGraph): Snapshot {
  return mergeSnapshots([...graph.heads].sort(), lookupIn(graph));
}

/** Adds releases to a graph, parents before children. */
export class ReleaseEdit {
  readonly #graph: {
    [Part in Exclude<keyof ReleaseGraph, 'heads' | 'succeeded'>]: EditOf<ReleaseGraph[Part]>;
  };
  readonly #heads: Set<ReleaseId>;
  #succeeded: number;

  constructor(graph: ReleaseGraph) {
    this.#graph = editOf(graph);
    this.#heads = new Set(graph.heads);
    this.#succeeded = graph.succeeded;
  }

  add(op: ReleaseOp): void {
    const { byOp, sources } = this.#graph;
    const parents = [...new Set(op.parents.flatMap((parent) => byOp.get(parent) ?? []))].sort();
    const id = releaseIdOf(op.body.app, parents, op);
    const twin = sources.get(id);
    byOp.markNew(op.id);
    byOp.set(op.id, id);
    if (twin !== undefined && twin.id < op.id) return;
    sources.set(id, op);
    if (twin === undefined) this.#derive(id, parents);
    // The new source has another time and possibly other values.
    else this.#computeFrom(lookupIn(this.#graph).release(id));
  }

  attempt(op: PhaseOp<'release.attempt'>): void {
    this.#note(op, (phase) => ({ ...phase, attempts: [...phase.attempts, op] }));
  }

  settle(op: PhaseOp<'release.settle'>): void {
    this.#note(op, (phase) => ({ ...phase, settlements: [...phase.settlements, op] }));
  }

  launch(op: PhaseOp<'release.outcome'>): void {
    this.#note(op, (phase) => ({ ...phase, outcomes: [...phase.outcomes, op].sort(compareStamps) }));
  }

  done(): ReleaseGraph {
    const { releases, sources, bases, phases, byOp, byNumber } = this.#graph;
    return {
      releases: releases.done(),
      sources: sources.done(),
      bases: bases.done(),
      phases: phases.done(),
      byOp: byOp.done(),
      byNumber: byNumber.done(),
      heads: this.#heads,
      succeeded: this.#succeeded,
    };
  }

  /**
   * Records an attempt or result, but only if the op has the release as a parent. That guarantees that the release was
   * applied first, in any arrival order.
   */
  #note(
    { parents, body }: { readonly parents: readonly OpId[]; readonly body: { readonly release: OpId } },
    add: (phase: ReleasePhase) => ReleasePhase,
  ): void {
    const { byOp, phases, releases } = this.#graph;
    const id = parents.includes(body.release) ? byOp.get(body.release) : undefined;
    const release = id === undefined ? undefined : releases.get(id);
    if (release === undefined) return;
    phases.set(release.id, add(phases.get(release.id) ?? NO_PHASE));
    this.#computeFrom(release);
  }

  #computeFrom(release: Release): void {
    for (const { id, parents, label } of this.#withThoseAfter(release)) this.#compute(id, parents, label);
  }

  /** A release and its descendants, oldest first. */
  #withThoseAfter(release: Release): readonly Release[] {
    if (this.#heads.has(release.id)) return [release];
    const { releases } = this.#graph;
    const way = new Set(this.#heads);
    for (const id of way) {
      const each = releases.get(id);
      if (each !== undefined && each.number > release.number)
        for (const parent of each.parents) way.add(parent);
    }
    const oldestFirst = [...way].flatMap((id) => releases.get(id) ?? []).sort((a, b) => a.number - b.number);
    const after = new Map([[release.id, release]]);
    for (const each of oldestFirst) {
      if (each.parents.some((parent) => after.has(parent))) after.set(each.id, each);
    }
    return [...after.values()];
  }

  #derive(id: ReleaseId, parents: readonly ReleaseId[]): void {
    const { releases, bases, phases } = this.#graph;
    for (const map of [releases, bases, phases]) map.markNew(id);
    const { number } = this.#compute(id, parents, null);
    this.#label(id, number);
    for (const parent of parents) this.#heads.delete(parent);
    this.#heads.add(id);
  }

  /** @param label null until it is known whether another release has the same number */
  #compute(id: ReleaseId, parents: readonly ReleaseId[], label: string | null): Release {
    const { releases, bases, phases } = this.#graph;
    const lookup = lookupIn(this.#graph);
    const op = lookup.source(id);
    const { body } = op;
    const inherited = mergeSnapshots(parents, lookup);
    const passedOn = withWrites(inherited, id, body);
    const { standsIn, launches: born, waitsFor } = beginningOf(body, parents, (each) => releases.get(each));
    const snapshot = standsIn === undefined ? passedOn : { ...passedOn, slug: standsIn.slug };
    const number = 1 + Math.max(0, ...parents.map((parent) => lookup.release(parent).number));
    const phase = phases.get(id) ?? NO_PHASE;
    const settled = settlementOf(phase, snapshot.slug);
    const before = parents.map((parent) => lookup.release(parent).status);
    const status = statusOf(body, snapshot.slug, before, settled);
    bases.set(id, status !== 'succeeded' && isAllOrNothing(body.cause) ? inherited : passedOn);
    // A forced release whose command fails never runs, so it must pass the fallback on.
    const isForced = body.isForced === true && status === 'succeeded';
    const release: Release = {
      id,
      op: op.id,
      number,
      label: label ?? `v${number}`,
      parents,
      cause: body.cause,
      description: body.description,
      user: body.user,
      createdAt: op.hlc.ms,
      hlc: op.hlc,
      slug: snapshot.slug,
      config: snapshot.config,
      attachments: attachedIn(snapshot),
      request: body.request,
      status,
      attempts: attemptsOf(phase, snapshot.slug),
      settled,
      ...(body.isWatched && { launches: [...born, ...phase.outcomes.map((each) => each.body.launch)] }),
      ...(isForced ? { isForced } : inheritedFallback(parents, (each) => releases.get(each))),
      ...(standsIn && { standsIn: standsIn.origin }),
      ...(waitsFor !== undefined && { waitsFor }),
      ...(body.returnsTo !== undefined && { returnsTo: body.returnsTo }),
      ...jobsSince(
        { status, slug: snapshot.slug, hlc: op.hlc },
        parents.map((parent) => lookup.release(parent)),
      ),
    };
    this.#succeeded += Number(status === 'succeeded') - Number(releases.get(id)?.status === 'succeeded');
    releases.set(id, release);
    return release;
  }

  /** Adds an id suffix to the labels of releases that share a number. */
  #label(id: ReleaseId, number: number): void {
    const { releases, byNumber } = this.#graph;
    const others = byNumber.get(number) ?? [];
    byNumber.set(number, [...others, id]);
    if (others.length === 0) return;
    for (const same of [...others, id]) {
      const release = releases.get(same);
      if (release !== undefined) releases.set(same, { ...release, label: `v${number}.${same.slice(0, 4)}` });
    }
  }
}

type EditOf<Map> = Map extends LayeredMap<infer Key, infer Value> ? LayeredEdit<Key, Value> : never;

function editOf(graph: ReleaseGraph) {
  return {
    releases: graph.releases.edit(),
    sources: graph.sources.edit(),
    bases: graph.bases.edit(),
    phases: graph.phases.edit(),
    byOp: graph.byOp.edit(),
    byNumber: graph.byNumber.edit(),
  };
}

function lookupIn(graph: {
  readonly [Part in 'releases' | 'sources' | 'bases']: { get(id: ReleaseId): ValueOf<Part> | undefined };
}): ReleaseLookup & { source(id: ReleaseId): ReleaseOp } {
  return {
    release: (id) => must(graph.releases.get(id), id),
    source: (id) => must(graph.sources.get(id), id),
    body: (id) => must(graph.sources.get(id), id).body,
    base: (id) => must(graph.bases.get(id), id),
  };
}

type ValueOf<Part extends keyof ReleaseGraph> =
  ReleaseGraph[Part] extends LayeredMap<ReleaseId, infer Value> ? Value : never;

function must<T>(found: T | undefined, id: ReleaseId): T {
  if (found === undefined) throw new Error(`Release "${id}" is not in its app's graph`);
  return found;
}
