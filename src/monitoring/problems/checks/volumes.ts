import { ENGINES, replicates } from '../../../lib/databases/engines.ts';
import { isStuck } from '../../../api/addons/addon-trash.ts';
import { ownedVolumes } from '../../../api/data/volume.ts';
import { peerRef } from '../../../api/peer-names.ts';
import type { WatchedServer } from '../../../api/servers/watched-servers.ts';
import { describeFiles, describeLiveCopy } from '../../../api/survival/describe-live-copy.ts';
import { listNames } from '../../../api/survival/describe-loss.ts';
import { hostLosses, sceneOf } from '../../../api/survival/host-losses.ts';
import { hostCount, isAlive, liveCopyOf } from '../../../api/survival/live-copy.ts';
import { takeoverOf } from '../../../api/survival/takeover.ts';
import { advisedError } from '../../../ledger/folders/mount-advice.ts';
import { followCommand, PROVIDER_VAR } from '../../../lib/databases/servers.ts';
import type { PeerStatus } from '../../../interfaces/local-peer.ts';
import { findAddonById } from '../../../ledger/addons/attachments.ts';
import type { App } from '../../../ledger/apps/app-types.ts';
import { activeBackupSchedules, backupRunsOf } from '../../../ledger/backups/backup-duties.ts';
import type { BackupRun, BackupSchedule } from '../../../ledger/backups/backup-types.ts';
import { backupSubjectText, backupTargetText } from '../../../ledger/backups/describe-backup.ts';
import { failedCheck } from '../../../ledger/backups/failed-backups.ts';
import { keepsHistory } from '../../../ledger/wal-history/history-duties.ts';
import { isBorrowed } from '../../../ledger/protection/opt-outs.ts';
import { isRehearsal } from '../../../ledger/settings/standing.ts';
import type { View } from '../../../ledger/view.ts';
import { writerOf, mirrorOf } from '../../../ledger/volumes/holders.ts';
import { homeOf } from '../../../ledger/volumes/home-of.ts';
import { addonsOn } from '../../../data/databases/redis/extra-servers.ts';
import { lostWith, mirrorHostName } from '../../../ledger/volumes/lost-volume.ts';
import { recoverCommand, unfinishedRecoveries } from '../../../ledger/volumes/recovery.ts';
import type { OwnedVolume } from '../../../ledger/volumes/tied-volumes.ts';
import { mirrorStatus } from '../../../lib/reports/mirror-status.ts';
import { mirroredIn } from '../../../data/live-copies/plan-feeds.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';
import { findBackupSite } from '../../../ledger/backups/backup-sites.ts';
import { ATTEMPTS_MAX } from '../../../data/backups/next-backup.ts';
import { hadOutage } from '../host-effects.ts';
import { forecastOf } from '../takeover-forecast.ts';
import { proofProblems } from './proofs.ts';
import { awaitedDatabases } from '../../../api/data/awaited-databases.ts';
import { holdingsOf, type Holding } from '../../../api/inventory/holdings.ts';
import { awaitedSchedule, isDispensable } from '../../../api/inventory/uncovered.ts';
import type { Scene } from '../../../api/survival/app-losses.ts';
import { diesWithHost, mediumOfCopy } from '../../../ledger/backups/media.ts';
import type { LoneBackup } from '../kinds/volumes.ts';
import { isAmong } from '../../../data/backups/obstacles.ts';
import { partialTargets } from '../../../ledger/backups/partial-targets.ts';
import { shellQuote } from '../../../lib/text/shell-quote.ts';
import { sparedTargets } from '../../../ledger/backups/spared-targets.ts';
import { missingBackups } from './missing-backups.ts';

/** A server that no provider uses after this time may hold data from elsewhere. */
const SETUP_MS = 30 * 60_000;

const MENDED_SHOWN_MS = 7 * 24 * 3_600_000;

