import { CLUSTER_ALARM, DOWN_MS, HOST_ALARM, REPAIR_MS, type AlarmRule } from '../alarm-rules.ts';
import { DISK_FAULTS } from './shared.ts';
import type { Description, Given, Kinds } from '../problem-types.ts';
import type { Remedy } from '../remedy.ts';
import type { NextStep } from '../../../api/deploys/describe-fallback.ts';

/** A host's lasting failure at unattended work. `work` identifies that work. */
type Failure<Names extends string = never, More = unknown> = Given<
  'host' | 'work' | Names,
  { why: string | null } & More
>;
type Commit = Given<'app' | 'id' | 'commit', { why: string | null }>;
/** `back` is the command that undoes a release that answers with errors. */
type ReleaseFailed = Given<
  'app' | 'id' | 'release' | 'label' | 'why',
  {
    isCommand: boolean;
    slug: string | null;
    back?: string;
    isCurrent?: boolean;
    fallback?: { steps: readonly NextStep[]; isKept: boolean };
  }
>;
type ReleaseSuspect = Given<'app' | 'id' | 'release' | 'label' | 'why' | 'previous'>;
type SetupFailed = Given<'app' | 'id', { why: string | null; review: Given<'branch' | 'pipeline'> | null }>;
type AddonGivenUp = Failure<'app' | 'name' | 'service', { again: Given<'plan' | 'prefix'> | null }>;

const WORK: AlarmRule = { event: 'work.failed', holdMs: 0 };

