import { twoHostsWarning } from '../../../api/hosts/two-hosts.ts';
import { CRASHES_FORGIVEN_MS } from '../../../lib/limits/crashes.ts';
import type { UnplacedTag } from '../../../dynos/placement/types.ts';
import { CLUSTER_ALARM, DOWN_MS, EXPECTED_MS, HOST_ALARM, REPAIR_MS } from '../alarm-rules.ts';
import { CUT_OFF_HINT, DISK_FAULTS, SHORTAGES } from './shared.ts';
import type { Description, Given, Kinds } from '../problem-types.ts';
import type { Remedy } from '../remedy.ts';
import { assertNever } from '../../../step.ts';
import type { StuckRun } from '../../../dynos/jobs/stuck-run.ts';
import { preciseDuration } from '../../../lib/text/duration.ts';
import { nameApp } from '../../../lib/text/name-app.ts';
import type { ErrorSpell } from '../../metrics/error-spell.ts';
import { circumstances, floodHint, symptomText } from '../../metrics/visits/spell-text.ts';

/** `process` is `APP_ID/TYPE`. */
export type NamedDyno = Given<'app' | 'dyno' | 'process'>;
type UnplacedDyno = NamedDyno &
  Given<
    'type' | 'reason',
    { tag: UnplacedTag; hosts: readonly string[]; isFollower: boolean; isCutOff?: boolean; runsOn?: string }
  >;
type AppDown = Given<'app' | 'type' | 'process', { isExpected: boolean; isMissed?: boolean }>;
type InSpell = Given<'app' | 'id', { spell: ErrorSpell }>;
type AppErrors = Given<
  'app' | 'id',
  { all: number; errors: number; spell?: ErrorSpell | undefined; worsened?: string | undefined }
>;
type DynoCrashing = Given<
  'app' | 'dyno' | 'process' | 'host',
  { crashes: number | 'moved'; end?: string | undefined }
>;
type CheckFailing = NamedDyno & Given<'host' | 'why', { excuse?: string | undefined }>;
type DynoSlowStart = Given<'app' | 'dyno' | 'host', { isFetching: boolean; seconds: number }>;
type LackedArch = Given<'app' | 'release' | 'arch' | 'why' | 'hint', { hasFailed: boolean }>;
type RootDevice = Given<'app' | 'devices'>;
type LinkWithoutRight = Given<'app' | 'use' | 'owner' | 'needs' | 'other' | 'command', { remedy: Remedy }>;

const DYNO_CAUSES = [
  ...DISK_FAULTS,
  'release_failed',
  'database_down',
  'database_no_follower',
  'database_follower_behind',
] as const;

