import type { PeerId } from '../../ids.ts';
import type { LinkEnd } from '../../interfaces/mesh.ts';
import type { Distance } from './judge-link.ts';

export type JudgedLink = {
  readonly end: LinkEnd;
  /** Until `isSettled`, this describes the previous connection. */
  readonly distance: Distance;
  readonly isSettled: boolean;
  /** Extra probes sent on this connection. */
  readonly probes: number;
};

export type NearnessState = {
  /** The members whose latest link was direct, also while they are away. */
  readonly links: ReadonlyMap<PeerId, JudgedLink>;
  readonly fact: readonly PeerId[] | undefined;
  /** Mono ms. */
  readonly lookAt: number;
  /** Whether `lookAt` needs a timer. Otherwise the look waits for another event. */
  readonly isMeasuring: boolean;
};

export const NO_NEARNESS: NearnessState = {
  links: new Map(),
  fact: undefined,
  lookAt: Infinity,
  isMeasuring: false,
};
