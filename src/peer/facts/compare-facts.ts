import { isNewer } from '../../hosts/deltas/delta.ts';
import type { PeerId } from '../../ids.ts';
import { askForNewer } from './ask-facts.ts';
import type { FactVersions } from '../messages.ts';
import type { Work } from '../work.ts';

/**
 * Acts on the versions of facts in a peer's vector.
 * @returns whether the peer needs our vector, to ask for what it lacks
 */
export function compareFacts(work: Work, from: PeerId, theirs: FactVersions): boolean {
  const { own, facts } = work.state;
  askForNewer(work, from, theirs);
  return [own, ...facts.values()].some((record) => {
    const [incarnation, counter] = theirs[record.peer] ?? [-1, -1];
    return isNewer(record, { incarnation, counter });
  });
}
