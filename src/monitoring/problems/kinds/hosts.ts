import type { UnsentFact } from '../../../facts.ts';
import { HELD_BACK, MAKE_REAL, MAY_YIELD, REHEARSAL_HINT } from '../../../ledger/settings/standing.ts';
import {
  CLUSTER_ALARM,
  DOWN_MS,
  EXPECTED_MS,
  HOST_ALARM,
  REPAIR_MS,
  type AlarmRule,
} from '../alarm-rules.ts';
import { DISK_FAULTS, SHORTAGES } from './shared.ts';
import { shortageText } from './shortage.ts';
import type { Description, Given, Kinds } from '../problem-types.ts';
import { copyText, REMOVED } from '../../../lib/reports/removed.ts';
import { hostTokenHint, issuedHint, type Origin } from '../../../api/people/describe-passes.ts';
import { absenceText } from './absence.ts';
import { WATCH_SETTING, WATCHES_WANTED } from '../../../lib/limits/watch-limit.ts';
import { andMore, listSome } from '../../../lib/text/list-some.ts';
import { diskTitle, spaceAdvice, type Crowded } from './disk-uses.ts';
import type { DiskLevel } from '../../../lib/limits/disk-filling.ts';
import { formatMiB } from '../../../lib/text/format-size.ts';

type PeerRestored = Given<'host', { app: string | undefined; more: number; hasNewerCopy?: boolean }>;
type PeerCopied = Readonly<{ original: Given<'name' | 'api'>; copy: Given<'name' | 'api'> | 'self' }>;
type CheckFailed = Given<'host', { check: Given<'name' | 'why'> | null; isLate: boolean }>;
type UpgradeFailed = Given<'host' | 'peer' | 'id' | 'version', { why: string | null }>;
type MessageUnsent = Given<'host' | 'peer' | 'to', { unsent: Omit<UnsentFact, 'to'> }>;

const DISK: AlarmRule = { event: 'disk.full', topic: 'disk', holdMs: DOWN_MS, recordsDetail: true };
/** Load alone wakes nobody. The timeline needs it as a cause. */
const SHORTAGE: AlarmRule = { ...HOST_ALARM, holdMs: Infinity, incidentMs: REPAIR_MS };
const NOTICE_ENDS = 'This notice disappears after a day';

type Disk = Given<'host' | 'peer' | 'trouble', { isVolumesOnly: boolean }>;

type Secrets = { readonly names: readonly string[] };

const SECRETS_NAMED_MAX = 10;

