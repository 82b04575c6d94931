import { resolve } from 'node:path';
import { parseBackupTimes } from '../../../src/data/backups/next-backup.ts';
import { seesAllApps, mayView } from '../../../src/api/access.ts';
import { backupScheduleResource, PASSPHRASE_LENGTH_MIN } from '../../../src/api/data/backup.ts';
import type { BackupScheduleResource } from '../../../src/api/data/backup.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { backupEndpoints } from '../../../src/api/endpoints/backups.ts';
import { mustFindAddon } from '../../../src/api/addons/find-addon.ts';
import { mustFindPeer, peerResources } from '../../../src/api/hosts/peer.ts';
import { mustFindVolume } from '../../../src/api/data/volume.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import { BACKUP_SECRETS } from '../../../src/interfaces/backups.ts';
import type { Addon } from '../../../src/ledger/addons/addon-types.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { activeBackupSchedules } from '../../../src/ledger/backups/backup-duties.ts';
import type {
  BackupSchedule,
  BackupSubject,
  BackupTarget,
  RewritableTarget,
} from '../../../src/ledger/backups/backup-types.ts';
import { packedTwice } from '../../../src/data/backups/restic-rules.ts';
import { VERSIONS_HINT } from '../../../src/ledger/backups/failed-backups.ts';
import { type ApiRequest, created, ok } from '../api.ts';
import type { Reply } from '../reply.ts';
import { passphraseNotes } from '../../../src/data/backups/keep-keys-safe.ts';
import { route } from '../router.ts';
import { chooseEngine } from './backup-engine.ts';
import { scheduleKey } from '../../../src/data/backups/resumed-schedules.ts';
import { isSpared, SPARED_HINT } from '../../../src/ledger/backups/spared-targets.ts';
import { mustFindBackupSite } from '../../../src/ledger/backups/backup-sites.ts';
import { isBorrowed } from '../../../src/ledger/protection/opt-outs.ts';
import { policyNotes, replacedSchedule } from '../../../src/data/protection/policy-notes.ts';
import { shortenedRetention } from '../../../src/data/backups/shortened-retention.ts';
import { DEFAULT_POLICY } from '../../../src/ledger/protection/policy.ts';
import { changedSetting } from '../../../src/lib/changed-setting.ts';
import { hasDumpBackups } from '../../../src/lib/databases/engines.ts';
import { SERVER_VOLUME } from '../../../src/lib/databases/servers.ts';
import { backupTargetText } from '../../../src/ledger/backups/describe-backup.ts';
import { shellQuote } from '../../../src/lib/text/shell-quote.ts';
import { serverOf } from '../database-shell.ts';

type Asked = BodyOf<typeof backupEndpoints.schedule>;

export const backupScheduleRoutes = [
  route(backupEndpoints.schedules, list),
  route(backupEndpoints.schedule, set),
  route(backupEndpoints.unschedule, end),
  route(backupEndpoints.cancel, cancel),
];

export function seesBackupsOf(request: ApiRequest, { subject }: BackupSchedule): boolean {
  const app = subject.type === 'cluster' ? undefined : request.view().apps.get(subject.app);
  return app === undefined ? seesAllApps(request.caller) : mayView(request.caller, app);
}

export function mustBackupSchedule(request: ApiRequest): BackupSchedule {
  const asked = request.param('schedule');
  const found = activeBackupSchedules(request.view()).find(({ id }) => id === asked);
  if (found !== undefined) return found;
  throw notFound('schedule', `Couldn't find the backup schedule "${asked}".`, 'See `kith backups`');
}

/** Defaults to this peer. */
export function peerNamed({ api: { localPeer } }: ApiRequest, name: string | null | undefined): PeerId {
  if (name == null) return localPeer.self;
  return mustFindPeer(peerResources(localPeer.view(), localPeer.peers(), localPeer.self), name).id as PeerId;
}