export function* lostDataProblems(view: View, peers: readonly PeerStatus[]): Generator<Problem> {
  for (const { app, volume } of ownedVolumes(view)) {
    const facts = peers.find(({ peer }) => peer === mirrorOf(volume)?.peer)?.facts;
    // A destruction deletes the live copy, but the ledger still names it.
    const isGone = app.fate !== undefined && facts != null && facts.mirrors?.[volume.id] === undefined;
    const [host, holder] = [lostWith(view, volume), isGone ? null : mirrorHostName(view, volume)];
    if (host !== null) yield problem('volume_lost', { app: app.name, volume: volume.name, host, holder });
  }
  for (const { app, volume, recovery } of unfinishedRecoveries(view)) {
    const closed = recovery.databases.filter(({ stage }) => stage !== 'open');
    const names = closed.map(({ addon }) => findAddonById(view, addon)?.name ?? addon);
    const command = recoverCommand(app, volume);
    yield problem('recovery_unfinished', { app: app.name, volume: volume.name, command, names });
  }
  for (const app of view.apps.values())
    for (const { name, obstacle } of awaitedDatabases(view, peers, app))
      if (obstacle !== null && !app.destroyed)
        yield problem('restore_blocked', { app: app.name, name, ...obstacle });
  // This includes destroyed apps, whose add-ons are destroyed with them.
  for (const app of view.apps.values())
    for (const { id, name, dump } of app.addons.values().filter(isStuck))
      yield problem('addon_not_stored', { app: app.name, id, name, why: dump?.fault ?? '' });
}

/** Reports data that depends on one host. This is not an error, because scripts rely on the exit status of `doctor`. */
export function* uncopiedProblems(
  view: View,
  peers: readonly PeerStatus[],
  servers: readonly WatchedServer[],
  now: number,
): Generator<Problem> {
  const uncopied = Map.groupBy(
    hostLosses(view, peers, servers, now).flatMap(({ data }) => data.filter(({ copy }) => copy === null)),
    ({ volume }) => volume,
  );
  const hasOtherHosts = hostCount(view) > 1;
  const scene = sceneOf(view, peers, servers, now);
  const holdings = hasOtherHosts || uncopied.size === 0 ? [] : holdingsOf(scene);
  for (const { app, volume } of ownedVolumes(view)) {
    const data = uncopied.get(volume.id);
    if (data === undefined || volume.isSilenced === true || !isAlive(peers, writerOf(volume))) continue;
    if (!hasOtherHosts && isDispensable(scene, { app, volume })) continue;
    // A follower or live copy that is behind has its own warning.
    if (volume.roles?.follower != null || (volume.mirror?.isOn === true && hasOtherHosts)) continue;
    const server = servers.find((each) => each.volume.id === volume.id);
    const given = {
      app: app.name,
      volume: volume.name,
      host: peerRef(view, writerOf(volume)).name,
      canCopy: hasOtherHosts && server?.status.obstacle == null,
      isRehearsal: isRehearsal(view),
      ...(!hasOtherHosts && {
        alone: loneBackup(
          scene,
          holdings.filter(({ id }) => data.some((each) => each.id === id)),
        ),
      }),
    };
    if (server !== undefined && replicates(server.engine)) {
      const databases = listNames(data.map(({ name }) => `"${name}"`));
      const command = followCommand(server.engine, app);
      yield problem('database_no_copy', { ...ENGINES[server.engine], ...given, databases, command });
    } else if (!isNewServer({ app, volume }, now)) yield problem('volume_no_copy', given);
  }
}

function loneBackup(scene: Scene, holdings: readonly Holding[]): LoneBackup {
  const awaited = holdings.map((each) => awaitedSchedule(scene, each));
  if (awaited[0] !== undefined && !awaited.includes(undefined))
    return { tag: 'awaited', schedule: awaited[0].id };
  const copy = holdings.flatMap(({ copies }) => copies).find((each) => diesWithHost(mediumOfCopy(each)));
  return copy?.location.type === 'directory'
    ? { tag: 'on-host', path: copy.location.path, isInMemory: mediumOfCopy(copy) === 'memory' }
    : { tag: 'none' };
}

/** A server's setup creates the volume early, and tells the provider last. Until then, it holds no database. */
function isNewServer({ app, volume }: OwnedVolume, now: number): boolean {
  return app.config.has(PROVIDER_VAR) && now - volume.createdAt < SETUP_MS;
}

