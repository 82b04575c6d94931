import { mustFindApp } from '../../src/api/app.ts';
import { mergePrivileges } from '../../src/ledger/containers/privilege-rules.ts';
import { hasLimitSettings } from '../../src/limits/own-limits.ts';
import { isRootUser } from '../../src/containers/users.ts';
import { PlatformError } from '../../src/errors.ts';
import type { OpId, ProcessType } from '../../src/ids.ts';
import type { ImageConfig } from '../../src/images/manifest.ts';
import type { ContainerCommand } from '../../src/ledger/containers/container-types.ts';
import type { Backups } from '../../src/interfaces/backups.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import { activeBackupSchedules } from '../../src/ledger/backups/backup-duties.ts';
import type { BackupRun } from '../../src/ledger/backups/backup-types.ts';
import { runningImage } from '../../src/ledger/images/running-image.ts';
import { sameUser } from '../../src/rights.ts';
import { haveUpgraded } from '../../src/upgraded.ts';
import type { Pulled, PullJob } from './pull-image.ts';
import { STORED_IMAGE_TIMEOUTS } from '../../src/ledger/traffic/image-timeouts.ts';
import {
  FORMAT_WITH_EXTRA_HOSTS,
  FORMAT_WITH_PRIVILEGES,
  FORMAT_WITH_WAYS_IN,
} from '../../src/ledger/format.ts';
import { saveTrial } from './undo-update.ts';

export type PrepareParts = {
  readonly localPeer: Pick<LocalPeer, 'view' | 'command' | 'when' | 'peers'>;
  readonly backups: Pick<Backups, 'run'>;
};

type PrepareJob = Pick<PullJob, 'request' | 'print' | 'signal'>;

const RECORD_MS = 30_000;
// A build that stays silent is stopped.
const REMIND_MS = 60_000;

/**
 * Makes the backups and settings that precede the release. It runs last: a new setting restarts the old release's dynos,
 * and a backup lacks later writes.
 */
export async function prepareApp(
  parts: PrepareParts,
  job: PrepareJob,
  { slug, config }: Pulled,
): Promise<void> {
  const { request } = job;
  const app = mustFindApp(parts.localPeer.view(), request.app.id);
  const types = Object.keys(slug.processTypes) as ProcessType[];
  const { updates = app.imageUpdates } = request;
  const isReplacement = app.recent.slugs.length > 0 && runningImage(app)?.id !== slug.id;
  const backups = updates?.backsUp === true && isReplacement ? await backUp(parts, app, job) : [];
  job.signal.throwIfAborted();
  if (request.trial !== undefined)
    await saveTrial(parts.localPeer, app.id, { ...request.trial, backups, state: 'watching', notes: [] });
  // The request id belongs to the release.
  const by = { user: request.user, request: null, act: request.act };
  const isUnsized = startsUnsized(app, job) && haveUpgraded(parts.localPeer.peers(), FORMAT_WITH_PRIVILEGES);
  for (const type of types) {
    const command = containerFor(app, type, config, job);
    const isDefault = isUnsized && !hasLimitSettings(app.containers.get(type)?.settings ?? {});
    const settings = {
      ...command.settings,
      ...(isDefault && { isSized: false }),
      ...(getsDockerDefaults(parts, app, type) && { hasDockerDefaults: true }),
    };
    await parts.localPeer.command({ ...command, settings }, by);
  }
  if (types.includes('web' as ProcessType) && getsImageTimeouts(parts, app)) {
    const unset = Object.entries(STORED_IMAGE_TIMEOUTS).filter(([key]) => !app.routing.has(key));
    await parts.localPeer.command(
      { type: 'routing.set', app: app.id, changes: Object.fromEntries(unset) },
      by,
    );
  }
  if (request.updates !== undefined)
    await parts.localPeer.command({ type: 'image.updates', app: app.id, updates }, by);
}

/** Imports and Compose projects choose their own sizes. Every version of `compose:up` sends a quantity of 0. */
function startsUnsized(app: App, { request: { size, quantity } }: PrepareJob): boolean {
  return app.recent.slugs.length === 0 && app.imported === null && size === undefined && quantity !== 0;
}

/** An existing or imported app keeps its behaviour. */
function getsDockerDefaults({ localPeer }: PrepareParts, app: App, type: ProcessType): boolean {
  return (
    app.recent.slugs.length === 0 &&
    app.imported === null &&
    app.containers.get(type)?.settings.hasDockerDefaults === undefined &&
    haveUpgraded(localPeer.peers(), FORMAT_WITH_EXTRA_HOSTS)
  );
}

/** Only at the first deploy, so that an existing app keeps its timeouts. */
function getsImageTimeouts({ localPeer }: PrepareParts, app: App): boolean {
  return app.recent.slugs.length === 0 && haveUpgraded(localPeer.peers(), FORMAT_WITH_WAYS_IN);
}

/** Applies the deploy's port and root options, and tells the user about root. */
function containerFor(
  app: App,
  type: ProcessType,
  { config }: ImageConfig,
  { request, print }: PrepareJob,
): ContainerCommand {
  const { root, port } = request;
  const before = app.containers.get(type);
  const lacksRoot = before?.mayBeRoot !== true && isRootUser(before?.settings.user ?? config.User ?? '');
  const mayBeRoot = root === 'auto' ? lacksRoot || undefined : root;
  if (lacksRoot && mayBeRoot === true)
    print(`       ${type} starts as root inside its container, as the image asks`);
  if (lacksRoot && root === 'auto' && !sameUser(app.owner, request.user))
    print(
      ` !     The app belongs to ${app.owner}, whose later deploys may also run as root. To forbid that: kith ps:set ${type} root=false -a ${app.name}`,
    );
  if (lacksRoot && mayBeRoot === undefined) {
    print(
      ` !     The image asks for root, but ${type} runs unprivileged. If it fails, an admin can deploy with --root`,
    );
  }
  return {
    type: 'container.update',
    app: app.id,
    process: type,
    settings: port === undefined ? {} : { port },
    files: {},
    ...(mayBeRoot === undefined ? {} : { mayBeRoot }),
    ...(request.privileges && { privileges: mergePrivileges(before?.privileges ?? [], request.privileges) }),
  };
}

async function backUp(
  { localPeer, backups }: PrepareParts,
  app: App,
  { print, signal }: PrepareJob,
): Promise<readonly OpId[]> {
  const runs: OpId[] = [];
  const schedules = activeBackupSchedules(localPeer.view()).filter(
    ({ subject }) => subject.type !== 'cluster' && subject.app === app.id,
  );
  if (schedules.length === 0)
    print(' !     No backup was made: the app has no backup schedule. See `kith help backups:schedule`');
  using _ = setInterval(() => print('       Still backing up...'), REMIND_MS);
  for (const { id, subject } of schedules) {
    signal.throwIfAborted();
    print(`-----> Backing up the ${subject.type === 'volume' ? `volume ${subject.name}` : subject.type}`);
    const op = await backups.run(id);
    const find = (): BackupRun | undefined => localPeer.view().backups.runs.find((run) => run.id === op);
    await localPeer.when(() => find() !== undefined, { withinMs: RECORD_MS, signal });
    const { file = null, error = 'its result did not arrive' } = find() ?? {};
    if (file === null) {
      throw new PlatformError('unavailable', `The backup failed: ${error}`, {
        hint: 'See `kith backups`, or deploy with --no-backup-first',
      });
    }
    if (error !== null) print(` !     ${error}`);
    runs.push(op);
  }
  return runs;
}
