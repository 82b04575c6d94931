import type { Problem } from '../../examination.ts';
import type { AddonId, AppId, LogDrainId, VolumeId } from '../../ids.ts';
import type { Work } from '../../interfaces/setbacks.ts';
import { findAddonById } from '../../ledger/addons/attachments.ts';
import { backupSubjectText } from '../../ledger/backups/describe-backup.ts';
import { findLogDrain } from '../../ledger/log-drains/drain-duties.ts';
import type { View } from '../../ledger/view.ts';
import { assertNever } from '../../step.ts';
import { liveApps } from '../app.ts';
import { channelName } from '../monitoring/channel.ts';
import type { Setback } from './setback.ts';
import { activeBackupSchedules } from '../../ledger/backups/backup-duties.ts';

/** `what` follows `lead`, which is "cannot" by default. */
type Wording = {
  readonly id?: string;
  readonly lead?: string;
  readonly what: string;
  readonly hint?: string;
} & Pick<Problem, 'remedy'>;

/** Null if the subject of the work no longer exists. */
export function setbackProblem(view: View, host: string, setback: Setback): Problem | null {
  const wording = wordingOf(view, setback);
  if (wording === undefined) return null;
  const {
    id = 'work_failing',
    lead = 'cannot',
    what,
    remedy,
    hint = `See the agent's log on "${host}"`,
  } = wording;
  const { kind, key, cause } = setback;
  // New settings for updates make a new duty. The end of the old one must not read as a recovery.
  const about = `${kind} ${kind === 'image' ? key.split('/')[1] : key}`;
  const message = `Host "${host}" ${lead} ${what}${cause === '' ? '' : `: ${cause}`}`;
  return { id, severity: 'warning', message, hint, ...(remedy && { remedy }), about };
}

function wordingOf(view: View, { kind, key }: Work): Wording | undefined {
  // Keys with slashes have the form KIND/SUBJECT/DETAIL.
  const [, subject = '', detail = ''] = key.split('/');
  const app = view.apps.get(subject as AppId)?.name ?? subject;
  switch (kind) {
    case 'addon':
    case 'provision':
      return addonWording(view, key as AddonId, kind === 'provision');
    case 'backup':
      return backupWording(view, subject, 'start the backup');
    case 'prune':
      return backupWording(view, subject, `delete old ${detail}`);
    case 'certificate':
      return { what: `renew the certificate for "${subject}"` };
    case 'wildcard':
      return { what: 'renew the certificate of the cluster domain' };
    case 'channel':
      return channelWording(view, key);
    case 'collect':
      return { what: `remove unused ${key}` };
    case 'drain':
      return drainWording(view, subject as LogDrainId);
    case 'history':
      return { what: `extend the rollback history of "${app}"` };
    case 'image':
      return {
        id: 'update_failing',
        what: `update the image of "${app}"`,
        hint: `Kith tries again within a day. To update now, run \`kith deploy IMAGE -a ${app}\``,
        remedy: { type: 'update_image', app },
      };
    case 'trial':
      return { what: `finish or undo the update of "${app}"` };
    case 'launch':
      return { what: `record the outcome of a release of "${app}"` };
    case 'page':
      return {
        id: 'page_failing',
        what: `fetch the ${detail} of "${app}"`,
        hint: `Check \`kith config:get ${detail} -a ${app}\``,
      };
    case 'port':
      return {
        id: 'internal_port_closed',
        what: `listen on internal port ${key}`,
        hint: 'Stop the program that has the port on that host',
      };
    case 'promotion':
      return { what: 'finish a promotion' };
    case 'repository':
      return { what: `follow the repository of "${app}"` };
    case 'restore':
      return {
        id: 'restore_unfinished',
        what: 'finish the restore of the cluster',
        hint: 'Fix the cause. Then repeat the restore on that host, or restart its agent',
      };
    case 'review':
      return { what: `destroy the stale review app "${app}"` };
    case 'setup':
      return { what: `set up "${app}"` };
    case 'router':
      return {
        what: key === 'exits' ? 'keep its router running' : 'restart its router',
        hint: 'Requests to that host fail while its router is down. See router.log in its data directory',
      };
    case 'stack':
      return { what: 'install the stack', hint: 'Check its disk and its Docker Engine' };
    case 'task':
      return { what: `finish the task "${key}"` };
    case 'volume':
      return volumeWording(view, subject as VolumeId, detail);
    default:
      return assertNever(kind);
  }
}

function addonWording(view: View, id: AddonId, isGivenUp: boolean): Wording | undefined {
  const addon = findAddonById(view, id);
  if (addon === null) return undefined;
  const app = view.apps.get(addon.app)?.name;
  const named = `the add-on "${addon.name}" of "${app}"`;
  const verb =
    addon.state === 'provisioning' ? 'create' : addon.state === 'provisioned' ? 'change' : 'destroy';
  return isGivenUp
    ? {
        id: 'addon_given_up',
        what: `create ${named}`,
        hint: `Kith has given up. Fix the cause, then run \`kith addons:create ${addon.service} -a ${app}\``,
        // After a failed restore, a new add-on would lack the data.
        ...(app !== undefined &&
          addon.from === null && {
            remedy: {
              type: 'create_addon',
              app,
              plan: `${addon.service}:${addon.plan}`,
              prefix: addon.attachment.name,
            },
          }),
      }
    : {
        // This also ends when Kith gives up, and its end must not read as a success.
        lead: 'keeps trying to',
        what: `${verb} ${named}`,
        hint: 'Check the provider: `kith providers`',
      };
}

function backupWording(view: View, id: string, action: string): Wording | undefined {
  const schedule = activeBackupSchedules(view).find((each) => each.id === id);
  return (
    schedule && {
      what: `${action} of ${backupSubjectText(view, schedule.subject)}`,
      hint: `Fix the cause, then run \`kith backups:run ${id}\``,
      remedy: { type: 'run_backup', schedule: id },
    }
  );
}

function channelWording({ channels }: View, id: string): Wording | undefined {
  const channel = channels.get(id);
  return (
    channel && {
      id: 'notification_failed',
      what: `deliver notifications to the channel "${channelName(channel)}"`,
      hint: `See why with \`kith notify:test ${channelName(channel)}\``,
      remedy: { type: 'test_channel', channel: id },
    }
  );
}

function drainWording(view: View, id: LogDrainId): Wording | undefined {
  const app = findLogDrain(view, id)?.app;
  return (
    app && {
      id: 'drain_failing',
      what: `deliver the log of "${app.name}" to a log drain`,
      hint: `Check the receiver, and its URL in \`kith drains -a ${app.name}\``,
    }
  );
}

function volumeWording(view: View, id: VolumeId, verb: string): Wording {
  const app = liveApps(view).find(({ volumes }) => volumes.has(id));
  if (app === undefined) return { what: 'delete the files of a destroyed volume' };
  return {
    what: `${verb} the volume "${app.volumes.get(id)?.name}" of "${app.name}"`,
    hint: `See \`kith volumes -a ${app.name}\``,
  };
}