export const HOST_KINDS = {
  peer_not_alive: {
    subject: 'host',
    severity: 'warning',
    alarm: { event: 'host.down', topic: 'host', holdMs: DOWN_MS, isGrouped: true },
    describe: absenceText,
  },
  peer_joining: {
    subject: 'host',
    severity: 'info',
    describe: ({ host }: Given<'host'>) => ({
      what: `Host "${host}" is joining`,
      hint: 'Its agent is starting. Check again in a moment',
    }),
  },
  peer_drained: {
    subject: 'host',
    severity: 'warning',
    describe: ({ host, peer }: Given<'host' | 'peer'>) => ({
      what: `Host "${host}" is draining: it accepts only dynos that are pinned to it or have a volume there`,
      hint: `A drained host stays empty, even after a reboot, until you run \`kith peers:drain ${host} --off\`. If its agent is only shutting down, do nothing`,
      remedy: { type: 'end_drain', peer },
    }),
  },
  peer_removed: {
    subject: 'host',
    severity: 'error',
    describe: () => ({ what: REMOVED.message, hint: REMOVED.hint }),
  },
  removed_host_token: {
    subject: 'cluster',
    severity: 'warning',
    describe: ({ name, token }: Given<'name' | 'token'>) => ({
      what: `The admin token on the disk of the removed host "${name}" still works`,
      hint: hostTokenHint(token),
      remedy: { type: 'revoke_token', token },
    }),
  },
  issuer_removed: {
    subject: 'cluster',
    severity: 'info',
    describe: ({ origin, passes }: Given<'passes', { origin: Origin }>) => ({
      what: `Access that came from the removed ${origin.kind === 'peer' ? 'host' : 'user'} "${origin.name}" still works`,
      why: passes,
      hint: issuedHint(origin),
      remedy: { type: 'revoke_issued', ...origin },
    }),
  },
  revoked_invite_used: {
    subject: 'host',
    severity: 'warning',
    describe: ({ host }: Given<'host'>) => ({
      what: `"${host}" joined with a revoked invite, through a host that did not know of the revocation`,
      hint: `If you do not know this host, run \`kith peers:remove ${host} --stolen\``,
    }),
  },
  theft_unfinished: {
    subject: 'cluster',
    severity: 'error',
    alarm: CLUSTER_ALARM,
    describe: ({ name, what }: Given<'name' | 'what'>) => ({
      about: name,
      what,
      hint: `Repeat \`kith peers:remove ${name} --stolen\`, or choose Finish under Hosts in the dashboard`,
    }),
  },
  secrets_not_replaced: {
    subject: 'cluster',
    severity: 'error',
    alarm: CLUSTER_ALARM,
    describe: ({ names }: Secrets) => ({
      about: 'theft',
      what: 'Kith has not yet replaced all secrets of a stolen host',
      why: listSome(names, SECRETS_NAMED_MAX),
      hint: 'See what it waits for with `kith exposed`',
    }),
  },
  secrets_exposed: {
    subject: 'cluster',
    severity: 'warning',
    describe: ({ names }: Secrets) => ({
      what: 'A stolen host has secrets that only you can change',
      why: listSome(names, SECRETS_NAMED_MAX),
      hint: 'See the step for each with `kith exposed`',
    }),
  },
  peer_copied: {
    subject: 'host',
    severity: 'error',
    describe: ({ original, copy }: PeerCopied) =>
      copy === 'self'
        ? { what: copyText(original).message, hint: copyText(original).hint }
        : {
            what: `Two hosts run on copies of one data directory: "${original.name}" at ${original.api} and "${copy.name}" at ${copy.api}`,
            hint: 'The one that started later stops automatically. To add it as a separate host, run `kith invite` on a member, then `kith join TOKEN` on the copy',
          },
  },
  peer_restored: {
    subject: 'host',
    severity: 'info',
    describe: ({ host, app, more, hasNewerCopy }: PeerRestored) => ({
      what: `"${host}" started from an old copy of its data directory, such as a backup`,
      hint: `No action is needed: it catches up from the other hosts. ${NOTICE_ENDS}`,
      ...(app !== undefined && {
        severity: 'warning',
        why: `its volumes may be outdated (app "${app}"${andMore(more)})`,
        hint: `Look for a newer backup with \`kith backups -a ${app}\`. Everything else catches up from the other hosts. ${NOTICE_ENDS}`,
        remedy: { type: 'choose', app, what: 'backup' },
      }),
      ...(hasNewerCopy === true && {
        hint: `The live copy is newer, so restore no backup. See \`kith volumes -a ${app}\`. ${NOTICE_ENDS}`,
        remedy: undefined,
      }),
    }),
  },
  check_failed: {
    subject: 'host',
    severity: 'warning',
    explainedBy: [...DISK_FAULTS, ...SHORTAGES],
    describe: ({ host, check, isLate }: CheckFailed) => ({
      ...(isLate && { severity: 'info' }),
      ...(check === null
        ? {
            what: `Host "${host}" did not answer its self-check in time`,
            hint: 'A problem there may be missing from this list. Run `kith doctor` on that host',
          }
        : {
            what: `Cannot check ${check.name} on "${host}"`,
            why: check.why,
            hint: 'A problem there may be missing from this list. If this lasts, fix the cause on that host',
          }),
    }),
  },
  clock_wrong: {
    subject: 'host',
    severity: 'warning',
    alarm: { ...HOST_ALARM, holdMs: EXPECTED_MS, incidentMs: REPAIR_MS },
    describe: ({ host, offMs }: Given<'host', { offMs: number }>) => ({
      about: [host],
      what: `The clock of "${host}" is ${durationOf(Math.abs(offMs))} ${offMs > 0 ? 'ahead of' : 'behind'} the others`,
      hint: `Enable time synchronization: \`sudo timedatectl set-ntp true\` on "${host}"`,
    }),
  },
  version_old: {
    subject: 'host',
    severity: 'warning',
    describe: ({ host, runs, hasGoneBack }: Given<'host', { runs: string | null; hasGoneBack?: boolean }>) =>
      runs === null
        ? {
            what: `"${host}" last ran a Kith that is too old to work beside this one, so it counts as down`,
            hint: "Stop its agent, install this cluster's version there, and start it",
          }
        : {
            what: `"${host}" runs ${runs}`,
            hint: 'See `kith upgrade:status`. Until all hosts have upgraded, new features and protections wait',
            remedy: { type: 'upgrade' },
            ...(hasGoneBack === true && {
              severity: 'error',
              hint: "It ignores the cluster's new protections, such as limits for ports. Upgrade it with `kith upgrade`, or stop it",
            }),
          },
  },
  upgrade_unfinished: {
    subject: 'cluster',
    severity: 'info',
    describe: ({
      count,
      renewal,
    }: Readonly<{ count: number; renewal: Given<'text' | 'host' | 'note'> | null }>) => ({
      what: `${count} upgrade ${count === 1 ? 'step is' : 'steps are'} left until this cluster equals a new one`,
      hint: `Review and apply upgrade steps in the dashboard, or with \`kith upgrade:finish\`. If your kith lacks that command, ${renewal === null ? "install the cluster's version on this computer" : `first run \`${renewal.text}\` on ${renewal.host}. ${renewal.note}`}`,
    }),
  },
  upgrade_failed: {
    subject: 'host',
    severity: 'warning',
    alarm: { event: 'upgrade.failed', holdMs: 0 },
    describe: ({ host, peer, id, version, why }: UpgradeFailed) => ({
      about: `${id} ${peer}`,
      what: `The upgrade to Kith ${version} failed on "${host}"`,
      why,
      hint: 'See `kith upgrade:status`. Fix the cause, then run `kith upgrade:retry`',
      remedy: { type: 'upgrade' },
    }),
  },
  disk_hung: { subject: 'host', severity: 'error', alarm: DISK, describe: brokenDisk },
  disk_failing: { subject: 'host', severity: 'error', alarm: DISK, describe: brokenDisk },
  disk_missing: {
    subject: 'host',
    severity: 'error',
    alarm: DISK,
    describe: ({ host, peer, isVolumesOnly }: Disk) => ({
      about: peer,
      what: isVolumesOnly
        ? `The disk with the volumes of "${host}" was unmounted or replaced: no volume or database can be written there`
        : `The data directory of "${host}", or its folder store/, was deleted, replaced or unmounted: the host stores nothing, and its copies and backups do not count`,
      hint: `If it was moved or unmounted, put it back. Otherwise do not restart "${host}" before you have read \`kith help docs/trouble/bad-disk.md\``,
    }),
  },
  disk_read_only: {
    subject: 'host',
    severity: 'error',
    alarm: DISK,
    describe: (disk: Disk) => ({
      ...brokenDisk(disk),
      hint: `The kernel remounts a disk read-only after errors. Check \`dmesg\` on "${disk.host}", back up the data, then repair or replace the disk`,
    }),
  },
  disk_full: {
    subject: 'host',
    severity: 'error',
    alarm: DISK,
    describe: (disk: Disk & Crowded) => ({
      ...brokenDisk(disk),
      // The data directory may not be on the system disk.
      ...spaceAdvice(
        disk,
        `Free some space there: \`df -h\` on "${disk.host}" shows which disk is full (\`df -i\` if it has run out of inodes), and \`kith peers:collect ${disk.host}\` removes what Kith does not need`,
      ),
    }),
  },
  disk_nearly_full: {
    subject: 'host',
    severity: 'warning',
    alarm: DISK,
    describe(disk: Crowded & Readonly<{ freeMiB: number }>) {
      const advice = spaceAdvice(disk, collectHint(disk));
      return {
        ...advice,
        about: disk.peer,
        what: `The disk of "${disk.host}" has ${disk.freeMiB} MiB free, too little for new slugs`,
      };
    },
  },
  disk_filling: {
    subject: 'host',
    severity: 'warning',
    // If it shared the alarm of a full disk, nobody would be told when it gets that far.
    alarm: { event: 'disk.filling', topic: 'space', holdMs: DOWN_MS, recordsDetail: true },
    describe: (level: Crowded & Pick<DiskLevel, 'disk' | 'freeMiB' | 'totalMiB'>) => ({
      ...spaceAdvice(level, collectHint(level)),
      about: `${level.peer}/${level.disk}`,
      what: `${diskTitle(level.host, level.disk)} is filling up`,
      why: `${formatMiB(level.freeMiB)} of ${formatMiB(level.totalMiB)} is free`,
    }),
  },
  host_short: { subject: 'host', severity: 'warning', alarm: SHORTAGE, describe: shortageText },
  // Scripts know a shortage of disk time by this id.
  disk_slow: { subject: 'host', severity: 'warning', alarm: SHORTAGE, describe: shortageText },
  watches_used_up: {
    subject: 'host',
    severity: 'warning',
    describe: ({ host, limit }: Given<'host', { limit: number }>) => ({
      what: `Live copies from "${host}" must scan folders, so they pause their apps for longer`,
      why: `all ${limit} watches of ${WATCH_SETTING} are in use`,
      hint: `On "${host}", run: echo ${WATCH_SETTING}=${Math.max(WATCHES_WANTED, 2 * limit)} | sudo tee /etc/sysctl.d/99-watches.conf && sudo sysctl -p /etc/sysctl.d/99-watches.conf. For an LXC container, run it on the computer that runs LXC`,
    }),
  },
  blob_damaged: {
    subject: 'host',
    severity: 'warning',
    alarm: { ...HOST_ALARM, holdMs: 2 * EXPECTED_MS },
    explainedBy: DISK_FAULTS,
    describe: ({ host, path, more }: Given<'host' | 'path', { more: number }>) => ({
      about: [host],
      what: `"${host}" has a damaged slug or backup that no host has replaced yet`,
      why: `"${path}"${andMore(more)}`,
      hint: "Check that host's disk. If no other host has a copy, deploy your apps again and make new backups",
    }),
  },
  store_damaged: {
    subject: 'host',
    severity: 'warning',
    alarm: HOST_ALARM,
    explainedBy: DISK_FAULTS,
    describe: ({ host }: Given<'host'>) => ({
      about: [host],
      what: `The ledger on the disk of "${host}" has lost changes`,
      hint: `Check that host's disk. To copy the changes back, restart its agent while another host is up. If no other host is left, see "The store and the keys" in \`kith help docs/trouble/bad-disk.md\``,
    }),
  },
  store_repaired: {
    subject: 'host',
    severity: 'info',
    describe: ({ host, path }: Given<'host' | 'path'>) => ({
      what: `The store of "${host}" was damaged, and has been repaired`,
      hint: `Check that host's disk. Then delete "${path}"`,
    }),
  },
  files_set_aside: {
    subject: 'host',
    severity: 'info',
    describe: ({ host, path, names }: Given<'host' | 'path'> & { readonly names: string }) => ({
      what: `"${host}" found damaged files in its data directory, and has set them aside: ${names}`,
      hint: `Check that host's disk. If its apps have their data, delete "${path}"`,
    }),
  },
  vote_lost: {
    subject: 'host',
    severity: 'warning',
    alarm: HOST_ALARM,
    describe: ({ host, app, path }: Given<'host' | 'app' | 'path'>) => ({
      about: [host, app],
      what: `"${host}" has lost its vote on which copy of the data of "${app}" may write, and takes no part in that`,
      hint: `Check that host's disk. Once \`kith peers\` shows all hosts alive, delete "${path}"`,
    }),
  },
  keep_order_damaged: {
    subject: 'host',
    severity: 'warning',
    alarm: HOST_ALARM,
    describe: ({ host, id, path }: Given<'host' | 'id' | 'path'>) => ({
      about: [host, id],
      what: `"${host}" cannot read its order to move a dyno's data into a volume. It keeps that dyno's files, and starts no dyno on a volume that was empty`,
      hint: `Copy the data to the volume from the container or the folder in keeper/dynos that has "${id}" in its name. Then delete "${path}", and restart the agent`,
    }),
  },
  link_cut: {
    subject: 'cluster',
    severity: 'warning',
    describe: ({ a, b, by }: Given<'a' | 'b' | 'by'>) => ({
      what: `"${a}" and "${b}" reach each other only through "${by}"`,
      hint: 'If this is unintended, open the mesh port (6001) and the router port (7001) between them',
    }),
  },
  message_unsent: {
    subject: 'host',
    severity: 'error',
    alarm: {
      event: 'message.unsent',
      topic: 'messages',
      // Longer than a host reports a queue that was full once.
      holdMs: 2 * DOWN_MS,
    },
    describe: ({ host, peer, to, unsent }: MessageUnsent) => ({
      about: peer,
      what: `"${host}" could not send a message (${unsent.kind}) to "${to}": ${causeOf(unsent)}`,
      hint: `Upgrade Kith on both hosts. If this continues, report it with the agent's log from "${host}"`,
      ...(unsent.reason === 'queue_full' && {
        severity: 'warning',
        hint: `Check the load on "${to}" and the network between them`,
      }),
    }),
  },
  ops_quarantined: {
    subject: 'cluster',
    severity: 'error',
    alarm: CLUSTER_ALARM,
    describe: ({ count }: Readonly<{ count: number }>) => ({
      what: `${count} ledger ops could not be applied`,
      hint: 'They are stored but skipped. A newer version of Kith may be able to apply them',
    }),
  },
  ops_waiting: {
    subject: 'cluster',
    severity: 'info',
    alarm: CLUSTER_ALARM,
    describe: ({ count, isAlone }: Readonly<{ count: number; isAlone: boolean }>) => ({
      what: `${count} ledger ops are waiting for earlier ops`,
      hint: 'The missing ops will sync automatically once this host reaches a host that has them',
      ...(isAlone && {
        severity: 'warning',
        hint: 'No other host can send the missing ops. Check for damage with `kith releases:verify -a APP`, and restore a backup if there is any',
      }),
    }),
  },
  rehearsal: {
    subject: 'cluster',
    severity: 'warning',
    describe: () => ({
      what: `This cluster is a rehearsal, so it holds back ${HELD_BACK}`,
      hint: REHEARSAL_HINT,
    }),
  },
  restore_provisional: {
    subject: 'cluster',
    severity: 'info',
    describe: () => ({
      what: `This cluster was restored from a backup. ${MAY_YIELD}`,
      hint: `If they are gone for good, run ${MAKE_REAL}`,
    }),
  },
} as const satisfies Kinds;

function collectHint({ host }: Crowded): string {
  return `Free some space there; \`kith peers:collect ${host}\` removes what Kith does not need`;
}

function brokenDisk({ host, peer, trouble, isVolumesOnly }: Disk): Description {
  return {
    about: peer,
    what: isVolumesOnly
      ? `The disk with the volumes of "${host}" ${trouble}: no volume or database can be written there`
      : `The disk of "${host}" ${trouble}: nothing can be written or started there`,
    hint: `Check \`dmesg\` on "${host}", and the disk's cable and power. Kith uses the disk again once it works`,
  };
}

function causeOf({ reason, bytes }: Omit<UnsentFact, 'to'>): string {
  if (reason === 'queue_full') return 'too much is waiting to be sent';
  if (reason === 'too_large') return `it has ${Math.ceil(bytes / 1024)} KiB, and the limit is 1024`;
  return 'it could not be encoded';
}

function durationOf(ms: number): string {
  const seconds = Math.round(ms / 1_000);
  if (seconds < 120) return `${seconds} seconds`;
  if (seconds < 7_200) return `${Math.round(seconds / 60)} minutes`;
  return seconds < 172_800 ? `${Math.round(seconds / 3_600)} hours` : `${Math.round(seconds / 86_400)} days`;
}
