/*
 * The lease of a volume. Its writer needs one only while the roles are in sync, because only then can the mirror take
 * over. Roles in sync have two kinds of successor: the writer goes on alone, or the holder takes over.
 *
 * 1. The holder or the witness renews the lease by a pledge: it accepts no takeover for `Roles.waitMs`. One pledge is
 *    enough, because a takeover without the writer needs both. The writer counts from before it asked, and for less time.
 * 2. Pledges are not stored. A voter counts its own start and each new version of the roles as one. The writer can
 *    therefore give itself the first lease, and its guards know the end before any voter hears of the roles.
 * 3. A voter that may have accepted a takeover pledges no more, and a writer that may have uses no lease. The writer
 *    accepts one only when its lease has ended and its dynos have exited.
 * 4. For a bad disk, the holder may win early. That ends all renewals. It then moves the volume only after the writer
 *    has confirmed that its dynos have exited, or after the whole wait.
 * 5. Roles from before format 17 have no `waitMs`. Nobody pledges or takes over under them. While they are in sync, the
 *    writer has no lease, and at once asks to go on alone.
 *
 * `src/data/roles/live-copies/step-mirror.ts` votes, and `src/peer/leases/pledges-part.ts` renews, which never waits for a disk.
 * All times are the host's uptime in ms.
 */
import type { VolumeId } from '../../ids.ts';
import { digest } from '../../ledger/codec.ts';
import { leaseMsOf } from './failover-wait.ts';
import type { Stance } from './stance.ts';

/** In one message. */
export const PLEDGE_KEYS_MAX = 200;

/** A `pledge` repeats the request, with the keys that it grants. Only the run of the agent that asked reads `askedAt`. */
export type PledgeMessage = {
  readonly t: 'pledge-ask' | 'pledge';
  readonly run: string;
  readonly askedAt: number;
  readonly keys: readonly string[];
};

/** This peer's part in one volume's lease. */
export type Pledge = Stance & {
  readonly volume: VolumeId;
  /** The move with which the roles began. */
  readonly base: string;
  /** Names the volume and this version of its roles. */
  readonly key: string;
  /** For the writer, the end of its lease. For another voter, the end of its pledge. */
  readonly until: number;
};

/** Stands for all leases between a writer and a voter. It means nothing to a peer that differs in any of them. */
export function jointKey(pledges: readonly Pledge[]): string {
  return digest(['all', ...pledges.map(({ key }) => key).sort()].join(' '));
}

export function pledgeFrom(
  before: Pledge | undefined,
  next: Stance & Pick<Pledge, 'volume' | 'base'>,
  { isWriter, now }: { readonly isWriter: boolean; readonly now: number },
): Pledge {
  const { term, founder, epoch, version, witness, waitMs = 0 } = next.roles;
  const key = digest([next.volume, next.base, term, founder, epoch, version, witness, waitMs].join(' '));
  const same = before?.key === key ? before : undefined;
  const isFirstLease = next.isUntold === true || same?.isUntold === true;
  const first = isWriter ? -Infinity : now + waitMs;
  return {
    ...next,
    ...(same?.hasYielded === true && { hasYielded: true }),
    key,
    until: isFirstLease ? now + leaseMsOf(waitMs) : (same?.until ?? first),
  };
}
