/* What a release takes over from a hold or a stand-in before it. The fold uses this, so it reads only earlier releases. */
import type { ReleaseId } from '../../ids.ts';
import type { OpBodyOf } from '../op.ts';
import type { Release, StandIn } from '../releases/release-types.ts';
import type { Launch } from './outcome-types.ts';
import { standingOf } from './standing.ts';

type Find = (id: ReleaseId) => Release | undefined;

type Beginning = {
  readonly standsIn?: StandIn | undefined;
  /** The records that it has from the start. */
  readonly launches: readonly Launch[];
  readonly waitsFor?: ReleaseId | undefined;
};

export function beginningOf(body: OpBodyOf<'release'>, parents: readonly ReleaseId[], find: Find): Beginning {
  const parent = onlyOne(parents, find);
  if (body.standsIn !== undefined || parent === undefined) return { standsIn: body.standsIn, launches: [] };
  if (body.cause === 'addon' && body.runsCommand !== true) return afterProvider(parent, find);
  if (body.cause !== 'config' || parent.standsIn === undefined) return { launches: [] };
  // The code was held back on one side of a split, and went live on the other.
  const fallback = parent.fallback === undefined ? undefined : find(parent.fallback);
  if (
    body.heldAs !== undefined &&
    fallback !== undefined &&
    (fallback.standsIn ?? fallback.number) > parent.standsIn
  )
    return { launches: [] };
  return {
    launches: body.heldAs === undefined ? [] : [body.heldAs],
    waitsFor: parent.launches?.length === 0 ? parent.id : undefined,
  };
}

/** A provider changes its vars unasked, which must not bring back code that is held back. */
function afterProvider(parent: Release, find: Find): Beginning {
  let last: Release | undefined = parent;
  while (last?.status === 'failed') last = onlyOne(last.parents, find);
  if (last?.standsIn !== undefined && last.slug !== null)
    return { standsIn: { slug: last.slug, origin: last.standsIn }, launches: [] };
  return {
    launches: standingOf(parent) === 'held' ? (parent.launches ?? []) : [],
    waitsFor: parent.waitsFor,
  };
}

function onlyOne([first, ...others]: readonly ReleaseId[], find: Find): Release | undefined {
  return first === undefined || others.length > 0 ? undefined : find(first);
}