/** Live copies that do not do what the user asked for, or that could take over. */
export function liveCopyProblems(view: View, peers: readonly PeerStatus[]): readonly Problem[] {
  return ownedVolumes(view).flatMap(({ app, volume }) => {
    const copy = liveCopyOf(view, peers, { app, volume });
    if (copy === null) return [];
    const { isDamaged = false, hasLostRounds = false, isAhead = false } = mirrorStatus(peers, volume) ?? {};
    const [host, holder] = [peerRef(view, writerOf(volume)).name, copy.peer?.name ?? ''];
    const given = {
      app: app.name,
      volume: volume.name,
      id: volume.id,
      host,
      hosts: [holder],
      state: describeLiveCopy(copy),
    };
    // A stall ends or becomes a loss within seconds. Until then, a takeover or a new copy would be the wrong advice.
    const isWriterUp = isAlive(peers, writerOf(volume));
    const awaited = isWriterUp ? copy.peer?.id : writerOf(volume);
    if (peers.some(({ peer, isStalled }) => isStalled === true && peer === awaited)) return [];
    if (!isWriterUp) {
      const forecast = forecastOf(view, peers, { app, volume });
      if (copy.age_seconds === null || forecast === null) return [];
      const ageMs = copy.age_seconds * 1_000;
      return problem('live_copy_available', { ...given, holder, ageMs, isDamaged, hasLostRounds, forecast });
    }
    // On a single host, the wish for a live copy only waits.
    if (hostCount(view) <= 1) return [];
    if (copy.problem !== null) return problem('live_copy_failing', { ...given, why: copy.problem, isAhead });
    if (copy.state === 'stale' || copy.state === 'unreachable') return problem('live_copy_stale', given);
    if (copy.state !== 'current')
      return problem('live_copy_incomplete', { ...given, isCopying: copy.state === 'copying' });
    const why = copy.why_no_failover;
    return why === null ? [] : problem('live_copy_no_failover', { ...given, why });
  });
}

/** The latest move of each volume, if it may have lost writes. */
export function* takeoverProblems(view: View, peers: readonly PeerStatus[], app: App): Generator<Problem> {
  for (const volume of app.volumes.values()) {
    const takeover = takeoverOf(view, { app, volume });
    if (takeover === null) continue;
    const { peer } = takeover.from;
    // Once the previous host is back, it lists the takeover itself, with the path of its files.
    const isUnlisted = isAlive(peers, peer) || view.members.get(peer)?.state !== 'member';
    const given = { id: `${volume.id}/${volume.place.copy}`, app: app.name, takeover, isUnlisted };
    yield { ...problem('volume_taken_over', given), awaits: [peer] };
  }
}

/** Reports what the verification of live copies has found. */
export function* damageProblems(view: View, peers: readonly PeerStatus[], now: number): Generator<Problem> {
  for (const { app, volume } of mirroredIn(view.apps)) {
    const { mended = [], damaged = [] } = mirrorStatus(peers, volume)?.verification ?? {};
    const recent = mended.filter(({ at }) => now - at < MENDED_SHOWN_MS);
    const names = { app: app.name, volume: volume.name };
    if (damaged.length > 0) yield problem('volume_damaged', { ...names, files: describeFiles(damaged) });
    if (recent.length > 0) yield problem('volume_mended', { ...names, files: describeFiles(recent) });
  }
}

