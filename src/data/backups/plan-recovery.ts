import { PlatformError } from '../../errors.ts';
import type { PeerId } from '../../ids.ts';
import type { VolumeRecovery } from '../../interfaces/backups.ts';
import { copiesOf, isSaved, type Present } from '../../ledger/backups/copies.ts';
import type { RecordedCopy, SavedCopy } from '../../ledger/backups/copy-types.ts';
import type { View } from '../../ledger/view.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import { recoverCommand } from '../../ledger/volumes/recovery.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { CURRENT_MS } from '../../lib/reports/mirror-status.ts';

export type RecoverySource =
  /** The mirror has taken over already. */
  | { readonly tag: 'promoted' }
  /** `newer` is a backup that may have a few more seconds of writes. */
  | { readonly tag: 'mirror'; readonly peer: PeerId; readonly at: number; readonly newer?: SavedCopy }
  /** The mirror may be newer than any backup, and would be overwritten when its host returns. */
  | { readonly tag: 'refused'; readonly error: PlatformError }
  /** `backup` is the newest that surely has the volume and can be read. Null also if the volume's host is alive. */
  | { readonly tag: 'backup'; readonly backup: SavedCopy | null };

/** Chooses between a volume's mirror and its backups. */
export function planRecovery(
  view: View,
  present: Present,
  owned: OwnedVolume,
  asked: Pick<VolumeRecovery, 'backup' | 'replaces'>,
): RecoverySource {
  const { app, volume } = owned;
  const { from, handover, ready } = volume;
  const wantsMirror = asked.backup === null || asked.backup.startsWith('live-');
  if (isReachable(present, writerOf(volume))) {
    const hasTakenOver = handover !== undefined && from !== null && !isReachable(present, from.peer);
    return hasTakenOver && wantsMirror ? { tag: 'promoted' } : { tag: 'backup', backup: null };
  }
  // A failover took it from the replaced host. The user has not given up its new host.
  if (ready && handover !== undefined && from !== null && asked.replaces === from.peer)
    return { tag: 'promoted' };
  if (!ready && from !== null && isReachable(present, from.peer)) {
    const seed = present.peers.find(({ peer }) => peer === from.peer)?.facts?.mirrors?.[volume.id];
    return handover?.cause === 'switch' && seed?.ageSeconds !== undefined && wantsMirror
      ? { tag: 'mirror', peer: from.peer, at: Math.min(handover.at, present.now) }
      : { tag: 'backup', backup: null };
  }
  const copies = volumeCopies(view, present, owned).filter(({ id }) => id === (asked.backup ?? id));
  const backup =
    copies
      .filter(isSaved)
      .find(
        (copy) =>
          isReachable(present, copy.peer) && (asked.backup !== null || !(mayLack(copy) || isMissing(copy))),
      ) ?? null;
  const { peer = null, at = null } = copies.find(({ kind }) => kind === 'live') ?? {};
  const holder = peer === null ? undefined : view.members.get(peer);
  if (holder?.state !== 'member') return { tag: 'backup', backup };
  const hasReported = present.peers.some((each) => each.peer === peer && each.facts !== null);
  if (hasReported && isReachable(present, holder.peer)) {
    if (at === null) return { tag: 'backup', backup };
    const mirror = { tag: 'mirror', peer: holder.peer, at } as const;
    const latest = latestInstant(at, present.now);
    if (backup === null || backup.at <= latest) return mirror;
    // A mirror is always a few seconds behind, and a failover would take it. A backup in those seconds must not stop that.
    return backup.at <= latest + CURRENT_MS ? { ...mirror, newer: backup } : { tag: 'backup', backup };
  }
  // A copy that nobody asked for must not be in the way. If it is newer, it becomes kept data when its host returns.
  if (volume.mirror?.inherits === 'all' && backup !== null && !isInherited(backup))
    return { tag: 'backup', backup };
  const instead =
    backup === null
      ? ''
      : `. To give its data up, run \`${recoverCommand(app, volume)} --from ${backup.id}\``;
  const message = `Cannot recover volume "${volume.name}" of "${app.name}": its live copy is on "${holder.name}", which is not reachable`;
  return {
    tag: 'refused',
    error: new PlatformError('unavailable', message, {
      hint: `Start that host, then repeat the command${instead}`,
    }),
  };
}

export function volumeCopies(
  view: View,
  present: Present,
  { app, volume }: OwnedVolume,
): readonly RecordedCopy[] {
  return copiesOf(view, { type: 'volume', app: app.id, name: volume.name }, present);
}

/** A null host stands for a bucket. */
export function isReachable({ peers }: Present, host: PeerId | null): boolean {
  return host === null || peers.some(({ peer, verdict }) => peer === host && verdict === 'alive');
}

export function mayLack(copy: SavedCopy): boolean {
  return copy.kind === 'scheduled' && copy.mayLack === true;
}

/** A holder rounds an age up to a multiple of 5 s, or of a minute after two minutes. An older backup must not seem newer. */
function latestInstant(at: number, now: number): number {
  return at + (now - at > 120_000 ? 60_000 : 5_000);
}

function isInherited(copy: SavedCopy): boolean {
  return copy.kind === 'scheduled' && copy.stored.schedule.isInherited === true;
}

function isMissing(copy: SavedCopy): boolean {
  return copy.kind === 'scheduled' && copy.stored.run.missing !== undefined;
}
