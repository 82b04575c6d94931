import { backupProblems } from '../../ledger/backups/failed-backups.ts';
import { historyProblems } from '../../ledger/history/history-duties.ts';
import type { Examination, Problem } from '../../examination.ts';
import type { PeerId } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { standingProblems } from '../../ledger/safeguards/standing.ts';
import { lostVolumeText, lostWith, mirrorHostName } from '../../ledger/volumes/lost-volume.ts';
import { whyNotOrdered } from '../../ledger/domains/certificate-duties.ts';
import type { View } from '../../ledger/view.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { acmStanding } from '../certificates/acm.ts';
import { addressProblems } from '../addresses/doctor-addresses.ts';
import { httpsProblems } from './doctor-https.ts';
import { isStuck } from '../addons/addon-trash.ts';
import { liveApps } from '../app.ts';
import { channelProblems } from '../monitoring/channel.ts';
import { dynoProblems, type Unplaced } from './doctor-dynos.ts';
import { hostProblems } from './doctor-hosts.ts';
import { removalProblem } from './doctor-members.ts';
import { reuseProblems } from './doctor-reuse.ts';
import { isJoining } from '../hosts/joining.ts';
import { NO_STACK } from '../../stack/stack-order.ts';
import { peerResources } from '../hosts/peer.ts';
import type { PeerResource } from '../hosts/peer.ts';
import { isoTime } from '../time.ts';
import { publishedPortProblems } from '../routing/published-port.ts';
import { linkProblems } from './doctor-links.ts';
import { recoverCommand, unfinishedRecoveries, type Recovering } from '../../ledger/volumes/recovery.ts';
import { findAddonById } from '../../ledger/addons/attachments.ts';
import type { HostLoss } from '../survival/loss-types.ts';
import { unattendedProblems } from '../unattended/doctor-unattended.ts';
import { folderProblems } from '../data/folder.ts';
import type { MissingStep } from '../hosts/missing-steps.ts';
import { hostRuntimes, runtimeProblems } from '../../stack/host-runtimes.ts';
import type { HostRuntime } from '../../stack/runtime-types.ts';

export type DoctorResource = {
  readonly problems: readonly Problem[];
  /** Ops that threw when applied. They are stored and forwarded, but skipped. */
  readonly quarantined: readonly { readonly op: string; readonly reason: string }[];
  /** The number of ops whose parents have not arrived yet. */
  readonly waiting: number;
  /** Older agents leave it out. */
  readonly losses?: readonly HostLoss[];
  /** What is not set up yet. Older agents leave it out. */
  readonly missing?: readonly MissingStep[];
  /** Which runtime each host uses, and why. Older agents leave it out. */
  readonly runtimes?: readonly HostRuntime[];
};

/** The cluster's problems as this peer sees them, most severe first. `now` is in wall-clock ms. */
export function doctorResource(
  view: View,
  statuses: readonly PeerStatus[],
  unplaced: readonly Unplaced[],
  examinations: readonly Examination[],
  self: PeerId,
  now: number,
  others: readonly Problem[] = [],
): DoctorResource {
  const removal = removalProblem(view, self);
  if (removal !== null) return { problems: [removal], quarantined: [], waiting: 0 };
  const runtimes = hostRuntimes(view, statuses);
  const problems = [
    ...peerResources(view, statuses, self).flatMap((peer) => peerProblems(peer, now)),
    ...hostProblems(view, statuses, examinations),
    ...runtimeProblems(view, runtimes),
    ...addressProblems(view, statuses),
    ...dynoProblems(view, statuses, unplaced, now),
    ...liveApps(view).flatMap(appProblems),
    ...liveApps(view).flatMap(portProblems),
    ...publishedPortProblems(view, statuses),
    ...liveApps(view).flatMap(reuseProblems),
    ...liveApps(view).flatMap((app) => certProblems(app, now)),
    ...liveApps(view).flatMap((app) => acmProblems(view, app)),
    ...httpsProblems(view, now),
    ...liveApps(view).flatMap((app) => volumeProblems(view, app)),
    ...unfinishedRecoveries(view).map((server) => recoveryProblem(view, server)),
    ...others,
    ...folderProblems(view, statuses),
    ...unattendedProblems(view, now),
    ...linkProblems(view),
    ...standingProblems(view),
    ...backupProblems(view),
    ...historyProblems(view),
    ...[...view.apps.values()].flatMap(dumpProblems),
    ...ledgerProblems(view),
    ...channelProblems(view),
  ];
  const gravity = { error: 0, warning: 1, info: 2 };
  return {
    problems: problems.sort((a, b) => gravity[a.severity] - gravity[b.severity]),
    quarantined: [...view.quarantined].map(([op, reason]) => ({ op, reason })),
    waiting: view.waiting,
    ...(runtimes.length > 0 && { runtimes }),
  };
}

