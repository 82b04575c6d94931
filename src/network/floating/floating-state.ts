import type { FloatingFact } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';
import { ADOPTED_SEAT, seatFact, type Seat } from './seat.ts';

/** This peer's share in all floating addresses. */
export type FloatingState = {
  readonly seats: ReadonlyMap<string, Seat>;
  /** As published. */
  readonly facts: Readonly<Record<string, FloatingFact>>;
  /** The addresses that the host was last told to have. */
  readonly wanted: readonly string[];
  /** The agent is about to exit, so other peers should take the cluster's addresses. Dynos keep theirs. */
  readonly isYielding: boolean;
  /** The holders that this peer would succeed, and when to check that they are alive. */
  readonly watched: readonly PeerId[];
  readonly watchAt: number;
  /** Nothing is decided again until these inputs change, or until `dueAt`. Times are in mono ms. */
  readonly from: readonly unknown[];
  readonly dueAt: number;
};

/** @param held the addresses that the host has kept from the previous agent */
export function createFloating(held: readonly string[] = []): FloatingState {
  return {
    seats: new Map(held.map((address) => [address, ADOPTED_SEAT])),
    facts: Object.fromEntries(held.map((address) => [address, seatFact(ADOPTED_SEAT, false) ?? {}])),
    wanted: held,
    isYielding: false,
    watched: [],
    watchAt: Infinity,
    from: [],
    dueAt: Infinity,
  };
}
