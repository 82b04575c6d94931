import { diskTrouble, FLOOR_MIB } from '../../limits/disk-need.ts';
import type { Examination, Problem } from '../../examination.ts';
import type { PeerFacts } from '../../facts.ts';
import { FORMAT_WITH_OUTCOMES } from '../../ledger/format.ts';
import type { PeerId } from '../../ids.ts';
import type { View } from '../../ledger/view.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { unsentProblems } from './doctor-messages.ts';
import { peerRef } from '../peer-names.ts';
import { UPGRADE_FORMAT } from '../../ledger/upgrades/plan-upgrade.ts';

/**
 * Tolerated clock skew. Invites, tokens and certificates depend on the time, and a clock that is more than a minute
 * ahead is not trusted.
 */
const CLOCK_MS = 10_000;

/** Reports problems with the hosts of live peers. */
export function hostProblems(
  view: View,
  statuses: readonly PeerStatus[],
  examinations: readonly Examination[],
): readonly Problem[] {
  const live = statuses.flatMap(({ verdict, facts }) =>
    verdict === 'alive' && facts !== null ? [facts] : [],
  );
  const examined = new Set(examinations.map(({ peer }) => peer));
  return [
    ...live.flatMap((facts) => diskProblems(view, facts)),
    // An examination includes this alarm.
    ...live.flatMap((facts) => (examined.has(facts.peer) ? [] : unsentProblems(view, facts))),
    ...cutLinks(view, live),
    ...oldVersions(view, live),
    ...clockProblems(view, examinations),
    ...examinations.flatMap(({ peer, problems }) => problems.map((problem) => ({ ...problem, host: peer }))),
  ];
}

/** Live hosts that did not answer the self-check. Older agents may not offer it. */
export function unexaminedProblems(
  view: View,
  statuses: readonly PeerStatus[],
  examinations: readonly Examination[],
): readonly Problem[] {
  const examined = new Set(examinations.map(({ peer }) => peer));
  return statuses
    .filter(
      ({ peer, verdict, facts }) =>
        verdict === 'alive' && (facts?.format ?? 1) >= FORMAT_WITH_OUTCOMES && !examined.has(peer),
    )
    .map(({ peer }) => ({
      id: 'check_failed',
      severity: 'info',
      message: `Host "${peerRef(view, peer).name}" did not answer its self-check in time`,
      hint: 'A problem there may be missing from this list. Run `kith doctor` on that host',
    }));
}

export function diskProblems(view: View, { peer, disk }: PeerFacts): readonly Problem[] {
  const { name } = peerRef(view, peer);
  const trouble = diskTrouble(disk);
  const message =
    disk?.isVolumesOnly === true
      ? `The disk with the volumes of "${name}" ${trouble}: no volume or database can be written there`
      : `The disk of "${name}" ${trouble}: nothing can be written or started there`;
  if (disk?.trouble === 'failing' || disk?.trouble === 'hung') {
    const hint = `Check \`dmesg\` on "${name}", and the disk's cable and power. Kith uses the disk again once it works`;
    if (disk.trouble === 'hung') return [{ id: 'disk_hung', severity: 'error', message, hint }];
    return [{ id: 'disk_failing', severity: 'error', message, hint }];
  }
  if (disk?.trouble === 'read-only') {
    return [
      {
        id: 'disk_read_only',
        severity: 'error',
        message,
        hint: `The kernel remounts a disk read-only after errors. Check \`dmesg\` on "${name}", back up the data, then repair or replace the disk`,
      },
    ];
  }
  if (trouble !== null) {
    return [
      {
        id: 'disk_full',
        severity: 'error',
        message,
        // The data directory may not be on the system disk.
        hint: `Free some space there: \`df -h\` on "${name}" shows which disk is full (\`df -i\` if it has run out of inodes), and \`kith peers:collect ${name}\` removes what Kith does not need`,
        remedy: { type: 'free_space', peer },
      },
    ];
  }
  if (disk === undefined || disk.freeMiB >= FLOOR_MIB) return [];
  return [
    {
      id: 'disk_nearly_full',
      severity: 'warning',
      message: `The disk of "${name}" has ${disk.freeMiB} MiB free, too little for new slugs`,
      hint: `Free some space there; \`kith peers:collect ${name}\` removes what Kith does not need`,
      remedy: { type: 'free_space', peer },
    },
  ];
}

