import { addAgainCommand } from '../../ledger/folders/add-again-command.ts';
import { missingMounts } from '../../ledger/folders/forgotten-mounts.ts';
import { stateOn } from '../../lib/reports/folder-state.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { privilegesOf } from '../../ledger/containers/privileges.ts';
import type { View } from '../../ledger/view.ts';
import { peerRef, type PeerRef } from '../peer-names.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { shortBackupId } from '../../ledger/backups/describe-backup.ts';
import { folderBackups } from '../../ledger/backups/folder-backups.ts';
import { isoTime } from '../../lib/text/iso-time.ts';

export type FolderResource = {
  readonly name: string;
  readonly hosts: readonly {
    readonly peer: PeerRef;
    readonly path: string;
    readonly mount_point: string;
    readonly file_system: string;
    /** `ready`, or why dynos cannot use it there; see `src/lib/reports/folder-state-text.ts`. */
    readonly state: string;
  }[];
  /** The apps that mount it. */
  readonly apps: readonly { readonly id: string; readonly name: string }[];
  /** Whether backups of the cluster include it. */
  readonly backups: boolean;
  /** The newest backup of the cluster that has it. */
  readonly last_backup: { readonly id: string; readonly created_at: string; readonly bytes: number } | null;
  /** The mounts inside the folder that this backup lacks, relative to the folder. Absent if there are none. */
  readonly missing_mounts?: readonly string[];
  /** For a host folder whose hosts were all removed, the command that adds it again with its former path. */
  readonly add_command?: string;
  /** Only when the folder is added or changed. */
  readonly warnings?: readonly string[];
};

/** How far the restore of a host folder has come. `total_bytes` is null while it looks for the missing files. */
export type FolderProgressResource = {
  readonly running: boolean;
  readonly done_bytes: number;
  readonly total_bytes: number | null;
  readonly seconds_left: number | null;
};

/** What a restore did in a host folder. */
export type FolderRestoreResource = {
  /** The host that wrote the files. */
  readonly peer: PeerRef;
  /** The number of files that were missing. */
  readonly added: number;
  readonly replaced: number;
  readonly bytes: number;
  /** What was not restored, with up to 100 paths for each reason. A folder stands for its contents. */
  readonly skipped?: readonly { readonly path: string; readonly reason: string }[];
  /** The number of entries that could not be written. Unless it is 0, the restore is incomplete. */
  readonly failed?: number;
  readonly warnings: readonly string[];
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
  const [last] = folderBackups(view, name);
  const missing = last === undefined ? [] : missingMounts(view, last.snapshot);
  const command = addAgainCommand(view, name);
  return {
    name,
    hosts,
    apps: appsOfFolder(view, name).map((app) => ({ id: app.id, name: app.name })),
    backups: view.backedUpFolders?.has(name) ?? false,
    last_backup:
      last === undefined
        ? null
        : { id: shortBackupId(last.run), created_at: isoTime(last.run.at), bytes: last.snapshot.bytes },
    ...(missing.length > 0 && { missing_mounts: missing }),
    ...(command !== null && { add_command: command }),
  };
}

export function appsOfFolder(view: View, name: string): readonly App[] {
  return [...view.apps.values()].filter(
    ({ destroyed, containers }) =>
      !destroyed &&
      containers.values().some((each) => privilegesOf(each, 'folder').some((one) => one.name === name)),
  );
}

/** The hosts that have the same files as `home`: itself, and those that mount the same share. */
export function hostsLike<Check extends FolderCheckResource>(
  checks: readonly Check[],
  home: Check,
): readonly Check[] {
  return checks.filter((check) => check === home || (home.share !== null && check.share === home.share));
}
