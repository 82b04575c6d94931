import { folderResource } from '../../../api/data/folder.ts';
import { isJoining } from '../../../api/hosts/joining.ts';
import { peerRef } from '../../../api/peer-names.ts';
import type { PeerFacts } from '../../../facts.ts';
import type { PeerId } from '../../../ids.ts';
import type { PeerStatus } from '../../../interfaces/local-peer.ts';
import type { View } from '../../../ledger/view.ts';
import { diskTrouble, FLOOR_MIB } from '../../../lib/limits/disk-need.ts';
import { seesMajority } from '../../notifications/senders.ts';
import { effectsOf, waitingVolumes } from '../host-effects.ts';
import type { LimitController } from '../kinds/runtimes.ts';
import type { Examination, Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';
import { liveFacts, whyCutOff, type OwnSight } from '../sight.ts';
import { needsDefault } from '../../../deploys/stack/host-stack.ts';
import { mergeRuntimes } from '../../../deploys/stack/merge-runtimes.ts';
import type { HostRuntime } from '../../../deploys/stack/runtime-types.ts';
import { IMPORTING_STACK, NO_STACK } from '../../../deploys/stack/stack-order.ts';
import { currentName } from '../../../api/hosts/peer.ts';
import { isoTime } from '../../../lib/text/iso-time.ts';
import { volumesAt } from '../../../ledger/volumes/volumes-at.ts';
import { stillOnText } from '../../../data/backups/takeover-evidence.ts';
import { diskLevels, type DiskLevel } from '../../../lib/limits/disk-filling.ts';
import type { Crowded } from '../kinds/disk-uses.ts';
import { OLDEST_FORMAT } from '../../../ledger/format.ts';

/**
 * Tolerated clock skew. Invites, tokens and certificates depend on the time, and a clock that is more than a minute
 * ahead is not trusted.
 */
const CLOCK_MS = 10_000;

const DISK_IDS: Readonly<Record<string, 'disk_hung' | 'disk_failing' | 'disk_read_only' | 'disk_missing'>> = {
  missing: 'disk_missing',
  hung: 'disk_hung',
  failing: 'disk_failing',
  'read-only': 'disk_read_only',
};
const CONTROLLER_IDS = {
  memory: 'no_memory_limits',
  pids: 'no_process_limits',
  cpu: 'no_cpu_limits',
} as const;
const RUNTIME_IDS = {
  pending: 'stack_pending',
  failed: 'stack_failed',
  unused: 'docker_unused',
  broken: 'docker_unfit',
} as const;

export function* absentHosts(sight: OwnSight): Generator<Problem> {
  const { view, statuses, self, now } = sight;
  const [isInMinority, cutOff] = [!seesMajority(statuses), whyCutOff(statuses)];
  const byPeer = new Map(statuses.map((status) => [status.peer, status]));
  for (const { peer, since } of view.members.values().filter(({ state }) => state === 'member')) {
    const { verdict, facts = null, isRouterOn = false } = byPeer.get(peer) ?? {};
    const state = verdict ?? (peer === self ? 'alive' : 'unknown');
    if (state === 'alive') continue;
    const host = currentName(view, peer, facts);
    const [isDown, hasVolumes] = [state === 'down' || state === 'gone', volumesAt(view, peer).length > 0];
    // Notifications do not ask the router, and a busy one can miss the doctor's single question.
    const look = sight.looks?.get(peer);
    const signs = look?.isOn === true ? look : { isOn: isRouterOn, obeys: false, apps: [] };
    const harm = {
      effects: effectsOf(sight, peer),
      waiting: waitingVolumes(sight, peer),
      isInMinority,
      cutOff,
      stillOn: stillOnText(view, peer, signs),
    };
    yield isJoining({ state, version: facts?.version ?? null, since: isoTime(since.ms) }, now)
      ? problem('peer_joining', { host })
      : onHost(view, peer, problem('peer_not_alive', { host, peer, state, isDown, hasVolumes, ...harm }));
  }
}

/** The worst problem of each of a host's disks. */
export function diskProblems(view: View, { peer, disk }: PeerFacts): readonly Problem[] {
  if (disk === undefined) return [];
  const host = peerRef(view, peer).name;
  const { freeMiB, isVolumesOnly = false, uses = [] } = disk;
  const on = (name: DiskLevel['disk']): Crowded => ({
    host,
    peer,
    uses: uses.filter((use) => use.disk === name),
  });
  const trouble = diskTrouble(disk);
  if (trouble !== null)
    return [
      problem(DISK_IDS[disk.trouble ?? ''] ?? 'disk_full', {
        ...on(isVolumesOnly ? 'volumes' : 'data'),
        trouble,
        isVolumesOnly,
      }),
    ];
  return diskLevels(view, { peer, disk }).flatMap((level) => {
    if (level.disk === 'data' && freeMiB < FLOOR_MIB)
      return problem('disk_nearly_full', { ...on('data'), freeMiB });
    return level.isFilling ? problem('disk_filling', { ...on(level.disk), ...level }) : [];
  });
}

/** Reports a message that a peer recently failed to send on a live link. */
export function unsentProblems(view: View, { peer, unsent }: PeerFacts): readonly Problem[] {
  if (unsent === undefined) return [];
  const [host, to] = [peerRef(view, peer).name, peerRef(view, unsent.to).name];
  return [problem('message_unsent', { host, peer, to, unsent })];
}

/** What else the facts of live hosts show. */
export function* hostProblems(view: View, statuses: readonly PeerStatus[]): Generator<Problem> {
  const live = liveFacts(statuses);
  for (const facts of live) {
    const { peer, runtime, runtimeDown: why, draining } = facts;
    const host = currentName(view, peer, facts);
    const lacks =
      why === NO_STACK || why === IMPORTING_STACK ? 'stack' : runtime === 'process' ? 'keeper' : 'engine';
    if (why != null) yield onHost(view, peer, problem('runtime_down', { host, why, lacks }));
    // A drain outlasts a reboot, so it is easy to forget. A peer also reports `draining` while its agent stops.
    else if (draining) yield onHost(view, peer, problem('peer_drained', { host, peer }));
  }
  yield* cutLinks(view, live);
  yield* oldVersions(view, live);
  for (const { remembered } of statuses)
    if (remembered !== undefined && remembered.format < OLDEST_FORMAT)
      yield problem('version_old', { host: remembered.name, runs: null });
}

/** What the hosts' self-checks show. */
export function* examinedProblems(
  view: View,
  statuses: readonly PeerStatus[],
  examinations: readonly Examination[],
): Generator<Problem> {
  const unexamined = new Map(liveFacts(statuses).map((facts) => [facts.peer, facts]));
  // The median clock counts as correct. With only two hosts, there is no way to know which one is wrong.
  const sorted = examinations.map(({ aheadMs }) => aheadMs).sort((a, b) => a - b);
  const middle = sorted[Math.floor((sorted.length - 1) / 2)] ?? 0;
  for (const { peer, aheadMs, problems } of examinations) {
    const host = peerRef(view, peer).name;
    const offMs = aheadMs - middle;
    if (Math.abs(offMs) > CLOCK_MS) yield onHost(view, peer, problem('clock_wrong', { host, offMs }));
    const isInFacts = unexamined.get(peer)?.unsent !== undefined;
    for (const each of problems)
      if (each.id !== 'message_unsent' || !isInFacts) yield onHost(view, peer, each);
    unexamined.delete(peer);
  }
  for (const { peer } of unexamined.values())
    yield problem('check_failed', { host: peerRef(view, peer).name, check: null, isLate: true });
}

export function runtimeProblems(view: View, hosts: readonly HostRuntime[]): readonly Problem[] {
  return mergeRuntimes(hosts).flatMap(({ name: host, state, message, hint }) => {
    if (state === 'settled') return [];
    // Moving deployed apps needs the checks that `kith stack:build` lists.
    const canBuild = (state === 'failed' || state === 'unused') && !needsDefault(view);
    return problem(RUNTIME_IDS[state], { host, message, hint: hint ?? '', canBuild });
  });
}

/** @param mounted the cgroup controllers that the kernel is known to have */
export function controllerProblems(
  host: string,
  runtime: 'docker' | 'process',
  isMissing: (controller: LimitController) => boolean,
  mounted: readonly string[] = [],
): readonly Problem[] {
  return (['memory', 'pids', 'cpu'] as const).filter(isMissing).map((controller) =>
    problem(CONTROLLER_IDS[controller], {
      host,
      runtime,
      controller,
      isWithheld: mounted.includes(controller),
    }),
  );
}

/** Folders that apps use and that a running host has lost. */
export function* folderProblems(view: View, peers: readonly PeerStatus[]): Generator<Problem> {
  for (const name of view.folders.keys()) {
    const { hosts, apps } = folderResource(view, peers, name);
    const isReadyElsewhere = hosts.some(({ state }) => state === 'ready');
    for (const { peer, state } of hosts) {
      if (apps.length === 0 || ['ready', 'unreachable', 'unchecked'].includes(state)) continue;
      const found = problem('folder_unavailable', { host: peer.name, name, state, isReadyElsewhere });
      yield { ...found, host: peer.id as PeerId };
    }
  }
}

function onHost(view: View, peer: PeerId, found: Problem): Problem {
  return { ...found, app: found.involves?.app, host: peer, involves: { hosts: [peerRef(view, peer).name] } };
}

/** Reports each relayed link once, although both ends announce it. */
function cutLinks(view: View, live: readonly PeerFacts[]): readonly Problem[] {
  const cuts = new Map<string, Problem>();
  for (const { peer, relayed = {} } of live) {
    for (const [other, through] of Object.entries(relayed)) {
      // Object.entries drops the keys' branded type.
      const [a = '', b = ''] = [peer, other as PeerId].map((id) => peerRef(view, id).name).sort();
      const by = peerRef(view, through).name;
      cuts.set(`${a} ${b}`, problem('link_cut', { a, b, by }));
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
        numberOf(facts) === numberOf(newest)
          ? `an older build of Kith ${facts.version}: it has data format ${facts.format}, others have ${newest.format}`
          : `Kith ${facts.version}, others run ${newest.version}`;
      const hasGoneBack = view.format > Math.max(facts.format, OLDEST_FORMAT);
      return problem('version_old', { host: peerRef(view, facts.peer).name, runs, hasGoneBack });
    });
}

/** Builds with different data formats can share a version number. */
function compareAgents(a: PeerFacts, b: PeerFacts): number {
  return numberOf(a).localeCompare(numberOf(b), 'en', { numeric: true }) || a.format - b.format;
}

/** The commit after the "+" has no order, and a host that runs from sources may lack it. */
function numberOf({ version }: PeerFacts): string {
  return version.replace(/\+.*/, '');
}
