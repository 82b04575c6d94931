import { isNewer } from '../../hosts/deltas/delta.ts';
import type { PeerId } from '../../ids.ts';
import { askForNewer, factsOf, setAsking } from './ask-facts.ts';
import type { PeerMessage } from '../messages.ts';
import { sendRecords } from './older-facts.ts';
import type { Work } from '../work.ts';

/**
 * Acts on the versions of facts in a peer's vector.
 * @returns whether the peer needs our vector: to ask for what it lacks or, if it is older, to send what we lack
 */
export function compareFacts(
  work: Work,
  from: PeerId,
  { facts, asksFacts }: PeerMessage & { t: 'vector' },
): boolean {
  const { state } = work;
  const lacking = [state.own, ...state.facts.values()].filter((record) => {
    const [incarnation, counter] = facts[record.peer] ?? [-1, -1];
    return isNewer(record, { incarnation, counter });
  });
  if (asksFacts === true) {
    askForNewer(work, from, facts);
    return lacking.length > 0;
  }
  // An older agent will not answer our request.
  setAsking(work, from, null);
  sendRecords(work, from, lacking);
  return Object.entries(facts).some(([peer, [incarnation, counter]]) => {
    const held = factsOf(state, peer as PeerId);
    return held === undefined || isNewer({ incarnation, counter }, held);
  });
}
