/*
 * Turns the ledger of a backup into that of a cluster with one new host. The backup's stand-in admits the new
 * one, which then removes all former hosts and takes over their volumes.
 *
 * All of this is written before the agent starts with the ledger. Peers dial only members, so the restored cluster and
 * the original never meet, even if both run on one network.
 */
import { PlatformError } from '../../errors.ts';
import type { Epoch, PeerId } from '../../ids.ts';
import { appendDrafts } from '../../ledger/author-logs.ts';
import type { Command } from '../../ledger/command.ts';
import { decide } from '../../ledger/decide.ts';
import { applyOps } from '../../ledger/fold.ts';
import type { Ledger } from '../../ledger/ledger.ts';
import type { StoredOp } from '../../ledger/op.ts';
import type { ClusterStanding } from '../../ledger/settings/setting-types.ts';
import type { Signer } from '../../ledger/signing.ts';
import type { View } from '../../ledger/view.ts';
import type { Awaited, RecoveryPlan } from '../../ledger/volumes/recovery-types.ts';
import { type TargetContents, inheritBackups, inheritHistories } from './inherit-target.ts';
import { allVolumes } from './obstacles.ts';
import { inheritLinks, inheritOffice } from './inherit-links.ts';
import { isOfficeTarget } from '../../ledger/backups/backup-sites.ts';
import type { Resumption } from './resumed-schedules.ts';
import { FORMAT } from '../../ledger/format.ts';

export type Succession = {
  /** The backup's stand-in. Before format 14, the peer that made it. */
  readonly former: Signer;
  readonly heir: Signer;
  readonly name: string;
  /** An epoch that neither has used. */
  readonly epoch: Epoch;
  /** A data key that the former hosts do not have. */
  readonly dataKey: string;
  /** The copy that the new host has unpacked, by volume id. */
  readonly copies: ReadonlyMap<string, string>;
  /** The copies that it has yet to fetch, or to hold back, by volume id. */
  readonly awaited?: ReadonlyMap<string, Awaited>;
  /** What database servers still have to load, by volume id. */
  readonly recoveries?: ReadonlyMap<string, RecoveryPlan>;
  readonly found?: TargetContents | null;
  /** By the ids of the owner's schedules. */
  readonly resumptions?: ReadonlyMap<string, Resumption>;
  /** The networks that the new host had allowed in order to reach the target. */
  readonly networks?: readonly string[];
  /** The cluster that the restore replaces, with the links that its host has made. */
  readonly interim?: Pick<View, 'sites'>;
  /** The name under which `found` lists an archive that is not in the target. It is forgotten again. */
  readonly uploaded?: string;
  readonly standing?: ClusterStanding;
  readonly wall: number;
};

export type RestoredLedger = {
  /** The ops to add to those of the backup. */
  readonly ops: readonly StoredOp[];
  readonly before: View;
  readonly view: View;
};

/** The ids of the backups that were found do not depend on `copies`, `awaited`, `recoveries` or `standing`. */
export function restoredLedger(saved: Ledger, succession: Succession): RestoredLedger {
  const { former, heir, name, epoch, wall, found = null, standing } = succession;
  const ops: StoredOp[] = [];
  let { fold, logs } = saved;
  const before = fold.view;
  const { cluster } = before;
  if (cluster === null || before.members.get(former.peer)?.state !== 'member') {
    throw new PlatformError(
      'invalid_params',
      'Cannot restore: the backup was not made by a member of a cluster',
    );
  }
  mustBeNew(before, heir.peer);
  let hlc = { ms: wall, n: 0 };
  const write = (signer: Signer, command: Command): void => {
    const decision = decide(fold, logs, command, { user: 'kith', request: null });
    if (!decision.ok) throw PlatformError.fromRecord(decision.error);
    const written = appendDrafts(logs, { cluster, signer, epoch, hlc, wall }, decision.drafts);
    ({ logs, hlc } = written);
    fold = applyOps(fold, written.ops);
    ops.push(...written.ops);
  };
  write(former, { type: 'member.admit', peer: heir.peer, invite: null, name });
  // The heir is the only member that will remain.
  write(heir, { type: 'cluster.format', format: FORMAT });
  for (const command of inheritBackups(before, heir.peer, found, succession)) write(heir, command);
  for (const command of inheritHistories(before, found)) write(heir, command);
  for (const command of takeOver(before, succession)) write(heir, command);
  for (const command of inheritLinks(before, succession.interim ?? {}, heir.peer)) write(heir, command);
  if (standing !== undefined) write(heir, { type: 'cluster.standing', standing });
  if (found !== null && isOfficeTarget(found.target))
    for (const command of inheritOffice(fold.view, succession.interim ?? {})) write(heir, command);
  for (const { id, file } of fold.view.backups.runs)
    if (file !== null && file.name === succession.uploaded) write(heir, { type: 'backup.forget', run: id });
  write(heir, { type: 'backup.spare', isOn: true });
  return { ops, before, view: fold.view };
}

function* takeOver(
  view: View,
  { heir, copies, awaited: late, dataKey, recoveries, networks = [] }: Succession,
): Generator<Command> {
  for (const { peer, state } of view.members.values()) {
    if (state === 'member') yield { type: 'member.remove', peer, force: true };
  }
  yield { type: 'key.rotate', key: dataKey };
  for (const network of networks) yield { type: 'network.allow', network, isAllowed: true };
  // The backup lacks the packages, and the new host must keep the version that it was given.
  yield { type: 'upgrade.set', target: null };
  for (const { app, volume } of allVolumes(view)) {
    // The named host is gone, and with two hosts a lease would stop the app whenever either is off.
    if (volume.mirror?.isOn === true)
      yield {
        type: 'volume.mirror',
        app: app.id,
        volume: volume.id,
        wish: {
          isOn: true,
          peer: null,
          failover: 'manual',
          ...(volume.mirror.inherits && { inherits: volume.mirror.inherits }),
        },
      };
    const copy = copies.get(volume.id);
    if (copy === undefined) continue;
    const [recovery, awaited] = [recoveries?.get(volume.id), late?.get(volume.id)];
    yield {
      type: 'volume.recover',
      app: app.id,
      volume: volume.id,
      from: volume.place,
      to: { peer: heir.peer, copy },
      ...(recovery && { recovery }),
      ...(awaited && { awaited }),
    };
  }
}

function mustBeNew(view: View, peer: PeerId): void {
  if (!view.members.has(peer)) return;
  throw new PlatformError('conflict', 'Cannot restore: this host was a member of the cluster in the backup', {
    hint: 'Start an agent with an empty data directory: kith agent --data DIR',
  });
}