export function mustBeSqlDatabase(request: ApiRequest, app: App, name: string): Addon {
  const addon = mustFindAddon(request.view(), app, name);
  if (hasDumpBackups(addon.service) && addon.state === 'provisioned') return addon;
  throw new PlatformError(
    'invalid_params',
    `"${addon.name}" is not a provisioned PostgreSQL or MySQL database`,
    { hint: `See \`kith addons -a ${app.name}\`` },
  );
}

function list(request: ApiRequest): Reply<readonly BackupScheduleResource[]> {
  const visible = activeBackupSchedules(request.view()).filter((each) => seesBackupsOf(request, each));
  visible.sort((a, b) => Number(a.isInherited === true) - Number(b.isInherited === true));
  return ok(visible.map((each) => backupScheduleResource(request.view(), each)));
}

async function set(request: ApiRequest, asked: Asked): Promise<Reply<BackupScheduleResource>> {
  const { localPeer, backups } = request.api;
  const subject = subjectOf(request, asked);
  const key = scheduleKey(request.view(), subject, targetOf(request, asked), Date.now());
  // An ended schedule counts too, because its backups would expire by the new settings.
  const before = request.view().backups.schedules.get(key.id);
  const former = before ?? replacedSchedule(request.view(), subject, targetOf(request, asked));
  const given = targetOf(request, asked, former?.target);
  const { cron, zone } = parseBackupTimes(
    changedSetting(asked.cron, former?.cron, DEFAULT_POLICY.cron),
    changedSetting(asked.time_zone, former?.zone, asked.default_time_zone ?? 'UTC'),
  );
  const sealed =
    typeof asked.passphrase === 'string'
      ? localPeer.seal('cluster', BACKUP_SECRETS.passphrase, asked.passphrase)
      : asked.passphrase;
  const passphrase = changedSetting(sealed, former?.passphrase, null);
  if (passphrase === null && (subject.type === 'cluster' || given.type !== 'peer')) {
    throw new PlatformError(
      'invalid_params',
      'Backups of the cluster, and those in a directory, bucket or backup site, need a passphrase',
      {
        hint: `Give one of at least ${PASSPHRASE_LENGTH_MIN} characters. The CLI also reads KITH_BACKUP_PASSPHRASE`,
      },
    );
  }
  const target = await backups.withRegion(given);
  const { isVersioned } = await backups.prepare(target);
  if (subject.type === 'cluster') await backups.mustBeListable(target);
  const plain = {
    ...key,
    subject,
    target,
    cron,
    zone,
    keep: changedSetting(asked.keep, former?.keep, DEFAULT_POLICY.keep),
    passphrase,
    isEnded: false,
    ...leftOut(request, asked, before),
  };
  const { schedule: chosen, notes } = await chooseEngine(request, plain, asked.engine);
  const { schedule, deleted } = shortenedRetention(request.view(), chosen, Date.now());
  if (deleted !== null && asked.keeps_backups === true)
    throw new PlatformError('conflict', `With this schedule, the ${deleted}`, {
      hint: 'Nothing was changed. Keep more backups, or make the change with `backups:schedule`',
    });
  await request.command({ type: 'backup.schedule', schedule });
  if (before !== undefined) backups.release(before);
  const versions = isVersioned
    ? [`The bucket keeps deleted files, so --keep frees no space. ${VERSIONS_HINT}`]
    : [];
  const undo = `To prevent that, undo this change before then${before?.keep === schedule.keep ? '' : `, with --keep ${before?.keep}`}`;
  const loss = deleted === null ? [] : [`${deleted}. ${undo}`];
  const deletions = isSpared(request.view(), target)
    ? [[`No old backups are deleted there yet. ${SPARED_HINT}`, ...loss].join('. After that, the ')]
    : loss.map((text) => `The ${text}`);
  return created({
    ...backupScheduleResource(request.view(), schedule),
    notes: [
      ...deletions,
      ...passphraseNotes(request.view(), before, schedule),
      ...notes,
      ...versions,
      ...policyNotes(request.view(), schedule),
      ...packedTwice(request.view(), schedule),
    ],
  });
}