/** Reports each relayed link once, although both ends announce it. */
function cutLinks(view: View, live: readonly PeerFacts[]): readonly Problem[] {
  const cuts = new Map<string, Problem>();
  for (const { peer, relayed = {} } of live) {
    for (const [other, through] of Object.entries(relayed)) {
      // Object.entries drops the keys' branded type.
      const [a, b] = [peer, other as PeerId].map((id) => peerRef(view, id).name).sort();
      const by = peerRef(view, through).name;
      cuts.set(`${a} ${b}`, {
        id: 'link_cut',
        severity: 'warning',
        message: `"${a}" and "${b}" reach each other only through "${by}"`,
        hint: 'If this is unintended, open the mesh port (6001) and the router port (7001) between them',
      });
    }
  }
  return [...cuts.values()];
}

function oldVersions(view: View, live: readonly PeerFacts[]): readonly Problem[] {
  const newest = live.toSorted(compareAgents).at(-1);
  if (newest === undefined) return [];
  return live
    .filter((facts) => compareAgents(facts, newest) < 0)
    .map((facts) => {
      const runs =
        facts.version === newest.version
          ? `an older build of Kith ${facts.version}: it has data format ${formatOf(facts)}, others have ${formatOf(newest)}`
          : `Kith ${facts.version}, others run ${newest.version}`;
      return {
        id: 'version_old',
        severity: 'warning',
        message: `"${peerRef(view, facts.peer).name}" runs ${runs}`,
        hint:
          formatOf(facts) < UPGRADE_FORMAT
            ? 'Upgrade it. A cluster with mixed versions works, but new features are unavailable'
            : 'See `kith upgrade:status`. A cluster with mixed versions works, but new features are unavailable',
        ...(formatOf(facts) >= UPGRADE_FORMAT && { remedy: { type: 'upgrade' } }),
      };
    });
}

/** Builds with different data formats can share a version number. */
function compareAgents(a: PeerFacts, b: PeerFacts): number {
  return a.version.localeCompare(b.version, 'en', { numeric: true }) || formatOf(a) - formatOf(b);
}

function formatOf({ format = 1 }: PeerFacts): number {
  return format;
}

/** Treats the median clock as correct. With only two hosts, there is no way to know which one is wrong. */
function clockProblems(view: View, examinations: readonly Examination[]): readonly Problem[] {
  const sorted = examinations.map(({ aheadMs }) => aheadMs).sort((a, b) => a - b);
  const middle = sorted[Math.floor((sorted.length - 1) / 2)] ?? 0;
  return examinations
    .filter(({ aheadMs }) => Math.abs(aheadMs - middle) > CLOCK_MS)
    .map(({ peer, aheadMs }) => {
      const { name } = peerRef(view, peer);
      const offMs = aheadMs - middle;
      return {
        id: 'clock_wrong',
        host: peer,
        severity: 'warning',
        message: `The clock of "${name}" is ${durationOf(Math.abs(offMs))} ${offMs > 0 ? 'ahead of' : 'behind'} the others`,
        hint: `Enable time synchronization: \`sudo timedatectl set-ntp true\` on "${name}"`,
      };
    });
}

function durationOf(ms: number): string {
  const seconds = Math.round(ms / 1_000);
  if (seconds < 120) return `${seconds} seconds`;
  if (seconds < 7_200) return `${Math.round(seconds / 60)} minutes`;
  return seconds < 172_800 ? `${Math.round(seconds / 3_600)} hours` : `${Math.round(seconds / 86_400)} days`;
}
