import type { PeerId } from '../../ids.ts';
import { nextRandom, seedOf } from '../../prng.ts';
import { spreadRumour } from './gossip.ts';
import { startProbe } from './probe.ts';
import { adjustHealth } from './self-doubt.ts';
import { clusterSize, type Draft } from './state.ts';
import { bury, revive, suspect } from './suspicion.ts';
import { JURORS, periodMs } from './timing.ts';
import type { Rumour } from './types.ts';

/** Accepts, verifies or refutes a rumour from another peer. Ignores rumours about non-members. */
export function hearRumour(draft: Draft, rumour: Rumour): void {
  if (rumour.peer === draft.self) return refute(draft, rumour);
  const member = draft.members.get(rumour.peer);
  if (member === undefined) return;
  switch (rumour.state) {
    case 'alive':
      return revive(draft, rumour.peer, rumour.incarnation);
    case 'suspect':
      suspect(draft, rumour.peer, rumour.incarnation, rumour.by);
      return doubleCheck(draft, rumour);
    case 'down':
    case 'left':
      if (bury(draft, rumour.peer, { state: rumour.state, incarnation: rumour.incarnation, by: rumour.by })) {
        doubleCheck(draft, rumour);
      }
  }
}

/** Probes the accused peer ourselves. The ping lets it refute the rumour, and a failed probe confirms the rumour. */
function doubleCheck(draft: Draft, rumour: Rumour): void {
  const member = draft.members.get(rumour.peer);
  if (member === undefined || rumour.incarnation < member.incarnation) return;
  const isWitness = member.suspicion?.by.includes(draft.self) === true;
  // A probe's messages repeat the rumour. If each repeat caused another probe, they would multiply.
  const isChecked =
    member.askedAt >= (member.suspicion?.since ?? Infinity) &&
    draft.now - member.askedAt < periodMs(clusterSize(draft)) * (1 + draft.health);
  if (isWitness || isChecked || !isJuror(draft, rumour)) return;
  if (member.connected || member.status === 'suspect') startProbe(draft, rumour.peer);
}

/**
 * Whether this peer should verify the rumour. A few peers are enough, and probes from all of them would flood a large
 * cluster that is already struggling. The accused peer and its incarnation determine the choice, so it needs no
 * coordination.
 */
function isJuror(draft: Draft, { peer: accused, incarnation }: Rumour): boolean {
  const seed = seedOf(`${accused} ${incarnation} `);
  const scoreOf = (peer: PeerId): number => nextRandom(seedOf(peer, seed)).value;
  const own = scoreOf(draft.self);
  let before = 0;
  for (const peer of draft.members.keys()) {
    if (peer === accused || scoreOf(peer) >= own || draft.members.get(peer)?.status !== 'alive') continue;
    before += 1;
    if (before >= JURORS) return false;
  }
  return true;
}

/** Refutes a rumour about this peer by moving to a higher incarnation. */
function refute(draft: Draft, rumour: Rumour): void {
  const isThreat =
    rumour.state === 'alive'
      ? rumour.incarnation > draft.incarnation
      : rumour.incarnation >= draft.incarnation;
  if (!isThreat || draft.left) return;
  outdo(draft, rumour.incarnation);
  if (rumour.state === 'suspect' || rumour.state === 'down') adjustHealth(draft, 1);
}

/** Raises our incarnation above `earlier` and announces it at once. */
export function outdo(draft: Draft, earlier: number): void {
  if (earlier < draft.incarnation || draft.left) return;
  draft.incarnation = earlier + 1;
  draft.effects.push({ tag: 'incarnation', incarnation: draft.incarnation });
  const { self: peer, incarnation } = draft;
  spreadRumour(draft, { peer, incarnation, state: 'alive', by: peer });
  draft.nextGossipAt = draft.now;
}
