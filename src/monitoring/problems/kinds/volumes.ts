import { measuredSpanText } from '../../../ledger/events/lost-writes.ts';
import type { Takeover } from '../../../api/survival/takeover.ts';
import { VERSIONS_HINT } from '../../../ledger/backups/failed-backups.ts';
import { lostVolumeText } from '../../../ledger/volumes/lost-volume.ts';
import { CLUSTER_ALARM, EXPECTED_MS, HOST_ALARM, type AlarmRule } from '../alarm-rules.ts';
import { HOST_FAULTS } from './shared.ts';
import type { Description, Given, Kinds } from '../problem-types.ts';
import type { Remedy } from '../remedy.ts';
import { forecastText, type Forecast } from '../takeover-forecast.ts';
import { formatDuration, preciseDuration } from '../../../lib/text/duration.ts';
import { FULL_HINT } from '../../../data/backup-sites/quota.ts';
import type { UnkeptResource } from '../../../api/data/unkept.ts';
import { SPARED_HINT } from '../../../ledger/backups/spared-targets.ts';

/** `id` is the volume's, and `hosts` has the holder of its live copy. */
type LiveCopy<More = unknown> = Given<'app' | 'volume' | 'id' | 'state', { hosts: readonly string[] } & More>;
/** Why data on the only host has no backup outside it. */
export type LoneBackup =
  | { readonly tag: 'none' }
  | { readonly tag: 'awaited'; readonly schedule: string }
  | { readonly tag: 'on-host'; readonly path: string; readonly isInMemory: boolean };
type Uncopied<More = unknown> = Given<
  'app' | 'volume' | 'host',
  { canCopy: boolean; isRehearsal: boolean; alone?: LoneBackup } & More
>;
/** Null if the volume was destroyed. */
type KnownVolume = Given<'app' | 'volume'> | null;
type VolumeLost = Given<'app' | 'volume' | 'host', { holder: string | null }>;
type VolumeTakenOver = Given<
  'id',
  {
    takeover: Omit<Takeover, 'from'>;
    isUnlisted: boolean;
    /** `id` is null for a folder in the trash. */
    kept?: Given<'host' | 'path', { id: string | null }>;
  }
>;
type VolumeChangeUnclear = Given<'host' | 'path', { known: KnownVolume }>;

/** The hold outlasts the replacement of a lost holder. */
const UNPROTECTED: AlarmRule = { event: 'volume.unprotected', topic: 'mirror', holdMs: EXPECTED_MS };
const KEPT: AlarmRule = { ...HOST_ALARM, isGrouped: true };
/** Outlasts all further attempts at a backup. It matters only if they never come. */
const RETRIES_MS = 4 * 3_600_000;
const BACKUP: AlarmRule = { event: 'backup.failed', topic: 'backup', holdMs: 0 };
const BACKUP_SITE: AlarmRule = { event: 'backup.failed', holdMs: 10 * 60_000, isShared: true };

/** `ids` has the newest first, and `cause` is about that one. */
export type MissingBackups = {
  readonly ids: readonly string[];
  readonly total: number;
  readonly cause: string;
  readonly isAway: boolean;
};

