import type { BlobId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { isOlderBuild } from '../../ledger/upgrades/older-build.ts';
import type { Upgrade, UpgradeStage, UpgradeTarget } from '../../ledger/upgrades/upgrade-types.ts';
import type { View } from '../../ledger/view.ts';
import { debianName } from '../../lib/support/releases.ts';
import { keyFingerprint } from './package-signature.ts';
import { peerRef } from '../peer-names.ts';
import type { UpgradeStepsResource } from './upgrade-step.ts';

export type UpgradeHostResource = {
  readonly id: string;
  readonly name: string;
  readonly arch: string | null;
  readonly version: string | null;
  readonly state: UpgradeStage | 'idle' | 'fetching' | 'stopped' | 'offline' | 'reverted';
  readonly note: string;
};

export type HostKind = Pick<UpgradeHostResource, 'arch' | 'version'>;

export type UpgradeResource = {
  readonly id: string | null;
  readonly version: string | null;
  /** `done` means that no live host has anything left to do. */
  readonly state: 'none' | 'rolling' | 'done' | 'failed';
  readonly hosts: readonly UpgradeHostResource[];
  /** The fingerprint of the key that must have signed a package. */
  readonly key: string | null;
  readonly releases?: {
    /** Where this host's Kith was published. Null if it does not know. */
    readonly url: string | null;
    /** Whether the hosts look there each day. */
    readonly check: boolean;
    /** The newest version there. Null unless this host has looked. */
    readonly latest: string | null;
  };
  /** Names the packages that the upgrade lacks. Absent if it lacks none. */
  readonly warnings?: readonly string[];
  /** The kinds of host at this cluster's sites. Absent if it has none. */
  readonly site_hosts?: readonly HostKind[];
  /** What is left until the cluster equals a new one. Absent if nothing is open. */
  readonly upgrade_steps?: UpgradeStepsResource;
};

export type UploadResource = { readonly id: BlobId; readonly bytes: number };

/** What came of an uploaded package. No upgrade starts if all hosts already run its version. */
export type PackageResource = { readonly started: boolean; readonly warnings: readonly string[] };

const REVERTED = 'Back on an older version since its upgrade. See its log, then run `kith upgrade:retry`';
const LOST = 'Not responding. The other hosts wait for it; `kith upgrade:retry` continues without it';

export function upgradeResource(view: View, peers: readonly PeerStatus[]): UpgradeResource {
  const { upgrade } = view;
  const isFailed = peers.some(({ peer }) => upgrade?.reports.get(peer)?.stage === 'failed');
  const hosts = peers
    .map((status): UpgradeHostResource => ({
      id: status.peer,
      name: peerRef(view, status.peer).name,
      arch: status.facts?.arch ?? null,
      version: status.facts?.version ?? null,
      ...progressOf(upgrade, status, isFailed),
    }))
    .toSorted((a, b) => a.name.localeCompare(b.name, 'en'));
  const key = view.upgradeKey === null ? null : keyFingerprint(view.upgradeKey);
  if (upgrade === null) return { id: null, version: null, state: 'none', hosts, key };
  const isRolling = hosts.some(({ state }) => ['fetching', 'ready', 'switching'].includes(state));
  const state = isRolling ? 'rolling' : 'done';
  const warnings = missingPackages(upgrade, hosts);
  return {
    id: upgrade.id,
    version: upgrade.version,
    state: isFailed ? 'failed' : state,
    hosts,
    key,
    ...(warnings.length > 0 && { warnings }),
  };
}

/** One message for each architecture whose hosts need the upgrade, but find no package in it. */
export function missingPackages(
  upgrade: UpgradeTarget,
  hosts: readonly Pick<UpgradeHostResource, 'name' | 'arch' | 'version'>[],
): readonly string[] {
  const { version, bundles, mayDowngrade } = upgrade;
  const behind = hosts.filter((host) =>
    mayDowngrade ? host.version !== version : isOlderBuild(host.version ?? '', version),
  );
  return [...Map.groupBy(behind, ({ arch }) => arch)].flatMap(([arch, group]) => {
    if (arch === null || bundles[arch] !== undefined) return [];
    const names = group.map(({ name }) => `"${name}"`).join(', ');
    const file = debianName(version.split('+')[0] ?? '', arch);
    return `The upgrade skips ${names}: it has no package for ${arch}. When it has ended, upgrade again with ${file}`;
  });
}

/** The cluster's hosts, and those at its sites that are older than `version`. */
export function hostsToServe(
  { hosts, site_hosts = [] }: UpgradeResource,
  version: string,
): readonly HostKind[] {
  return [...hosts, ...site_hosts.filter((host) => isOlderBuild(host.version ?? '', version))];
}

/** A running version above `version`, unless `version` would still be an upgrade for some host. */
export function newerVersion(version: string, hosts: readonly HostKind[]): string | null {
  const running = hosts.flatMap((host) => host.version ?? []);
  if (running.some((other) => isOlderBuild(other, version))) return null;
  return running.find((other) => isOlderBuild(version, other)) ?? null;
}

function progressOf(
  upgrade: Upgrade | null,
  { peer, verdict, facts }: PeerStatus,
  isFailed: boolean,
): Pick<UpgradeHostResource, 'state' | 'note'> {
  const report = upgrade?.reports.get(peer);
  const isOff = verdict === 'down' || verdict === 'gone';
  if (report?.stage === 'switching' && isOff) return { state: 'switching', note: LOST };
  // The new agent's report can arrive before its facts replace those of the agent that closed.
  const isCurrent = verdict === 'alive' && facts?.closing === undefined;
  if (report?.stage === 'done' && isCurrent && isOlderBuild(facts?.version, upgrade?.version))
    return { state: 'reverted', note: REVERTED };
  if (report !== undefined && report.stage !== 'ready') return { state: report.stage, note: report.note };
  if (upgrade === null) return { state: isOff ? 'offline' : 'idle', note: '' };
  if (isFailed) return { state: 'stopped', note: '' };
  const lacksPackage = facts?.arch !== undefined && upgrade.bundles[facts.arch] === undefined;
  if (isOff) return { state: 'offline', note: lacksPackage ? '' : 'Upgrades when it is back' };
  return { state: report?.stage ?? 'fetching', note: '' };
}
