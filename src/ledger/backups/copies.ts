import type { PeerId } from '../../ids.ts';
import { serverVolume } from '../../lib/databases/servers.ts';
import { mirrorStatus } from '../../lib/reports/mirror-status.ts';
import type { App } from '../apps/app-types.ts';
import { backupsInReach, dumpsInReach } from '../reach.ts';
import type { View } from '../view.ts';
import type { Volume } from '../volumes/volume-types.ts';
import type { BackupSubject, BackupTarget } from './backup-types.ts';
import type { Copy, FollowingCopy, RecordedCopy, SavedCopy } from './copy-types.ts';
import { hostOfTarget, locationOfRun, shortBackupId } from './describe-backup.ts';
import { snapshotsOf } from './snapshots.ts';
import { type StoredBackup, storedBackups } from './stored-backups.ts';
import { standsFor } from '../apps/trash/heirs.ts';

/** What the ledger lacks: the peers report the age of mirrors, and the trash expires. `now` is in wall ms. */
export type Present = { readonly peers: Parameters<typeof mirrorStatus>[0]; readonly now: number };

/**
 * Every copy of a subject's data, newest first. Those of unknown age come last. A volume's copies include backups of
 * the cluster. A database's copies are its dumps: its follower and history belong to the server's volume.
 * @param subject null for the copies of everything
 */
export function copiesOf(
  view: View,
  subject: BackupSubject | null,
  present: Present,
): readonly RecordedCopy[] {
  const owner = subject === null || subject.type === 'cluster' ? undefined : view.apps.get(subject.app);
  const apps = subject === null ? [...view.apps.values()] : [owner ?? []].flat();
  const all = [
    ...apps.flatMap((app) => [...copiesIn(view, app, present)]),
    ...storedBackups(view).map(scheduledCopy),
  ];
  const found = subject === null ? all : all.flatMap((copy) => narrowed(view, copy, subject) ?? []);
  return found.sort((a, b) => (b.at ?? 0) - (a.at ?? 0));
}

export function isSaved(copy: Copy): copy is SavedCopy {
  return copy.kind === 'scheduled' || copy.kind === 'manual' || copy.kind === 'trash';
}

export function scheduledCopy(stored: StoredBackup): Extract<SavedCopy, { kind: 'scheduled' }> {
  const { schedule, run, file } = stored;
  // A snapshot of a mirror can be older than its run.
  const at = Math.min(run.at, file.restic?.treeAt ?? run.at);
  const about = { id: shortBackupId(run), subject: schedule.subject, at, bytes: file.bytes };
  return { kind: 'scheduled', ...about, ...keptAt(locationOfRun(schedule, run)), stored };
}

function* copiesIn(view: View, app: App, present: Present): Generator<RecordedCopy> {
  for (const addon of dumpsInReach(app, present.now)) {
    if (addon.dump?.stored == null) continue;
    const { archive: blob, bytes } = addon.dump.stored;
    const subject = { type: 'database', app: app.id, addon: addon.id } as const;
    yield {
      kind: 'trash',
      id: addon.id.slice(0, 8),
      subject,
      peer: null,
      at: addon.dump.at,
      bytes,
      blob,
      addon,
    };
  }
  if (app.destroyed) return;
  for (const volume of app.volumes.values()) yield* followingCopies(view, app, volume, present);
  for (const { id, name, peer, hlc, bytes, archive: blob, volume } of backupsInReach(app)) {
    const subject = { type: 'volume', app: app.id, name } as const;
    yield { kind: 'manual', id, subject, ...keptAt({ type: 'peer', peer }), at: hlc.ms, bytes, blob, volume };
  }
}

function* followingCopies(
  view: View,
  app: App,
  volume: Volume,
  { peers, now }: Present,
): Generator<FollowingCopy> {
  const copy = (
    kind: FollowingCopy['kind'],
    key: string,
    target: BackupTarget,
    at: number | null,
  ): FollowingCopy => ({
    kind,
    id: `${kind}-${key.slice(0, 8)}`,
    subject: { type: 'volume', app: app.id, name: volume.name },
    volume: volume.id,
    ...keptAt(target),
    at,
  });
  const mirror = mirrorStatus(peers, volume);
  if (mirror !== null) {
    const { peer, ageSeconds } = mirror;
    yield copy(
      'live',
      volume.id,
      { type: 'peer', peer },
      ageSeconds === null ? null : now - ageSeconds * 1_000,
    );
  }
  const { follower, isInSync } = volume.roles ?? {};
  if (follower != null)
    yield copy('follower', volume.id, { type: 'peer', peer: follower.peer }, isInSync === true ? now : null);
  const history = view.histories.get(app.id);
  if (history?.isOn !== true || serverVolume(app)?.id !== volume.id) return;
  for (const { id, target } of history.stores) yield copy('history', id, target, null);
}

/** Null unless the copy has the subject's data. */
function narrowed(view: View, copy: RecordedCopy, wanted: BackupSubject): RecordedCopy | null {
  const { subject } = copy;
  if (wanted.type === 'cluster') return subject.type === 'cluster' ? copy : null;
  if (wanted.type === 'database')
    return subject.type === 'database' &&
      (copy.kind === 'scheduled' ? standsFor(view, wanted.addon, subject) : subject.addon === wanted.addon)
      ? copy
      : null;
  const isOwn = subject.type === 'volume' && subject.app === wanted.app && subject.name === wanted.name;
  if (!isOwn && subject.type !== 'cluster') return null;
  const volume = view.apps
    .get(wanted.app)
    ?.volumes.values()
    .find(({ name }) => name === wanted.name);
  if (copy.kind !== 'scheduled' || volume === undefined) return isOwn ? copy : null;
  const { online, without, gaps = 0 } = copy.stored.file;
  if (without?.includes(volume.id) === true) return null;
  const [snapshot] = snapshotsOf(copy.stored, volume.id);
  if (snapshot !== undefined) return { ...copy, at: snapshot.run.at, mayLack: false };
  const afterMs = online?.find((each) => each.volume === volume.id)?.afterMs ?? 0;
  return { ...copy, at: copy.at + afterMs, mayLack: !isOwn && (gaps > 0 || copy.at < volume.createdAt) };
}

function keptAt(location: BackupTarget): { readonly location: BackupTarget; readonly peer: PeerId | null } {
  return { location, peer: hostOfTarget(location) };
}
