import { stateOn } from '../../lib/reports/folder-state.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { privilegesOf } from '../../ledger/containers/privileges.ts';
import type { View } from '../../ledger/view.ts';
import { peerRef, type PeerRef } from '../peer-names.ts';

export type FolderResource = {
  readonly name: string;
  readonly hosts: readonly {
    readonly peer: PeerRef;
    readonly path: string;
    readonly mount_point: string;
    readonly file_system: string;
    /** `ready`, or why dynos cannot use it there; see `src/lib/reports/folder-state.ts`. */
    readonly state: string;
  }[];
  /** The apps that mount it. */
  readonly apps: readonly { readonly id: string; readonly name: string }[];
  /** Only when the folder is added. */
  readonly warnings?: readonly string[];
};

export type FolderCheckResource = {
  readonly peer: PeerRef;
  readonly state: string;
  /** The server and path, if the folder is on a network share. */
  readonly share: string | null;
  readonly empty: boolean;
};

export function folderResource(view: View, peers: readonly PeerStatus[], name: string): FolderResource {
  const hosts = [...(view.folders.get(name) ?? [])]
    .filter(([host]) => view.members.get(host)?.state !== 'removed')
    .map(([host, { path, mountPoint, fileSystem }]) => {
      const { facts, verdict } = peers.find(({ peer }) => peer === host) ?? {};
      const state = facts && verdict === 'alive' ? stateOn(facts, name) : 'unreachable';
      return { peer: peerRef(view, host), path, mount_point: mountPoint, file_system: fileSystem, state };
    })
    .sort((a, b) => (a.peer.name < b.peer.name ? -1 : 1));
  const apps = [...view.apps.values()].filter(
    ({ destroyed, containers }) =>
      !destroyed &&
      containers.values().some((each) => privilegesOf(each, 'folder').some((one) => one.name === name)),
  );
  return { name, hosts, apps: apps.map((app) => ({ id: app.id, name: app.name })) };
}

/** The hosts that have the same files as `home`: itself, and those that mount the same share. */
export function hostsLike<Check extends FolderCheckResource>(
  checks: readonly Check[],
  home: Check,
): readonly Check[] {
  return checks.filter((check) => check === home || (home.share !== null && check.share === home.share));
}
