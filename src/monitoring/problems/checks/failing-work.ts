import { liveApps } from '../../../api/app.ts';
import { channelName } from '../../../api/monitoring/channel.ts';
import type { AddonId, AppId, LogDrainId, PeerId, VolumeId } from '../../../ids.ts';
import type { Work } from '../../../interfaces/setbacks.ts';
import { findAddonById } from '../../../ledger/addons/attachments.ts';
import { activeBackupSchedules } from '../../../ledger/backups/backup-duties.ts';
import { backupSubjectText } from '../../../ledger/backups/describe-backup.ts';
import { findLogDrain } from '../../../ledger/log-drains/drain-duties.ts';
import { ORDER_USER } from '../../../ledger/ordered-apps/ordered-types.ts';
import type { View } from '../../../ledger/view.ts';
import type { FailureStreak } from '../failure-streak.ts';
import type { WorkText } from '../kinds/work.ts';
import type { Given, Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';

/** Turns a lasting failure of a host's work into a problem. Undefined if the work's subject no longer exists. */
export function workProblem(view: View, host: string, { kind, key }: Work, why: string): Problem | undefined {
  // Keys with slashes have the form KIND/SUBJECT/DETAIL.
  const [, subject = '', detail = ''] = key.split('/');
  const app = view.apps.get(subject as AppId)?.name ?? subject;
  const failure = { host, work: `${kind} ${key}`, why };
  const failing = (text: WorkText | undefined): Problem | undefined =>
    text && problem('work_failing', { ...failure, text });
  switch (kind) {
    case 'addon':
    case 'provision':
      return addonProblem(view, key as AddonId, failure, kind === 'provision');
    case 'channel': {
      const heartbeat = view.heartbeats?.get(key);
      if (heartbeat !== undefined)
        return problem('heartbeat_failing', { id: key, name: channelName(heartbeat) });
      const channel = view.channels.get(key);
      return channel && problem('notification_failed', { host, id: key, name: channelName(channel) });
    }
    case 'drain': {
      const owner = findLogDrain(view, subject as LogDrainId)?.app;
      return owner && problem('drain_failing', { ...failure, app: owner.name });
    }
    case 'entrance': {
      const link = view.sites?.links.get(subject);
      return failing(
        link && {
          action: `take visitors from the entrance "${link.name}"`,
          hint: `Check that Kith runs there, and that its firewall admits connections to ${link.addresses.join(', ')}`,
        },
      );
    }
    case 'folder':
      return failing({
        action: `use the folder "${key}"`,
        hint: 'Check its NAS or disk. Backups go on by themselves when it answers again',
      });
    case 'image':
      // New settings for updates make a new duty. The end of the old one must not read as a recovery.
      return problem('update_failing', { ...failure, work: `image ${subject}`, app });
    case 'page':
      return problem('page_failing', { ...failure, app, page: detail });
    case 'port':
      return problem('internal_port_closed', { ...failure, port: key });
    case 'reaction':
      return workProblem(view, host, { kind: 'task', key }, why);
    case 'restore':
      return problem('restore_unfinished', failure);
    case 'backup':
      return failing(backupWording(view, subject, 'start the backup'));
    case 'prune':
      return failing(backupWording(view, subject, `delete old ${detail}`));
    case 'volume':
      return failing(volumeWording(view, subject as VolumeId, detail));
    case 'router':
      return failing({
        action: key === 'exits' ? 'keep its router running' : 'restart its router',
        hint: 'Requests to that host fail while its router is down. See router.log in its data directory',
      });
    case 'stack':
      return failing({ action: 'install the stack', hint: 'Check its disk and its Docker Engine' });
    default: {
      const actions = {
        account: 'replace the account for automatic certificates',
        authority: "replace the cluster's certificate authorities",
        certificate: `renew the certificate for "${subject}"`,
        wildcard: 'renew the certificate of the cluster domain',
        collect: `remove unused ${key}`,
        proof: 'test the restore of backups',
        history: `extend the rollback history of "${app}"`,
        theft: 'replace the data key of a stolen host',
        trial: `finish or undo the update of "${app}"`,
        point: 'save a restore point, or go back to one',
        launch: `record the outcome of a release of "${app}"`,
        orders: view.apps.has(subject as AppId)
          ? `apply the office's release of "${app}"`
          : "apply the office's order",
        link: 'keep a link to another cluster',
        linkKey: 'replace the link key that a removed host has',
        order: `send the site "${view.sites?.links.get(subject)?.name ?? subject}" its order`,
        passwords: `replace the database passwords of "${app}"`,
        promotion: 'finish a promotion',
        protection: 'apply the protection policy',
        repository: `follow the repository of "${app}"`,
        rollout: `roll "${app}" out to its sites`,
        'site-stack': 'fetch the stack that its office ordered',
        'site-upgrade': 'fetch the version of Kith that its office ordered',
        'upgrade-steps': 'apply the steps that finish the upgrade',
        review: `destroy the stale review app "${app}"`,
        setup: `set up "${app}"`,
        task: `finish the task "${withNames(view, key)}"`,
      };
      return failing({ action: actions[kind] });
    }
  }
}

/** All work that waits for room is one problem, which names the largest need. */
export function roomProblems(host: string, failures: readonly FailureStreak[]): readonly Problem[] {
  const [largest] = failures
    .filter(({ lacksBytes }) => lacksBytes !== undefined)
    .toSorted((a, b) => (b.lacksBytes ?? 0) - (a.lacksBytes ?? 0));
  return largest === undefined ? [] : [problem('work_awaits_room', { host, why: largest.cause })];
}

/** A task's key has ids, so that it stays the same work after a rename. Users know the names. */
function withNames({ apps, members, sites }: View, key: string): string {
  return key.replaceAll(
    /\S+/g,
    (word) =>
      (apps.get(word as AppId) ?? members.get(word as PeerId) ?? sites?.links.get(word))?.name ?? word,
  );
}

function addonProblem(
  view: View,
  id: AddonId,
  failure: Given<'host' | 'work' | 'why'>,
  isGivenUp: boolean,
): Problem | undefined {
  const addon = findAddonById(view, id);
  if (addon === null) return undefined;
  // A site's report names the cause, and its next order creates the add-on again.
  if (isGivenUp && addon.user === ORDER_USER) return undefined;
  const { name, service, state } = addon;
  const app = view.apps.get(addon.app)?.name ?? addon.app;
  // After a failed restore, a new add-on would lack the data.
  const again =
    addon.from === null ? { plan: `${service}:${addon.plan}`, prefix: addon.attachment.name } : null;
  if (isGivenUp) return problem('addon_given_up', { ...failure, app, name, service, again });
  const verb = state === 'provisioning' ? 'create' : state === 'provisioned' ? 'change' : 'destroy';
  const action = `${verb} the add-on "${name}" of "${app}"`;
  // This also ends when Kith gives up, and its end must not read as a success.
  const text = { lead: 'keeps trying to', action, hint: 'Check the provider: `kith providers`' };
  return problem('work_failing', { ...failure, text });
}

function backupWording(view: View, id: string, action: string): WorkText | undefined {
  const schedule = activeBackupSchedules(view).find((each) => each.id === id);
  return (
    schedule && {
      action: `${action} of ${backupSubjectText(view, schedule.subject)}`,
      hint: `Fix the cause, then run \`kith backups:run ${id}\``,
      remedy: { type: 'run_backup', schedule: id },
    }
  );
}

function volumeWording(view: View, id: VolumeId, verb: string): WorkText {
  const app = liveApps(view).find(({ volumes }) => volumes.has(id));
  if (app === undefined) return { action: 'delete the files of a destroyed volume' };
  const volume = `the volume "${app.volumes.get(id)?.name}" of "${app.name}"`;
  // The list of volumes does not show a copy that a move has left behind.
  if (verb === 'maintain') return { action: `set up or remove its copy of ${volume}` };
  return { action: `${verb} ${volume}`, hint: `See \`kith volumes -a ${app.name}\`` };
}
