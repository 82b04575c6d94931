import { phaseOf } from '../../dynos/life/life.ts';
import type { DynoLife } from '../../dynos/life/types.ts';
import type { DynoFact } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';
import type { RouteTarget } from '../../network/routing/table.ts';
import type { Place } from '../../place.ts';
import { isCanaryIndex } from '../../ledger/traffic/canary-dynos.ts';
import type { WebDyno } from '../../outcomes/serving-dynos.ts';

/** A dyno that may receive traffic, depending on its phase. */
export type RouteCandidate = WebDyno & {
  readonly type: string;
  /** Whether the dyno has a port. If it started before its type got an internal port, it has none until replaced. */
  readonly listens: boolean;
  readonly replica?: DynoFact['replica'];
  readonly target: RouteTarget;
};

/** The dynos that currently accept requests and connections. */
export function upTargets(candidates: readonly RouteCandidate[]): readonly RouteTarget[] {
  return candidates.filter(({ phase, listens }) => phase === 'up' && listens).map(({ target }) => target);
}

/** Whether another dyno should be up soon. An unclaimed slot counts as starting. */
export function isStarting(candidates: readonly RouteCandidate[], wanted: number): boolean {
  return candidates.some(isBooting) || candidates.length < wanted;
}

/** The first dyno that is booting on another peer. */
export function comingTarget(candidates: readonly RouteCandidate[]): RouteTarget | undefined {
  return candidates.find((candidate) => isBooting(candidate) && !candidate.target.local)?.target;
}

function isBooting({ phase }: RouteCandidate): boolean {
  return phase === 'starting' || phase === 'fetching';
}

/** A placeholder for a dyno without an address. It is never routed to. */
const NOWHERE = { host: '127.0.0.1', port: 0 };

function labelOf(type: string, index: number): Pick<RouteTarget, 'name' | 'canary'> {
  return { name: `${type}.${index}`, ...(isCanaryIndex(index) ? { canary: true } : {}) };
}

export function localCandidate(peer: PeerId, life: DynoLife): RouteCandidate {
  const { dyno, slot, address } = life;
  return {
    type: slot.type,
    index: slot.index,
    release: slot.release,
    crashes: life.crashes,
    ...(life.asks?.answer && { answer: life.asks.answer }),
    phase: phaseOf(life),
    listens: address !== null,
    replica: life.replica,
    target: { dyno, ...labelOf(slot.type, slot.index), peer, local: true, ...(address ?? NOWHERE) },
  };
}

export function remoteCandidate(
  peer: PeerId,
  [place, ...others]: readonly [Place, ...Place[]],
  { dyno, type, index, phase, port, replica, release, crashes, answer }: DynoFact,
  isFar: boolean,
): RouteCandidate {
  const at = others.length === 0 ? place : { ...place, alsoAt: others };
  return {
    type,
    index,
    release,
    crashes,
    ...(answer && { answer }),
    phase,
    listens: port !== null,
    replica,
    target: { dyno, ...labelOf(type, index), peer, local: false, ...at, ...(isFar && { isFar }) },
  };
}