/** Leaves time to get a replacement. A 90-day certificate is normally renewed 30 days before it expires. */
const EXPIRES_SOON_MS = 21 * 24 * 3_600_000;

export function certProblems(app: App, now: number): readonly Problem[] {
  return [...app.certs.values()].flatMap((cert): Problem[] => {
    const { name, acm } = cert;
    const { startsAt, expiresAt } = cert.facts;
    // Automatic certificates may last only a few days, and are renewed after two thirds of their lifetime.
    const soonMs = acm === null ? EXPIRES_SOON_MS : (expiresAt - startsAt) / 6;
    if (expiresAt > now + soonMs) return [];
    const isOver = expiresAt <= now;
    const when = `${isOver ? 'expired' : 'expires'} at ${isoTime(expiresAt)}`;
    return [
      {
        id: isOver ? 'certificate_expired' : 'certificate_expires',
        severity: isOver ? 'error' : 'warning',
        message: `The certificate "${name}" of "${app.name}" ${when}`,
        hint:
          acm === null
            ? `Replace it: \`kith certs:update CRT KEY --name ${name} -a ${app.name}\``
            : `See why it was not renewed: \`kith certs:auto -a ${app.name}\``,
        remedy: { type: 'choose', app: app.name, what: 'certificate' },
      },
    ];
  });
}

function acmProblems({ https }: View, app: App): readonly Problem[] {
  return [...app.domains.values()].flatMap((domain): Problem[] => {
    const { status, reason } = acmStanding(app, domain, https.hook);
    if (status !== 'failing' && status !== 'failed') return [];
    const isHopeless = whyNotOrdered(app, domain, https.hook) === 'wildcard';
    return [
      {
        id: 'certificate_not_ordered',
        severity: isHopeless ? 'info' : 'warning',
        message: `No certificate could be ordered for "${domain.hostname}" of "${app.name}": ${reason ?? ''}`,
        hint: isHopeless
          ? `Until then, the domain uses a certificate from the cluster's CA. List certificates with \`kith certs -a ${app.name}\``
          : `Fix the cause, then retry with \`kith certs:auto:refresh -a ${app.name}\``,
        ...(!isHopeless && { remedy: { type: 'order_certificates', app: app.name } }),
      },
    ];
  });
}

function peerProblems(peer: PeerResource, now: number): readonly Problem[] {
  if (isJoining(peer, now)) {
    const hint = 'Its agent is starting. Check again in a moment';
    return [{ id: 'peer_joining', severity: 'info', message: `The peer "${peer.name}" is joining`, hint }];
  }
  if (peer.state === 'alive') {
    if (peer.runtime_down === null) return drainProblems(peer);
    return [
      {
        id: 'runtime_down',
        host: peer.id as PeerId,
        severity: 'error',
        message: `The peer "${peer.name}" cannot start dynos: ${peer.runtime_down}`,
        hint:
          peer.runtime_down === NO_STACK
            ? 'See `kith stack`'
            : `${peer.runtime === 'process' ? 'End or resume the keeper process' : 'Check the Docker Engine'} on that host. Dynos restart automatically when it recovers`,
      },
    ];
  }
  const message = `The peer "${peer.name}" is ${peer.state}`;
  const isDown = peer.state === 'down' || peer.state === 'gone';
  return [
    {
      id: 'peer_not_alive',
      severity: isDown ? 'error' : 'warning',
      message,
      hint: isDown
        ? `Start its agent. If the host is gone for good, run \`kith peers:${peer.volumes.length > 0 ? 'replace' : 'remove'} ${peer.name}\``
        : 'It may be restarting or disconnected. Check again in a moment',
      ...(isDown && { remedy: { type: 'retire_host', peer: peer.id } }),
    },
  ];
}

/** A drain outlasts a reboot, so it is easy to forget. A peer also reports `draining` while its agent stops. */
function drainProblems({ id, name, draining }: PeerResource): readonly Problem[] {
  if (!draining) return [];
  return [
    {
      id: 'peer_drained',
      severity: 'warning',
      message: `The peer "${name}" is draining: it accepts only dynos that are pinned to it or have a volume there`,
      hint: `A drained host stays empty, even after a reboot, until you run \`kith peers:drain ${name} --off\`. If its agent is only shutting down, do nothing`,
      remedy: { type: 'end_drain', peer: id },
    },
  ];
}

