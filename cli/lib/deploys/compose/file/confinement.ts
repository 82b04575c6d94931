/*
 * On a user's own computer, a Compose file may name any path. When an agent reads one for a user, only the project's
 * folder exists. Every look at a path from a Compose file must therefore ask here first.
 */
import { existsSync, statSync, type Stats } from 'node:fs';
import { resolve } from 'node:path';
import type { Owner } from '../../../../../src/dynos/containers/users.ts';
import { UsageError } from '../../../line/cli-error.ts';
import { keptFiles } from './reading.ts';

export type LocalStats = Pick<Stats, 'size' | 'isFile' | 'isDirectory'>;

/** The first user of a Linux computer, whom images that drop root usually become. */
const USUAL_OWNER: Owner = { uid: 1_000, gid: 1_000 };

let root: string | null = null;

/**
 * Hides all other files, the environment and git from the Compose code of this process.
 * @param dir must not contain links
 */
export function confineTo(dir: string): Disposable {
  root = resolve(dir);
  return { [Symbol.dispose]: () => void (root = null) };
}

export function isConfined(): boolean {
  return root !== null || keptFiles() !== null;
}

export function existsLocally(path: string): boolean {
  if (keptFiles() !== null) return statLocal(path) !== undefined;
  return isVisible(path) && existsSync(path);
}

export function statLocal(path: string): LocalStats | undefined {
  const kept = keptFiles();
  if (kept === null) return isVisible(path) ? statSync(path, { throwIfNoEntry: false }) : undefined;
  const file = kept.files[path];
  if (file === undefined && !kept.folders.includes(path)) return undefined;
  const size = Buffer.byteLength(file?.content ?? '', file?.encoding);
  return { size, isFile: () => file !== undefined, isDirectory: () => file === undefined };
}

/** A mounted file's mode and owner. */
export function accessOf(path: string, isLegacy = false): Owner & { readonly mode: number } {
  const kept = keptFiles()?.files[path];
  if (kept !== undefined && !isLegacy) return { mode: kept.mode, uid: kept.uid, gid: kept.gid };
  const found = kept ?? statSync(path);
  const { mode } = found;
  if (!isLegacy && 'isFile' in found && found.isFile() && process.platform !== 'win32')
    return { mode: mode & 0o777, ...ownerOf(found) };
  return { mode: (mode & 0o111) === 0 ? 0o444 : 0o555, uid: 0, gid: 0 };
}

/** A file's owner in a container. Uploaded files belong to the agent's user, whom no image knows. */
export function ownerOf({ uid, gid }: Owner): Owner {
  return isConfined() ? USUAL_OWNER : { uid, gid };
}

export function mustBeVisible(path: string): void {
  if (keptFiles() !== null || isVisible(path)) return;
  throw new UsageError(
    `Cannot use "${path}": it is outside the project`,
    'Put it into the folder of the Compose file, and upload that folder',
  );
}

function isVisible(path: string): boolean {
  return root === null || `${resolve(path)}/`.startsWith(`${root}/`);
}