export const WORK_KINDS = {
  build_failed: {
    subject: 'app',
    severity: 'warning',
    alarm: { event: 'build.failed', topic: 'build', holdMs: 0 },
    describe: ({ app, id, user }: Given<'app' | 'id' | 'user'>) => ({
      about: id,
      isUnlisted: true,
      what: `A build of "${app}" failed`,
      hint: `${user} started it. See \`kith builds:output ${id} -a ${app}\``,
    }),
  },
  release_failed: {
    subject: 'app',
    severity: 'warning',
    alarm: { event: 'release.failed', topic: 'release', holdMs: 0 },
    describe: ({
      app,
      id,
      release,
      label,
      why,
      isCommand,
      slug,
      back,
      isCurrent,
      fallback,
    }: ReleaseFailed) => ({
      about: id,
      occasion: { id: release, name: label },
      // A release that does not run explains no crash of the earlier release's dynos. Nor do errors.
      explainsNothing: isCommand || fallback?.isKept === true || back !== undefined,
      hurtsVisitors: back !== undefined && isCurrent === true,
      what: `Release ${label} of "${app}" ${back === undefined ? 'failed' : 'answers with errors'}`,
      why,
      hint:
        fallback?.steps.map(({ lead, command }) => `${lead}: \`${command}\``).join('. ') ??
        (isCommand
          ? `See \`kith releases:output ${label} -a ${app}\`. Deploy a fix, or run \`kith releases:retry -a ${app}\``
          : `See \`kith ps -a ${app}\` and \`kith logs -a ${app}\`. Deploy a fix, or run \`${back ?? `kith rollback -a ${app}`}\``),
      remedy:
        isCommand && slug !== null
          ? { type: 'retry_release', app, release: label, slug }
          : { type: 'choose', app, what: 'release' },
    }),
  },
  release_suspect: {
    subject: 'app',
    severity: 'warning',
    // An app may only be warming up.
    alarm: { event: 'release.suspect', topic: 'suspect', holdMs: 20_000 },
    describe: ({ app, id, release, label, why, previous }: ReleaseSuspect) => ({
      about: id,
      occasion: { id: release, name: label },
      tellsOf: { apps: [app], isChange: true },
      what: `Release ${label} of "${app}" is live, but may be broken`,
      why,
      hint: `See why: \`kith logs -a ${app}\`. To go back: \`kith rollback ${previous} -a ${app}\`. If you mean it, this ends within a day`,
      remedy: { type: 'choose', app, what: 'release' },
    }),
  },
  stack_held_back: {
    subject: 'app',
    severity: 'warning',
    alarm: { event: 'update.failed', topic: 'held-stack', holdMs: 0 },
    describe: ({ app, id, why, isAsked }: Given<'app' | 'id' | 'why', { isAsked?: boolean }>) => ({
      about: id,
      what: `"${app}" failed on the new stack, and stays on the former one`,
      why,
      hint: `It lacks the newest security fixes. See \`kith logs -a ${app}\`. The next stack or deploy tries again, and so does \`kith ps:restart -a ${app}\``,
      ...(isAsked === true && {
        what: `"${app}" is on hold on a former stack`,
        why: 'it gets no security fixes',
        hint: `A deploy, a restart or a newer stack does not end the hold. Once the app is ready for the current stack, run \`kith stack:hold --off -a ${app}\``,
        remedy: { type: 'end_stack_hold', app },
      }),
    }),
  },
  repository_failing: {
    subject: 'app',
    severity: 'warning',
    alarm: { event: 'repository.failed', holdMs: DOWN_MS },
    describe: ({ app, id, why }: Given<'app' | 'id', { why: string | null }>) => ({
      about: id,
      what: `"${app}" cannot deploy from its git host`,
      why,
      ...repositoryAdvice(app),
    }),
  },
  repository_status_failing: {
    subject: 'app',
    severity: 'warning',
    alarm: { event: 'status.failed', holdMs: REPAIR_MS },
    describe: ({ app, id, why }: Given<'app' | 'id', { why: string | null }>) => ({
      about: id,
      what: `Commit statuses or review apps of "${app}" fail`,
      why,
      ...repositoryAdvice(app),
    }),
  },
  commit_build_failed: { subject: 'app', severity: 'warning', describe: commitText },
  commit_not_fetched: {
    subject: 'app',
    severity: 'warning',
    alarm: { event: 'commit.failed', holdMs: 0 },
    explainedBy: ['repository_failing'],
    describe: commitText,
  },
  setup_failed: {
    subject: 'app',
    severity: 'warning',
    alarm: { event: 'setup.failed', holdMs: 0 },
    describe: ({ app, id, why, review }: SetupFailed) => ({
      about: id,
      what: `The ${review === null ? 'app' : 'review app'} "${app}" could not be set up`,
      why,
      hint:
        review === null
          ? 'No app was left behind. Fix the cause, then run `kith apps:setup` again'
          : `No app was left behind. Push a fix to "${review.branch}". To see the output, run \`kith review-apps:create -p ${review.pipeline}\` on that branch`,
    }),
  },
  update_undone: {
    subject: 'app',
    severity: 'warning',
    alarm: { event: 'update.undone', topic: 'update', holdMs: 0 },
    describe: ({ app, id, why, isPast }: Given<'app' | 'id', { why: string | null; isPast: boolean }>) => ({
      about: id,
      isUnlisted: isPast,
      what: `An automatic update of "${app}" was undone`,
      why,
      hint: `The old image runs. See \`kith logs -a ${app}\``,
      notice: { title: `An automatic update of "${app}" failed and was undone` },
    }),
  },
  update_unfinished: {
    subject: 'app',
    severity: 'warning',
    alarm: { event: 'update.failed', topic: 'unfinished-update', holdMs: 0 },
    describe: ({
      app,
      id,
      to,
      why,
      state,
    }: Given<
      'app' | 'id',
      { to: string | null; why: string | null; state: 'held' | 'waiting' | 'stopped' | 'running' }
    >) => {
      const work = to === null ? 'an update' : 'going back';
      const next =
        to === null
          ? `To finish it, run \`kith updates:apply -a ${app}\`. To go back, run \`kith rollback --with-data -a ${app}\``
          : `To finish it, run \`kith rollback ${to} -a ${app}\``;
      const texts = {
        held: `"${app}" is stopped for a backup or restore that has been running for over an hour`,
        waiting: `"${app}" is stopped in the middle of a backup or restore, and may be waiting for an unreachable host`,
        stopped: `"${app}" is stopped, because ${work} did not finish`,
        running: `An update of "${app}" has not finished`,
      };
      return {
        about: id,
        hurtsVisitors: state !== 'running',
        what: texts[state],
        why,
        hint:
          state === 'held' || state === 'waiting'
            ? 'Check that its hosts are up: `kith peers`. If one is dead, see `kith help peers:replace`'
            : next,
      };
    },
  },
  work_failing: {
    subject: 'host',
    severity: 'warning',
    alarm: WORK,
    explainedBy: DISK_FAULTS,
    describe: (given: Failure<never, { text: WorkText }>) => workText(given, given.text),
  },
  work_awaits_room: {
    subject: 'host',
    severity: 'warning',
    alarm: { ...WORK, holdMs: REPAIR_MS },
    explainedBy: [...DISK_FAULTS, 'disk_nearly_full'],
    describe: ({ host, why }: Given<'host' | 'why'>) => ({
      about: 'room',
      what: `Host "${host}" has put off work for lack of disk space`,
      why,
      hint: 'Kith goes on by itself once there is room. To free some, see `kith help docs/trouble/bad-disk.md`',
    }),
  },
  update_failing: {
    subject: 'app',
    severity: 'warning',
    alarm: { event: 'update.failed', holdMs: 0 },
    explainedBy: DISK_FAULTS,
    describe: ({ app, ...failure }: Failure<'app'>) =>
      workText(failure, {
        action: `update the image of "${app}"`,
        hint: `Kith tries again within a day. To update now, run \`kith deploy IMAGE -a ${app}\``,
        remedy: { type: 'update_image', app },
      }),
  },
  page_failing: {
    subject: 'app',
    severity: 'warning',
    alarm: { ...WORK, isShared: true },
    describe: ({ app, page, ...failure }: Failure<'app' | 'page'>) =>
      workText(failure, {
        action: `fetch the ${page} of "${app}"`,
        hint: `Check \`kith config:get ${page} -a ${app}\``,
      }),
  },
  internal_port_closed: {
    subject: 'host',
    severity: 'warning',
    alarm: HOST_ALARM,
    describe: (given: Failure<'port'>) =>
      workText(given, {
        action: `listen on internal port ${given.port}`,
        hint: 'Stop the program that has the port on that host',
      }),
  },
  restore_unfinished: {
    subject: 'cluster',
    severity: 'warning',
    alarm: CLUSTER_ALARM,
    describe: (given: Failure) =>
      workText(given, {
        action: 'finish the restore of the cluster',
        hint: 'Fix the cause. Then repeat the restore on that host, or restart its agent',
      }),
  },
  addon_given_up: {
    subject: 'app',
    severity: 'warning',
    alarm: { event: 'addon.failed', holdMs: 0 },
    describe: ({ app, name, service, again, ...failure }: AddonGivenUp) =>
      workText(failure, {
        action: `create the add-on "${name}" of "${app}"`,
        hint: `Kith has given up. Fix the cause, then run \`kith addons:create ${service} -a ${app}\``,
        ...(again && { remedy: { type: 'create_addon', app, ...again } }),
      }),
  },
  drain_failing: {
    subject: 'app',
    severity: 'warning',
    alarm: { event: 'drain.failed', holdMs: DOWN_MS / 2 },
    describe: ({ app, ...failure }: Failure<'app'>) =>
      workText(failure, {
        action: `deliver the log of "${app}" to a log drain`,
        hint: `Check the receiver, and its URL in \`kith drains -a ${app}\``,
      }),
  },
  heartbeat_failing: {
    subject: 'cluster',
    severity: 'warning',
    alarm: { event: 'channel.failed', holdMs: 0, isShared: true },
    describe: ({ id, name }: Given<'id' | 'name'>) => ({
      about: `channel ${id}`,
      what: `The heartbeat "${name}" does not reach its monitor`,
      hint: `See why with \`kith notify:test ${name}\``,
      remedy: { type: 'test_channel', channel: id },
    }),
  },
  notification_failed: {
    subject: 'cluster',
    severity: 'warning',
    alarm: { event: 'channel.failed', holdMs: 0, isShared: true },
    describe: ({
      id,
      name,
      host,
      why,
      isPartial,
    }: Given<'id' | 'name', { host?: string; why?: string; isPartial?: boolean }>) => ({
      about: `channel ${id}`,
      ...(why !== undefined && { why }),
      remedy: { type: 'test_channel', channel: id },
      ...(host === undefined
        ? {
            what: `The last notification to the channel "${name}" was not delivered${isPartial === true ? ' to every recipient' : ''}`,
            hint: `See why with \`kith notify\`, and check the channel with \`kith notify:test ${name}\``,
          }
        : {
            what: `Host "${host}" cannot deliver notifications to the channel "${name}"`,
            hint: `See why with \`kith notify:test ${name}\``,
          }),
    }),
  },
} as const satisfies Kinds;

/** `action` follows `lead`, which is "cannot" by default. */
export type WorkText = Given<'action', { lead?: string; hint?: string; remedy?: Remedy }>;

function workText(
  { host, work, why }: Failure,
  { lead = 'cannot', action, ...advice }: WorkText,
): Description {
  return {
    about: work,
    what: `Host "${host}" ${lead} ${action}`,
    why,
    hint: `See the agent's log on "${host}"`,
    ...advice,
  };
}

function repositoryAdvice(app: string): Omit<Description, 'what'> {
  return {
    hint: `See \`kith repo -a ${app}\`. After a fix, retry with \`kith repo:deploy -a ${app}\``,
    remedy: { type: 'deploy_repository', app },
  };
}

function commitText({ app, id, commit, why }: Commit): Description {
  return {
    about: `${id} ${commit}`,
    what: `Commit ${commit.slice(0, 8)} of "${app}" was not deployed`,
    why,
    hint: `See \`kith repo -a ${app}\`. Push a fix, or retry with \`kith repo:deploy -a ${app}\``,
    remedy: { type: 'deploy_repository', app },
  };
}