export const APP_KINDS = {
  app_down: {
    subject: 'process',
    severity: 'error',
    alarm: { event: 'app.down', topic: 'app', holdMs: DOWN_MS },
    explainedBy: ['dyno_crashing', 'dyno_unplaced', 'health_check_failing', 'release_not_fetched'],
    describe: ({ app, type, process, isExpected, isMissed }: AppDown) => ({
      hurtsVisitors: isMissed === true,
      clue: { app, process: type },
      about: process,
      isUnlisted: true,
      ...(isExpected && { holdMs: EXPECTED_MS }),
      what: `App "${app}" is down (${type})`,
      hint: `No ${type} dyno is up. See \`kith doctor\` and \`kith logs -a ${app}\``,
    }),
  },
  app_errors: {
    subject: 'app',
    severity: 'warning',
    alarm: { event: 'app.errors', topic: 'errors', holdMs: 0 },
    explainedBy: ['release_failed'],
    describe: ({ app, id, all, errors, spell, worsened }: AppErrors) => ({
      about: id,
      hurtsVisitors: true,
      isAfterChange: spell?.change !== undefined,
      occasion: {
        id: `${id}/${worsened}`,
        name: errors > all / 2 ? 'whole' : 'part',
        isMinor: worsened === undefined,
      },
      what: `App "${app}" answers ${errors > all / 2 ? 'mostly' : 'often with'} 5xx: ${errors} of its last ${all} requests failed`,
      ...(spell && {
        detail: [
          ...(spell.page === undefined ? [] : [`Most were for ${spell.page}`]),
          ...circumstances(spell),
        ].join('. '),
      }),
      hint: floodHint(app, spell) ?? `See \`kith logs -a ${app}\` and \`kith releases -a ${app}\``,
    }),
  },
  // Too short or too mild for a notification. The timeline records it as `app_errors`, like `page_broken`.
  requests_failing: {
    subject: 'app',
    severity: 'warning',
    explainedBy: ['release_failed'],
    describe: ({ app, spell }: InSpell) => ({
      ...aboutSpell(app, spell),
      what: `App "${app}" answers with errors`,
    }),
  },
  // These share the alarm of `app_errors`, so that trouble which changes its form still sends one message.
  page_broken: {
    subject: 'app',
    severity: 'warning',
    alarm: { event: 'app.errors', topic: 'errors', holdMs: 0 },
    explainedBy: ['release_failed'],
    describe: (given: InSpell) => ({
      ...alarmingSpell(given),
      what: `Page ${given.spell.page} of "${given.app}" ${given.spell.feels?.tag === 'hanging' ? 'hangs' : 'fails'}`,
    }),
  },
  app_slow: {
    subject: 'app',
    severity: 'warning',
    alarm: { event: 'app.slow', topic: 'errors', holdMs: 0 },
    describe: (given: InSpell) => ({ ...alarmingSpell(given), what: `App "${given.app}" is slow` }),
  },
  dyno_crashing: {
    subject: 'process',
    severity: 'error',
    alarm: {
      event: 'app.degraded',
      hidesOutput: true,
      // A dyno that has recovered is listed until its crashes are forgiven.
      holdMs: CRASHES_FORGIVEN_MS + REPAIR_MS,
    },
    explainedBy: [...DYNO_CAUSES, 'firewall_blocks_dynos', 'system_changed', ...SHORTAGES],
    describe: ({ app, dyno, process, host, crashes, end }: DynoCrashing) => ({
      about: process,
      hint: `See why: \`kith logs -a ${app} --dyno ${dyno}\``,
      ...(crashes === 'moved'
        ? {
            severity: 'warning',
            what: `${dyno} of "${app}" kept crashing on "${host}", and has left that host`,
          }
        : {
            what: `${dyno} of "${app}" is crashing on "${host}"`,
            why: `${end === undefined ? '' : `it ${end}, `}${crashes === 1 ? 'once' : `${crashes} times`} in a row`,
          }),
    }),
  },
  dyno_unplaced: {
    subject: 'process',
    severity: 'error',
    alarm: { event: 'app.degraded', holdMs: REPAIR_MS },
    explainedBy: [
      ...DYNO_CAUSES,
      'peer_not_alive',
      'peer_drained',
      'runtime_down',
      'disk_nearly_full',
      'folder_unavailable',
      'volume_lost',
    ],
    describe: (given: UnplacedDyno) => ({
      about: given.process,
      what: `${given.dyno} of "${given.app}" ${given.tag === 'outgrown' ? 'cannot be updated' : 'is not running'}`,
      detail: nameApp(given.reason, given.app),
      ...(given.isCutOff !== true &&
        given.runsOn === undefined && { record: { reason: nameApp(given.reason, given.app) } }),
      ...unplacedAdvice(given),
      // The usual words would offer to go on without the majority.
      ...(given.isCutOff === true && {
        detail: `It needs ${given.tag === 'volume' ? 'a volume on another host' : 'a lease from the other hosts'}, and this host sees no majority`,
        hint: CUT_OFF_HINT,
      }),
      ...(given.runsOn !== undefined && {
        what: `Kith cannot check or restart ${given.dyno} of "${given.app}" without the agent of "${given.runsOn}"`,
        detail: null,
      }),
    }),
  },
  health_check_failing: {
    subject: 'process',
    severity: 'warning',
    alarm: { event: 'app.degraded', hidesOutput: true, holdMs: 5 * DOWN_MS, incidentMs: REPAIR_MS },
    explainedBy: [...DYNO_CAUSES, 'dyno_frozen', ...SHORTAGES],
    describe: ({ app, dyno, process, host, why, excuse }: CheckFailing) => ({
      about: process,
      what: `${dyno} of "${app}" does not pass its health check on "${host}"`,
      why,
      hint: `See \`kith checks -a ${app}\` and \`kith logs -a ${app} --dyno ${dyno}\``,
      ...(excuse === 'database' && {
        what: `${dyno} of "${app}" keeps serving on "${host}", but fails its health check while its database is down`,
        hint: `Start or repair the database. If the database runs, see \`kith logs -a ${app} --dyno ${dyno}\``,
      }),
      ...(excuse === 'shared' && {
        what: `${dyno} of "${app}" keeps serving on "${host}", but fails its health check like all dynos of its type`,
        hint: `Something that they all need is probably down, such as a database. See \`kith logs -a ${app} --dyno ${dyno}\``,
      }),
    }),
  },
  dyno_frozen: {
    subject: 'process',
    severity: 'warning',
    // Its host reports it only after two looks.
    alarm: { event: 'app.degraded', holdMs: DOWN_MS / 2 },
    describe: ({
      app,
      dyno,
      process,
      host,
      program,
      pid,
    }: NamedDyno & Given<'host' | 'program', { pid: number }>) => {
      const reason = `A signal such as SIGSTOP has stopped its program "${program}"`;
      const hint = `To let it go on, run \`sudo kill -CONT ${pid}\` on "${host}". To replace the dyno, run \`kith ps:restart ${dyno} -a ${app}\``;
      return {
        about: process,
        what: `${dyno} of "${app}" is frozen on "${host}"`,
        detail: reason,
        hint,
        record: { reason, hint },
      };
    },
  },
  release_not_fetched: {
    subject: 'process',
    severity: 'warning',
    alarm: { event: 'app.degraded', hidesOutput: true, holdMs: EXPECTED_MS },
    explainedBy: [...DYNO_CAUSES, 'disk_nearly_full'],
    describe: ({ app, dyno, process, host, why }: Given<'app' | 'dyno' | 'process' | 'host' | 'why'>) => ({
      about: process,
      what: `${dyno} of "${app}" runs an earlier release, because the next one is not on "${host}" yet`,
      why,
      hint: "Kith keeps trying. Check that host's free space, and its links with `kith peers`",
    }),
  },
  dyno_slow_start: {
    subject: 'app',
    severity: 'warning',
    alarm: { ...HOST_ALARM, holdMs: 4 * EXPECTED_MS },
    explainedBy: [...SHORTAGES, 'runtime_down'],
    describe: ({ app, dyno, host, isFetching, seconds }: DynoSlowStart) => ({
      about: [app, host],
      what: `${dyno} of "${app}" has been ${isFetching ? 'waiting to start' : 'starting'} on "${host}" for ${seconds} seconds`,
      hint: `See \`kith logs -a ${app} --dyno ${dyno}\`, and the host's load in \`kith peers\``,
    }),
  },
  release_lacks_architecture: {
    subject: 'app',
    severity: 'info',
    describe: ({ app, release, arch, why, hint, hasFailed }: LackedArch) => ({
      ...(hasFailed && { severity: 'warning' }),
      what: `Release ${release} of "${app}" cannot run on ${arch} hosts`,
      why,
      hint,
    }),
  },
  singleton_needs_both_hosts: {
    subject: 'app',
    severity: 'warning',
    describe: ({ app, type }: Given<'app' | 'type'>) => ({
      what: twoHostsWarning(type, app).message,
      hint: twoHostsWarning(type, app).hint,
    }),
  },
  job_failed: {
    subject: 'app',
    severity: 'warning',
    alarm: { event: 'job.failed', topic: 'job', holdMs: 0 },
    describe: ({ app, appId, id, name, why }: Given<'app' | 'appId' | 'id' | 'name' | 'why'>) => ({
      about: `${appId}/${id}`,
      what: `App "${app}"`,
      why,
      hint: `See why with \`kith schedule ${id} -a ${app}\`. Fix the cause, then run \`kith schedule:run ${id} --tail -a ${app}\``,
      remedy: { type: 'run_job', app, id },
      notice: {
        title: `Job ${name} of "${app}" failed`,
        text: `${why}. See \`kith schedule ${id} -a ${app}\``,
      },
    }),
  },
  // It shares the alarm of `job_failed`, because the run fails when someone stops it.
  job_stuck: {
    subject: 'app',
    severity: 'warning',
    alarm: { event: 'job.failed', topic: 'job', holdMs: REPAIR_MS, incidentMs: 0 },
    describe: stuckText,
  },
  jobs_left_paused: {
    subject: 'app',
    severity: 'warning',
    alarm: CLUSTER_ALARM,
    describe: ({ app }: Given<'app'>) => ({
      about: [app],
      what: `"${app}" runs, but its jobs are still paused`,
      why: 'stopping the app paused them, and scaling it up does not resume them',
      hint: `Run \`kith schedule:resume -a ${app}\`. To keep them paused, run \`kith schedule:pause -a ${app}\``,
    }),
  },
  app_name_taken_twice: {
    subject: 'app',
    severity: 'warning',
    alarm: CLUSTER_ALARM,
    describe: ({ app, wantedName }: Given<'app' | 'wantedName'>) => ({
      about: [wantedName],
      what: `"${wantedName}" was created twice during a network partition`,
      why: `the newer app is shown as "${app}"`,
      hint: `Rename it: \`kith apps:rename NEW --app ${app}\``,
      remedy: { type: 'rename_app', app },
    }),
  },
  addon_name_taken_twice: {
    subject: 'app',
    severity: 'info',
    describe: ({ app, id, name, wantedName }: Given<'app' | 'id' | 'name' | 'wantedName'>) => ({
      what: `Two add-ons were named "${wantedName}" at the same time`,
      why: `the newer one, on "${app}", is shown as "${name}"`,
      hint: `Rename it: \`kith addons:rename ${name} NEW\``,
      remedy: { type: 'rename_addon', app, id },
    }),
  },
  releases_unmerged: {
    subject: 'app',
    severity: 'info',
    describe: ({ app, count }: Given<'app', { count: number }>) => ({
      what: `"${app}" has ${count} concurrent releases, created during a network partition`,
      hint: "The app's home host will merge them automatically",
    }),
  },
  link_without_right: {
    subject: 'app',
    severity: 'info',
    describe: ({ app, use, owner, needs, other, command, remedy }: LinkWithoutRight) => ({
      what: `"${app}" ${use}, but its owner ${owner} may not ${needs} "${other}"`,
      hint: `If that is not intended, run \`${command}\``,
      remedy,
    }),
  },
  device_equals_root: {
    subject: 'app',
    severity: 'info',
    describe: ({ app, devices }: RootDevice) => ({
      what: `"${app}" can use ${devices}, which may equal root on its host`,
      hint: 'If it does not need that, remove the device from its Compose file or pin. For a serial adapter, use its path in /dev/serial/by-id. Only admins can change the app',
    }),
  },
} as const satisfies Kinds;