/** Reports renumbered internal ports. Config vars that still use the old number now reach a different process. */
function portProblems(app: App): readonly Problem[] {
  return [...app.ports.values()]
    .filter(({ number, wantedNumber }) => number !== wantedNumber)
    .map(({ type, number, wantedNumber }) => ({
      id: 'port_number_taken_twice',
      severity: 'warning' as const,
      message: `Internal port ${wantedNumber} was assigned twice during a network partition: "${type}" of "${app.name}" now has ${number}`,
      hint: `Update references to the old number, then run \`kith ports:open ${type} --number ${number} -a ${app.name}\``,
      remedy: { type: 'keep_port', app: app.name, process: type, number },
    }));
}

function appProblems(app: App): readonly Problem[] {
  const problems: Problem[] = [];
  if (app.name !== app.wantedName) {
    problems.push({
      id: 'app_name_taken_twice',
      severity: 'warning',
      message: `"${app.wantedName}" was created twice during a network partition: the newer app is shown as "${app.name}"`,
      hint: `Rename it: \`kith apps:rename NEW --app ${app.name}\``,
      remedy: { type: 'rename_app', app: app.name },
    });
  }
  for (const { id, name, wantedName, state } of app.addons.values()) {
    if (name === wantedName || state === 'deprovisioned') continue;
    problems.push({
      id: 'addon_name_taken_twice',
      severity: 'info',
      message: `Two add-ons were named "${wantedName}" at the same time: the newer one, on "${app.name}", is shown as "${name}"`,
      hint: `Rename it: \`kith addons:rename ${name} NEW\``,
      remedy: { type: 'rename_addon', app: app.name, id },
    });
  }
  if (app.heads.length > 1) {
    problems.push({
      id: 'releases_unmerged',
      severity: 'info',
      message: `"${app.name}" has ${app.heads.length} concurrent releases, created during a network partition`,
      hint: "The app's home peer will merge them automatically",
    });
  }
  return problems;
}

function volumeProblems(view: View, app: App): readonly Problem[] {
  return [...app.volumes.values()].flatMap((volume) => {
    const host = lostWith(view, volume);
    if (host === null) return [];
    const { found, hint } = lostVolumeText(app.name, volume.name, host, mirrorHostName(view, volume));
    const message = `The volume "${volume.name}" of "${app.name}" ${found}`;
    const remedy = { type: 'recover_volume', app: app.name, volume: volume.name } as const;
    return [{ id: 'volume_lost', severity: 'error' as const, message, hint, remedy }];
  });
}

function recoveryProblem(view: View, { app, volume, recovery }: Recovering): Problem {
  const closed = recovery.databases.filter(({ stage }) => stage !== 'open');
  const names = closed.map(({ addon }) => findAddonById(view, addon)?.name ?? addon);
  return {
    id: 'recovery_unfinished',
    severity: 'error',
    message: `The recovery of "${app.name}" is not finished, so these databases are closed: ${names.join(', ')}`,
    hint: `Unless it is still running, run \`${recoverCommand(app, volume)}\``,
    remedy: { type: 'recover_volume', app: app.name, volume: volume.name },
  };
}

/** Also applies to destroyed apps, whose add-ons are destroyed with them. */
function dumpProblems(app: App): readonly Problem[] {
  return [...app.addons.values()].filter(isStuck).map(({ id, name, dump }) => ({
    id: 'addon_not_stored',
    severity: 'warning' as const,
    message: `The database of the destroyed add-on "${name}" of "${app.name}" still exists, because a copy for the trash could not be made: ${dump?.fault ?? ''}`,
    hint: `Kith keeps trying. To drop the database without a copy: \`kith addons:discard ${name}\``,
    remedy: { type: 'discard_addon', addon: name, id },
  }));
}

function ledgerProblems(view: View): readonly Problem[] {
  const problems: Problem[] = [];
  if (view.quarantined.size > 0) {
    problems.push({
      id: 'ops_quarantined',
      severity: 'error',
      message: `${view.quarantined.size} ledger ops could not be applied`,
      hint: 'They are stored but skipped. A newer version of Kith may be able to apply them',
    });
  }
  if (view.waiting > 0) {
    const isAlone =
      view.members
        .values()
        .filter(({ state }) => state === 'member')
        .toArray().length === 1;
    problems.push({
      id: 'ops_waiting',
      severity: isAlone ? 'warning' : 'info',
      message: `${view.waiting} ledger ops are waiting for earlier ops`,
      hint: isAlone
        ? 'No other host can send the missing ops. Check for damage with `kith releases:verify -a APP`, and restore a backup if there is any'
        : 'The missing ops will sync automatically once this peer reaches a peer that has them',
    });
  }
  return problems;
}
