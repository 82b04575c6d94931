/*
 * A restore needs a member's key to admit the new host. With a host's key, a reader of the backup could enter the
 * running cluster. So each backup has a stand-in: a new key, whose admission exists only in that backup.
 */
import type { ClusterId, Epoch, PeerId } from '../../ids.ts';
import { appendDrafts, emptyLogs } from '../../ledger/author-logs.ts';
import { STAND_IN } from '../../ledger/cluster/standing.ts';
import { digest } from '../../ledger/codec.ts';
import type { StoredOp } from '../../ledger/op.ts';
import type { Signer } from '../../ledger/signing.ts';

/** The admission uses a separate epoch, so it cannot conflict with the host's later ops. */
export function admitStandIn(
  cluster: ClusterId,
  signer: Signer,
  peer: PeerId,
  wall: number,
): readonly StoredOp[] {
  const at = { cluster, signer, epoch: digest(peer).slice(0, 16) as Epoch, hlc: { ms: wall, n: 0 }, wall };
  const body = { kind: 'member.admit', peer, invite: STAND_IN, name: STAND_IN } as const;
  return appendDrafts(emptyLogs(), at, [{ parents: [], body }]).ops;
}