function stuckText(given: Given<'app' | 'appId' | 'id' | 'name' | 'type', StuckRun>): Description {
  const { app, appId, id, name, type, dyno, startedAt, longestMs } = given;
  const what = `Job ${name} of "${app}" hangs, so its next runs are skipped`;
  const reason =
    longestMs === null
      ? `Its run in ${dyno} did not end in time, and no recent run has succeeded`
      : `Its run in ${dyno} did not end in time, although recent runs took at most ${preciseDuration(Math.max(1_000, longestMs))}`;
  const hint = `To end this run, run \`kith ps:stop ${dyno} -a ${app}\``;
  return {
    about: `${appId}/${id}`,
    // A new job may always take this long.
    ...(longestMs === null && { holdMs: EXPECTED_MS }),
    what,
    detail: reason,
    hint: `See its output with \`kith logs -a ${app} --dyno ${dyno}\`. ${hint}`,
    remedy: { type: 'stop_dyno', app, dyno },
    record: { title: what, reason, hint, process: type, from: startedAt },
  };
}

function unplacedAdvice({ tag, app, type, isFollower }: UnplacedDyno): Omit<Description, 'what'> {
  if (tag === 'outgrown')
    return { hint: `Give a host what it needs, or remove that setting: see \`kith ps:settings -a ${app}\`` };
  if (tag === 'backup')
    return { severity: 'info', hint: 'It starts when the files are packed. See `kith backups`' };
  if (isFollower)
    return { severity: 'warning', hint: 'It is the follower. Kith replaces it if another host suits' };
  switch (tag) {
    case 'normal-wait':
      return { severity: 'info', hint: 'It starts when the wait is over' };
    case 'pinned':
      return {
        hint: `Check that host in \`kith peers\`, or run \`kith ps:unpin ${type} -a ${app}\``,
        remedy: { type: 'unpin', app, process: type },
      };
    case 'braked':
    case 'lease':
      return {
        hint: 'If this lasts, see `kith peers`: start the hosts that are down, or remove those that are gone for good',
      };
    case 'folder':
      return { hint: 'See `kith folders`' };
    case 'volume':
      return { hint: `See \`kith volumes -a ${app}\`` };
    case 'no-host':
      return { hint: 'Scale it down, free up capacity, or add a host' };
    default:
      return assertNever(tag);
  }
}

function aboutSpell(app: string, spell: ErrorSpell): Omit<Description, 'what'> {
  return {
    hurtsVisitors: true,
    why: symptomText(spell),
    detail: circumstances(spell).join('. '),
    hint: floodHint(app, spell) ?? `See \`kith events -a ${app}\` and \`kith logs -a ${app}\``,
  };
}

function alarmingSpell({ app, id, spell }: InSpell): Omit<Description, 'what'> {
  return {
    ...aboutSpell(app, spell),
    about: id,
    // Its cause may have been mended since anyone asked for the page.
    isMuted: spell.isGrave !== true || !spell.isAcute,
    isAfterChange: spell.change !== undefined,
    occasion: { id, name: 'part', isMinor: true },
  };
}