export const VOLUME_KINDS = {
  volume_lost: {
    subject: 'app',
    severity: 'error',
    alarm: CLUSTER_ALARM,
    describe: ({ app, volume, host, holder }: VolumeLost) => {
      const { found, hint } = lostVolumeText(app, volume, host, holder);
      return {
        about: [volume, app, host, ...(holder === null ? [] : [holder])],
        what: `The volume "${volume}" of "${app}" ${found}`,
        hint,
        remedy: { type: 'recover_volume', app, volume },
      };
    },
  },
  data_outside_volume: {
    subject: 'app',
    severity: 'warning',
    describe: ({ app, found }: Given<'app', { found: UnkeptResource }>) => ({
      what: found.message,
      hint: `To keep ${found.others.length === 0 ? 'it' : `the files of ${found.dyno}`}, run \`${found.command}\``,
      remedy: { type: 'keep_data', app, dyno: found.dyno, name: found.volume, others: found.others },
    }),
  },
  restore_blocked: {
    subject: 'app',
    severity: 'error',
    alarm: CLUSTER_ALARM,
    describe: ({ app, name, why, hint }: Given<'app' | 'name' | 'why' | 'hint'>) => ({
      about: [app, name],
      hurtsVisitors: true,
      what: `The restored app "${app}" waits for the database "${name}": ${why}`,
      hint,
    }),
  },
  backup_lacks_cluster: {
    subject: 'cluster',
    severity: 'warning',
    describe: ({ target, command, hasOther }: Given<'target' | 'command', { hasOther: boolean }>) => ({
      ...(hasOther && { severity: 'info' }),
      what: `${target} gets no backup of the cluster, so a new host could not restore your apps from it`,
      hint: `Add the apps, their settings and the keys with \`${command}\``,
    }),
  },
  backup_target_borrowed: {
    subject: 'cluster',
    severity: 'warning',
    describe: ({ target, schedules }: Given<'target' | 'schedules'>) => ({
      what: `${target} also gets data that you did not name for it: ${schedules}`,
      hint: 'End one with `kith backups:unschedule ID`, or all with `kith protection:set outside=off`. Their backups stay there until you delete them',
    }),
  },
  volume_no_copy: {
    subject: 'app',
    severity: 'warning',
    describe: ({ app, volume, ...given }: Uncopied) => ({
      what: `The volume "${volume}" of "${app}" has no copy outside "${given.host}"`,
      ...copyAdvice({ app, volume, ...given }, `kith volumes:replicate ${volume} -a ${app}`, {
        type: 'replicate_volume',
        app,
        volume,
      }),
    }),
  },
  database_no_copy: {
    subject: 'app',
    severity: 'warning',
    describe: (given: Uncopied<Given<'databases' | 'command' | 'provider'>>) => ({
      what: `The data in ${given.databases} has no copy outside "${given.host}"`,
      ...copyAdvice(given, given.command, { type: 'add_follower', provider: given.provider }),
    }),
  },
  live_copy_failing: {
    subject: 'app',
    severity: 'warning',
    alarm: UNPROTECTED,
    explainedBy: HOST_FAULTS,
    describe: (given: LiveCopy<{ why: string; isAhead: boolean }>) => ({
      ...liveCopyText(given, 'is failing'),
      why: given.why,
      // A change of host would delete the copy's newer files.
      ...(given.isAhead && { hint: `See ${infoCommand(given)}`, remedy: undefined }),
    }),
  },
  live_copy_stale: {
    subject: 'app',
    severity: 'warning',
    alarm: UNPROTECTED,
    explainedBy: HOST_FAULTS,
    describe: (given: LiveCopy) => liveCopyText(given, 'is not current'),
  },
  live_copy_incomplete: {
    subject: 'app',
    severity: 'warning',
    alarm: UNPROTECTED,
    describe: (given: LiveCopy<{ isCopying: boolean }>) => ({
      ...liveCopyText(given, 'is not complete yet'),
      // A first copy can take days.
      isMuted: given.isCopying,
      hint: `Follow it with ${infoCommand(given)}`,
      remedy: undefined,
    }),
  },
  live_copy_no_failover: {
    subject: 'app',
    severity: 'warning',
    alarm: UNPROTECTED,
    describe: ({ app, volume, id, why }: Given<'app' | 'volume' | 'id' | 'why'>) => ({
      about: id,
      what: `The volume "${volume}" of "${app}" would not fail over, because ${why}`,
      hint: `See "Automatic failover" in \`kith help docs/data/live-copies.md\`. To do without it, run \`kith volumes:replicate ${volume} --failover manual -a ${app}\``,
      remedy: { type: 'replicate_volume', app, volume },
    }),
  },
  live_copy_available: {
    subject: 'app',
    severity: 'warning',
    explainedBy: ['peer_not_alive'],
    describe: strandedText,
  },
  volume_taken_over: {
    subject: 'app',
    severity: 'info',
    alarm: { event: 'volume.failover', topic: 'takeover', holdMs: 0, isGrouped: true },
    describe: ({ id, takeover, isUnlisted, kept }: VolumeTakenOver) => ({
      about: id,
      isUnlisted,
      what: takeover.title,
      detail: takeover.loss,
      ...(kept === undefined ? { hint: takeover.whereabouts } : laterWritesAdvice(kept)),
      notice: { event: `volume.${takeover.cause}` },
    }),
  },
  volume_copy_kept: { subject: 'host', severity: 'warning', alarm: KEPT, describe: keptText },
  database_copy_kept: { subject: 'host', severity: 'warning', alarm: KEPT, describe: keptText },
  volume_damaged: {
    subject: 'app',
    severity: 'warning',
    alarm: CLUSTER_ALARM,
    describe: ({ app, volume, files }: Given<'app' | 'volume' | 'files'>) => ({
      about: [volume, app],
      what: `Kith cannot mend damaged files of ${volumeText({ app, volume })}`,
      why: files,
      hint: `See "Damage that remains" in \`kith help docs/trouble/bad-disk.md\`. Afterwards, run \`kith volumes:replicate ${volume} --verify -a ${app}\``,
    }),
  },
  volume_mended: {
    subject: 'app',
    severity: 'info',
    describe: ({ app, volume, files }: Given<'app' | 'volume' | 'files'>) => ({
      what: `Kith mended damaged files of ${volumeText({ app, volume })} from the other host`,
      why: files,
      hint: 'If this happens again, replace the disk that had the damage',
    }),
  },
  volume_change_unclear: {
    subject: 'host',
    severity: 'warning',
    alarm: HOST_ALARM,
    describe: ({ host, path, known }: VolumeChangeUnclear) => ({
      about: known === null ? [] : [known.volume, known.app],
      what: `Files of ${volumeText(known)} changed or vanished, and the cause may be damage`,
      why: `"${host}" keeps the earlier versions in ${path}`,
      hint: `Compare them with the volume. \`kith backups${known === null ? '' : ` -a ${known.app}`}\` lists them. Restore what you need, and then delete the copy. See "Unclear changes" in \`kith help docs/trouble/bad-disk.md\``,
    }),
  },
  volume_took_over_damaged: {
    subject: 'host',
    severity: 'warning',
    alarm: HOST_ALARM,
    describe: ({ host, path, known }: Given<'host' | 'path', { known: KnownVolume }>) => ({
      about: known === null ? [host] : [known.volume, known.app, host],
      what: `The live copy of ${volumeText(known)} had damaged files when it took over. "${host}" lists them in ${path}`,
      hint: 'Restore them from a backup, or from the folder that the former host keeps (`kith backups`). Then delete the list. See "Put a file back" in `kith help docs/trouble/lost-data.md`',
    }),
  },
  volume_indexes_foreign: {
    subject: 'app',
    severity: 'warning',
    alarm: HOST_ALARM,
    describe: ({
      app,
      volume,
      dyno,
      mark,
      why,
    }: Given<'app' | 'volume' | 'dyno' | 'mark', { why: string | null }>) => ({
      about: [volume, app],
      what: `Searches may miss rows in the volume "${volume}" of "${app}", because PostgreSQL's indexes may come from another architecture`,
      detail: why === null ? 'Kith is rebuilding them' : `Kith could not rebuild them: ${why}`,
      hint:
        why === null
          ? 'Wait for the rebuild'
          : `Kith keeps trying. To do it yourself, run REINDEX DATABASE in each database, and then \`kith ps:exec -a ${app} -d ${dyno} ${mark}\``,
    }),
  },
  backup_target_removed: {
    subject: 'host',
    severity: 'warning',
    describe: ({ id, backup }: Given<'id' | 'backup', { hosts: readonly string[] }>) => ({
      what: `${backup} has lost its target, because that host was removed`,
      hint: `Schedule it to another target, then run \`kith backups:unschedule ${id}\``,
      remedy: { type: 'end_schedule', schedule: id },
    }),
  },
  backup_site_removed: {
    subject: 'cluster',
    severity: 'warning',
    describe: ({ id, backup, site }: Given<'id' | 'backup' | 'site'>) => ({
      what: `${backup} has lost its target, because that site was removed`,
      hint: `Link its box again with \`kith sites:add ${site} --for backups\`, or run \`kith backups:unschedule ${id}\``,
      remedy: { type: 'end_schedule', schedule: id },
    }),
  },
  site_backup_overdue: {
    subject: 'cluster',
    severity: 'warning',
    alarm: BACKUP_SITE,
    describe: ({ sites }: Given<'sites'>) => ({
      about: 'sites/backups',
      what: `The office has no recent backup of ${sites}`,
      hint: 'See `kith sites`. A site needs its link, restic and Kith 0.9 or newer',
    }),
  },
  site_not_restored: {
    subject: 'cluster',
    severity: 'error',
    alarm: BACKUP_SITE,
    describe: ({ site, why }: Given<'site' | 'why'>) => ({
      about: `site/${site}/restore`,
      what: `The new box of "${site}" cannot restore its backup`,
      why,
      hint: `It keeps trying. To use an older backup, move the newest .tar.age file out of the site's folder backups-site.ID at the office. To open without the data, run \`kith sites:add ${site} --empty\``,
    }),
  },
  backup_site_full: {
    subject: 'cluster',
    severity: 'warning',
    alarm: BACKUP_SITE,
    describe: ({ site, usage }: Given<'site' | 'usage'>) => ({
      about: `site/${site}/full`,
      what: `The backup site "${site}" is running out of space`,
      why: usage,
      hint: FULL_HINT,
    }),
  },
  backup_site_failing: {
    subject: 'cluster',
    severity: 'warning',
    alarm: BACKUP_SITE,
    describe: ({ site, why }: Given<'site' | 'why'>) => ({
      about: `site/${site}/failing`,
      what: `The backup site "${site}" cannot store backups`,
      why,
      hint: 'Check the disk of its box, and the setting backup-dir there',
    }),
  },
  backup_missing: {
    subject: 'cluster',
    severity: 'warning',
    alarm: BACKUP,
    describe: ({ id, backup, ids, total, cause, isAway }: Given<'id' | 'backup', MissingBackups>) => ({
      about: id,
      what: `${backup} is missing ${ids.length} of ${total} stored ${total === 1 ? 'copy' : 'copies'}`,
      why: `Backup ${ids[0]} no longer counts, because ${cause}`,
      hint: isAway
        ? 'Mount the disk, and its backups count again. If the folder is gone for good, create it and schedule the backup again, or choose another target'
        : `Put the files back, or make a new backup with \`kith backups:run ${id}\`. \`kith backups\` lists the missing ones, and \`kith backups:destroy ${ids[0]}\` takes one off that list`,
      ...(!isAway && { remedy: { type: 'run_backup', schedule: id } }),
    }),
  },
  backup_failed: {
    subject: 'cluster',
    severity: 'warning',
    alarm: BACKUP,
    explainedBy: [...HOST_FAULTS, 'backup_target_removed'],
    describe: ({
      id,
      backup,
      why,
      mayMend,
      isPartial,
    }: Given<
      'id' | 'backup' | 'why',
      { hosts: readonly string[]; mayMend?: boolean; isPartial?: boolean }
    >) => ({
      about: id,
      ...(mayMend === true && { holdMs: RETRIES_MS }),
      what: `${backup} ${isPartial === true ? 'is partial' : 'failed'}`,
      why,
      hint: `Fix the cause, then run \`kith backups:run ${id}\``,
      remedy: { type: 'run_backup', schedule: id },
    }),
  },
  backup_check_failed: {
    subject: 'cluster',
    severity: 'warning',
    alarm: BACKUP,
    describe: ({ id, backup, why }: Given<'id' | 'backup' | 'why'>) => ({
      about: id,
      what: `${backup} failed its check`,
      why,
      hint: `Check again with \`kith backups:run ${id}\`. To start a new repository, run \`kith backups:unschedule ${id}\` and schedule it again`,
      remedy: { type: 'run_backup', schedule: id },
    }),
  },
  backup_proof_failed: {
    subject: 'cluster',
    severity: 'warning',
    alarm: BACKUP,
    describe: ({ id, key, backup, why }: Given<'id' | 'key' | 'backup' | 'why'>) => ({
      about: `proof/${key}`,
      what: `${backup} failed its test restore`,
      why,
      hint: `Make a new backup with \`kith backups:run ${id}\`, and test it with \`kith backups:run ${id} --verify\`. If that fails too, the live data or the repository may be damaged`,
      remedy: { type: 'run_backup', schedule: id },
    }),
  },
  backup_unproven: {
    subject: 'cluster',
    severity: 'info',
    describe: ({ id, backup, why, isLasting }: Given<'id' | 'backup' | 'why', { isLasting: boolean }>) => ({
      ...(isLasting && { severity: 'warning' }),
      what: `${backup} could not be tested`,
      why,
      hint: `This does not mean that it is damaged. Fix the cause, then run \`kith backups:run ${id} --verify\``,
    }),
  },
  backups_spared: {
    subject: 'cluster',
    severity: 'warning',
    describe: ({ target }: Given<'target'>) => ({
      what: `This restored cluster deletes no old backups in ${target}, so that may fill up`,
      hint: SPARED_HINT,
    }),
  },
  bucket_versioned: {
    subject: 'cluster',
    severity: 'info',
    describe: ({ backup }: Given<'backup'>) => ({
      what: `${backup} is in a bucket that keeps deleted files, so --keep frees no space`,
      hint: VERSIONS_HINT,
    }),
  },
  no_restic: {
    subject: 'host',
    severity: 'info',
    describe: ({ host, isUsed, hasVolume }: Given<'host', { isUsed: boolean; hasVolume: boolean }>) => ({
      ...(isUsed && { severity: 'warning' }),
      what: `"${host}" lacks restic 0.12 or newer, so ${hasVolume ? 'its volumes are backed up as whole archives, which stops their dynos' : "it cannot restore restic's backups"}`,
      hint: `On "${host}": sudo apt install restic${isUsed ? '' : '. Then repeat each schedule with --engine restic'}`,
    }),
  },
} as const satisfies Kinds;

