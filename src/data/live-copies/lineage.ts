/*
 * A volume's files may move on while the host of a mirror is off. If they went back in time before that, or came from an
 * older mirror or a backup, that mirror has writes which exist nowhere else.
 *
 * The files therefore carry a list of the rounds that they contain, from writer to holder. A mirror is overwritten or
 * deleted only if that list has its own last round. Otherwise it becomes kept data.
 */
import type { PeerId } from '../../ids.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';

/** The rounds up to `count` that the copy `source` has sent to one holder. */
export type Rounds = { readonly source: string; readonly to: PeerId; readonly count: number };
/** Oldest first. */
export type Lineage = readonly Rounds[];

/** Each round carries the list. A mirror that has dropped out of it is kept. */
const LINEAGE_MAX = 16;

export function extended(past: Lineage, latest: Lineage): Lineage {
  return [...past.filter((old) => !latest.some((each) => isSameFeed(old, each))), ...latest].slice(
    -LINEAGE_MAX,
  );
}

/** @param last a mirror's last round. A former writer's folder has one for each holder that it fed */
export function contains(lineage: Lineage, last: Lineage): boolean {
  const leads = last.flatMap((own) =>
    lineage.filter((each) => isSameFeed(each, own)).map(({ count }) => count - own.count),
  );
  return leads.length > 0 && leads.every((lead) => lead >= 0);
}

/** Whether the current copy succeeds the files that its host had before. A restore does: it puts them into the trash. */
export function inheritsLineage({ handover, from, place }: Volume): boolean {
  return handover !== undefined || from?.peer === place.peer;
}

/** The target of a move learns the counts in its last round, so those of other holders must not rise afterwards. */
export function areCountsFrozen({ hold, place }: Volume, source: string): boolean {
  return hold === 'move' || place.copy !== source;
}

function isSameFeed(a: Rounds, b: Rounds): boolean {
  return a.source === b.source && a.to === b.to;
}
