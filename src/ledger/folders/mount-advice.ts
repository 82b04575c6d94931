/* The words for mounts that a host folder has lost, and the commands that get them back or give them up. */
import { listSome } from '../../lib/text/list-some.ts';
import { shellQuote } from '../../lib/text/shell-quote.ts';
import { visibleText } from '../../lib/text/visible-text.ts';
import type { BackupRun, FolderSnapshot } from '../backups/backup-types.ts';
import { shortBackupId } from '../backups/describe-backup.ts';
import { folderBackups } from '../backups/folder-backups.ts';
import type { View } from '../view.ts';
import { missingMounts } from './forgotten-mounts.ts';

const SHOWN_LENGTH_MAX = 150;
const ADVISED_MAX = 10;

/** The command that restores a mount from the last backup that has it, or null. */
export function howToRefill(view: View, name: string, path: string): string | null {
  const last = folderBackups(view, name).find(({ snapshot }) => hasMount(snapshot, path));
  if (last === undefined) return null;
  return `\`kith backups:restore ${shortBackupId(last.run)} --folder ${name} --path ${asWord(path)}\``;
}

export function howToForget(name: string, path: string, isInFstab: boolean): string {
  return `${isInFstab ? 'remove it from /etc/fstab, and ' : ''}run \`kith folders:add ${name} --forget-mount ${asWord(path)}\``;
}

/** What a run records. It has no advice, because that changes as mounts are forgotten and backups expire. */
export function lostMountsFault(name: string, paths: readonly string[]): string {
  return `The folder "${name}" lacks the files of ${mountsText(paths)}`;
}

export function howToRegain(view: View, name: string, path: string): string {
  const refill = howToRefill(view, name, path);
  return `Put ${mountsText([path])} back${refill === null ? '' : `, or fill a new disk there with ${refill}`}. If you removed it on purpose, ${howToForget(name, path, false)}`;
}

/** A run's error with the commands for each lost mount, and without the forgotten ones. Null if nothing is left. */
export function advisedError(view: View, { error, file }: BackupRun): string | null {
  if (error === null) return null;
  let text = `${error}. `;
  for (const snapshot of file?.snapshots?.folders ?? []) {
    const { name, peer, lostMounts = [] } = snapshot;
    if (lostMounts.length === 0) continue;
    const missing = missingMounts(view, snapshot);
    const sentences = [
      `${lostMountsFault(name, missing)} on "${view.members.get(peer)?.name ?? peer}"`,
      ...missing.slice(0, ADVISED_MAX).map((path) => howToRegain(view, name, path)),
    ];
    const recorded = lostMountsFault(
      name,
      lostMounts.map(({ path }) => path),
    );
    text = text.replace(`${recorded}. `, () => (missing.length === 0 ? '' : `${sentences.join('. ')}. `));
  }
  return text.slice(0, -2) || null;
}

export function hasMount({ mounts = [] }: FolderSnapshot, path: string): boolean {
  return mounts.some((each) => each.path === path);
}

/** `the mount "photos"`, or `the mounts "a", "b"`. */
export function mountsText(paths: readonly string[]): string {
  const names = paths.map((path) => `"${visibleText(path.slice(0, SHOWN_LENGTH_MAX))}"`);
  return `the ${paths.length === 1 ? 'mount' : 'mounts'} ${listSome(names, 3)}`;
}

function asWord(path: string): string {
  return /^\w[\w./-]*$/.test(path)
    ? path
    : shellQuote(visibleText(path.startsWith('-') ? `./${path}` : path));
}