function volumeText(known: KnownVolume): string {
  return known === null ? 'a destroyed volume' : `volume "${known.volume}" of "${known.app}"`;
}

function infoCommand({ app, volume }: LiveCopy): string {
  return `\`kith volumes:info ${volume} -a ${app}\``;
}

function liveCopyText(given: LiveCopy, verdict: string): Description {
  const { app, volume, id, state } = given;
  return {
    about: id,
    what: `The live copy of "${volume}" of "${app}" ${verdict} (${state})`,
    hint: `Kith keeps trying. See ${infoCommand(given)}, or choose another host with \`kith volumes:replicate ${volume} --peer HOST -a ${app}\``,
    remedy: { type: 'replicate_volume', app, volume },
  };
}

/** The only host needs a backup of the cluster, because its apps and keys would be lost too. */
function backupAdvice({ app, volume }: Uncopied, found: LoneBackup): Omit<Description, 'what'> {
  if (found.tag === 'awaited')
    return {
      severity: 'info',
      detail: "The cluster's next backup includes it",
      hint: `To make that backup now, run \`kith backups:run ${found.schedule}\``,
      remedy: { type: 'run_backup', schedule: found.schedule },
    };
  return {
    ...(found.tag === 'on-host' && {
      detail: `Its backup in ${found.path} is ${found.isInMemory ? 'only in memory' : 'on the same disk'}`,
    }),
    hint: `Back up to a NAS, another disk or a bucket with \`kith backups:schedule cluster --to TARGET\`. To accept the risk, run \`kith volumes:set ${volume} warn=off -a ${app}\``,
    remedy: { type: 'schedule_backups', app, volume, whole_cluster: true },
  };
}

