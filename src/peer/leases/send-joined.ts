import type { PeerId } from '../../ids.ts';
import { RENEWALS_MAX, type LeaseAsk, type LeaseVote } from '../../dynos/leases/lease.ts';
import type { Work } from '../work.ts';

/** Sends renewals, or the votes on them, to one peer as one message. That peer must know format 16. */
export function sendJoined({ effects }: Work, to: PeerId, all: readonly (LeaseAsk | LeaseVote)[]): void {
  for (let at = 0; at < all.length; at += RENEWALS_MAX)
    effects.push({ tag: 'send', to, message: { t: 'renewals', parts: all.slice(at, at + RENEWALS_MAX) } });
}
