import type { ProcessType } from '../../ids.ts';
import { compareHlc, type Hlc } from '../hlc.ts';
import type { FoldOp } from '../fold-op.ts';
import { writeRegister, type Register, type Write } from '../register.ts';
import type { InternalPort, InternalPortBody } from './port-types.ts';

/** A process type's requested internal port number. Null means that the port is closed. */
export type InternalPortState = {
  readonly number: Register<number | null>;
  /**
   * Every write ever made, unordered. Resolving conflicts requires knowing when each number was claimed and released.
   */
  readonly writes: readonly Write<number | null>[];
};

const NEW: InternalPortState = { number: [], writes: [] };

export function applyInternalPort(
  state: InternalPortState = NEW,
  { id, hlc, parents }: FoldOp,
  body: InternalPortBody,
): InternalPortState {
  const write = { id, hlc: timeOf(hlc, body.seen), value: body.number };
  return { number: writeRegister(state.number, write, parents), writes: [...state.writes, write] };
}

/** The op's effective time: after every port change that its author had seen, regardless of the author's clock. */
function timeOf(hlc: Hlc, seen: Hlc | undefined): Hlc {
  return seen === undefined || compareHlc(seen, hlc) < 0 ? hlc : { ms: seen.ms, n: seen.n + 1 };
}

/**
 * Builds the view of an app's open internal ports. A destroyed app has none.
 * @param numbers cluster-wide unique numbers: see `assignPortNumbers`
 */
export function toInternalPorts(
  states: ReadonlyMap<ProcessType, InternalPortState>,
  numbers: ReadonlyMap<ProcessType, number> = new Map(),
): ReadonlyMap<ProcessType, InternalPort> {
  const shown = new Map<ProcessType, InternalPort>();
  for (const [
    type,
    {
      number: [latest],
    },
  ] of states) {
    const number = numbers.get(type);
    if (number === undefined || latest === undefined) continue;
    shown.set(type, { type, number, wantedNumber: latest.value ?? number, openedAt: latest.hlc.ms });
  }
  return shown;
}