/** Judges each schedule by its latest backup and check, and each rollback history. */
export function* backupProblems(
  view: View,
  peers: readonly PeerStatus[] = [],
  servers: readonly WatchedServer[] = [],
): Generator<Problem> {
  for (const schedule of activeBackupSchedules(view)) {
    const { id, target } = schedule;
    const [last] = backupRunsOf(view, id);
    const holder = 'peer' in target ? view.members.get(target.peer) : undefined;
    const app = 'app' in schedule.subject ? view.apps.get(schedule.subject.app)?.name : undefined;
    const given = { id, app, backup: scheduleText(view, schedule), hosts: holder ? [holder.name] : [] };
    const damage = failedCheck(view, schedule);
    if (holder?.state === 'removed') yield problem('backup_target_removed', given);
    if (target.type === 'site' && findBackupSite(view, target.name) === undefined)
      yield problem('backup_site_removed', { id, backup: given.backup, site: target.name });
    const missing = missingBackups(view, schedule);
    if (missing !== null) yield problem('backup_missing', { ...given, ...missing });
    const error = last === undefined ? null : advisedError(view, last);
    if (last !== undefined && error !== null) {
      const isRetried = damage === null && mayMend(view, peers, last);
      // After a takeover, the failure stays with the dead home until the next attempt.
      const sources = sourcesOf(view, servers, schedule).flatMap(({ volume }) =>
        isRetried ? [writerOf(volume), homeOf(view, volume)] : [writerOf(volume)],
      );
      yield {
        ...problem('backup_failed', {
          ...given,
          why: error,
          mayMend: isRetried,
          isPartial: last.file !== null,
        }),
        awaits: holder === undefined ? sources : [...sources, holder.peer],
      };
    }
    if (damage !== null) yield problem('backup_check_failed', { ...given, why: damage });
    if (last?.file?.isVersioned === true) yield problem('bucket_versioned', given);
  }
  for (const target of isRehearsal(view) ? [] : sparedTargets(view))
    yield problem('backups_spared', { target: backupTargetText(view, target) });
  yield* partialTargetProblems(view);
  yield* borrowedTargetProblems(view);
  yield* proofProblems(view);
  for (const [id, { problem: why }] of view.histories)
    if (why !== null && keepsHistory(view, id))
      yield problem('history_incomplete', { app: view.apps.get(id)?.name ?? id, id, why });
}

export function* borrowedTargetProblems(view: View): Generator<Problem> {
  const borrowed = activeBackupSchedules(view).filter(isBorrowed);
  for (const [target, all] of Map.groupBy(borrowed, (each) => backupTargetText(view, each.target))) {
    const schedules = all.map(({ id, subject }) => `${backupSubjectText(view, subject)} (${id})`);
    yield problem('backup_target_borrowed', { target, schedules: schedules.join(', ') });
  }
}

/** The command leaves out the volumes that the user already sends there, which would otherwise be stored twice. */
export function* partialTargetProblems(view: View): Generator<Problem> {
  const hasOther = activeBackupSchedules(view).some(
    ({ subject, target }) => subject.type === 'cluster' && target.type !== 'peer',
  );
  for (const partial of isRehearsal(view) ? [] : partialTargets(view)) {
    const target = backupTargetText(view, partial.target);
    const without = ownedVolumes(view)
      .filter((owned) =>
        partial.schedules.some(
          ({ subject, isInherited }) =>
            subject.type === 'volume' && isInherited !== true && isAmong(owned, [subject]),
        ),
      )
      .map(({ app, volume }) => ` --without ${app.name}/${volume.name}`);
    const command = `kith backups:schedule cluster --to ${shellQuote(target)}${without.join('')}`;
    yield problem('backup_lacks_cluster', { target, command, hasOther });
  }
}

/** The volumes whose data a backup reads. */
function sourcesOf(
  view: View,
  servers: readonly WatchedServer[],
  { subject }: BackupSchedule,
): readonly OwnedVolume[] {
  if (subject.type === 'cluster') return ownedVolumes(view);
  if (subject.type === 'volume')
    return ownedVolumes(view).filter(
      ({ app, volume }) => app.id === subject.app && volume.name === subject.name,
    );
  return servers.filter(({ app, engine }) =>
    addonsOn(view, ENGINES[engine].provider, app.id).some(({ id }) => id === subject.addon),
  );
}

/** Whether the next attempt is likely to work: this was the first, or a host was away. */
function mayMend(view: View, peers: readonly PeerStatus[], { attempts, at }: BackupRun): boolean {
  if (attempts >= ATTEMPTS_MAX) return false;
  // A backup that could not begin counts as no attempt.
  const awaitsHost = attempts === 0 && peers.some(({ verdict }) => verdict !== 'alive');
  return attempts === 1 || awaitsHost || hadOutage(view, at, at);
}

export function scheduleText(view: View, { subject, target }: BackupSchedule): string {
  return `The backup of ${backupSubjectText(view, subject)} to ${backupTargetText(view, target)}`;
}