/** `command` and `remedy` make a copy on another host. */
function copyAdvice(given: Uncopied, command: string, remedy: Remedy): Omit<Description, 'what'> {
  const { app, volume, canCopy } = given;
  if (!canCopy && given.isRehearsal)
    return { hint: 'A rehearsal cannot write to backup targets, so keep no new data in it' };
  if (given.alone !== undefined) return backupAdvice(given, given.alone);
  const mend = canCopy
    ? `Keep a copy on another host with \`${command}\``
    : `Back it up elsewhere with \`kith backups:schedule volume ${volume} --to https://HOST/BUCKET -a ${app}\``;
  return {
    hint: `${mend}. To accept the risk, run \`kith volumes:set ${volume} warn=off -a ${app}\``,
    remedy: canCopy ? remedy : { type: 'schedule_backups', app, volume },
  };
}

function strandedText(
  given: Given<
    'app' | 'volume' | 'host' | 'holder',
    { ageMs: number; isDamaged: boolean; hasLostRounds: boolean; forecast: Forecast }
  >,
): Description {
  const { app, volume, host, holder, isDamaged } = given;
  const flaws = [
    isDamaged ? '. The copy has damaged files' : '',
    given.hasLostRounds ? ". The copy's disk has lost writes" : '',
  ].join('');
  return {
    what: `The volume "${volume}" of "${app}" is on "${host}", which is not reachable. Its live copy on "${holder}" is ${formatDuration(given.ageMs)} old${flaws}`,
    hint: `The copy ${forecastText(given.forecast)}. Start ${given.forecast.tag === 'agent' ? 'the agent of ' : ''}"${host}", which loses nothing. To go on with the copy, run \`kith volumes:recover ${volume} -a ${app}\``,
    remedy: { type: 'recover_volume', app, volume },
  };
}