/** The backup of an ended schedule may still run. */
async function cancel(request: ApiRequest): Promise<Reply<{ readonly cancelled: boolean }>> {
  const { id } =
    request.view().backups.schedules.get(request.param('schedule')) ?? mustBackupSchedule(request);
  return ok({ cancelled: await request.api.backups.cancel(id) });
}

function leftOut(
  request: ApiRequest,
  { subject, without }: Asked,
  before: BackupSchedule | undefined,
): Pick<BackupSchedule, 'without'> {
  if (without === undefined && before?.without !== undefined) return { without: before.without };
  if (without == null || without.length === 0) return {};
  if (subject.type !== 'cluster')
    throw new PlatformError('invalid_params', 'Only backups of the cluster can leave volumes out');
  return {
    without: without.map((each) => {
      const app = request.appNamed(each.app, 'operate');
      return { app: app.id, name: mustFindVolume(app, each.name).name };
    }),
  };
}

async function end(request: ApiRequest): Promise<Reply<BackupScheduleResource>> {
  const running = mustBackupSchedule(request);
  // Without its mark, a schedule ends all of the policy's backups of its data. A borrowed target goes alone.
  const { isInherited: _mark, ...unmarked } = running;
  const schedule = { ...(isBorrowed(running) ? running : unmarked), isEnded: true };
  await request.command({ type: 'backup.schedule', schedule });
  request.api.backups.release(schedule);
  const notes = policyNotes(request.view(), schedule);
  return ok({ ...backupScheduleResource(request.view(), schedule), ...(notes.length > 0 && { notes }) });
}

function subjectOf(request: ApiRequest, { subject, target }: Asked): BackupSubject {
  if (subject.type === 'cluster') return subject;
  const app = request.appNamed(subject.app, 'operate');
  if (subject.type === 'volume')
    return { type: 'volume', app: app.id, name: mustFindVolume(app, subject.name).name };
  const found = mustFindAddon(request.view(), app, subject.name);
  const server = hasDumpBackups(found.service) ? null : serverOf(request.api.localPeer, found);
  if (server !== null) {
    const to = shellQuote(backupTargetText(request.view(), targetOf(request, { target })));
    throw new PlatformError('invalid_params', `"${found.name}" is backed up with its server's volume`, {
      hint: `Run \`kith backups:schedule volume ${SERVER_VOLUME.name} -a ${server.name} --to ${to}\``,
    });
  }
  const addon = mustBeSqlDatabase(request, app, subject.name);
  return { type: 'database', app: addon.app, addon: addon.id };
}

export function targetOf(
  request: ApiRequest,
  { target }: Pick<Asked, 'target'>,
  before?: BackupTarget,
): BackupTarget {
  if (target.type !== 'site') return rewritableTargetOf(request, target, before);
  return { type: 'site', name: mustFindBackupSite(request.view(), target.site).name };
}

/** @param before gives its region to the same bucket, unless the request names one */
export function rewritableTargetOf(
  request: ApiRequest,
  target: Exclude<Asked['target'], { type: 'site' }>,
  before?: BackupTarget | null,
): RewritableTarget {
  if (target.type === 'peer') return { type: 'peer', peer: peerNamed(request, target.peer) };
  if (target.type === 'directory')
    return { type: 'directory', peer: peerNamed(request, target.peer), path: resolve(target.path) };
  const secret = request.api.localPeer.seal('cluster', BACKUP_SECRETS.s3, target.secret_access_key);
  const url = new URL(target.url).href.replace(/(?<!\/)\/+$/, '');
  const region = target.region ?? (before?.type === 's3' && before.url === url ? before.region : 'us-east-1');
  return { type: 's3', url, region, keyId: target.access_key_id, secret };
}