function laterWritesAdvice({
  host,
  path,
  id,
}: NonNullable<VolumeTakenOver['kept']>): Pick<Description, 'hint' | 'group'> {
  const place = `${path} on "${host}"`;
  return id === null
    ? { hint: `Copy what you need from ${place}. Kith deletes that folder after a week` }
    : { hint: `${downloadHint(id)}. The files are in ${place}`, group: id };
}

function downloadHint(id: string): string {
  return `Fetch a file with \`kith backups:download ${id} --path PATH -o FILE\`, or browse the copy in the dashboard`;
}

function keptText(
  given: Given<
    'host' | 'id' | 'path',
    { app: string | undefined; database: Given<'app' | 'name'> | null; lostMs?: number | null }
  >,
): Description {
  const { host, app, id, database, lostMs } = given;
  const writes = lostMs ? `has ${preciseDuration(lostMs)} of writes` : 'may have writes';
  const finding =
    lostMs === 0
      ? `The current copy lacks ${measuredSpanText(0)}. Check the earlier one before you delete it`
      : `It ${writes} that the current copy lacks`;
  const howToRead =
    database === null
      ? downloadHint(id)
      : `Open each app's part as a new database, for example with \`kith backups:restore ${id} --database ${database.name} -a ${database.app}\``;
  return {
    about: app === undefined ? [host] : [host, app],
    what: `"${host}" keeps an earlier copy of the data of ${app === undefined ? 'a volume' : `"${app}"`}`,
    group: id,
    detail: `${finding}: ${given.path}`,
    hint: `${howToRead}. To delete it: \`kith backups:destroy ${id}\``,
  };
}
