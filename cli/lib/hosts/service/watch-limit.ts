import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { WATCH_SETTING, WATCH_SETTING_PATH, WATCHES_WANTED } from '../../../../src/lib/limits/watch-limit.ts';
import { SYSCTL_FILE, SYSTEMD_MARK } from './paths.ts';
import { putFile } from './put-file.ts';
import { UNIT_HEADER } from './unit.ts';

/** A live copy needs an inotify watch for each folder. Never lowers the limit, and keeps a user's later choice. */
export function raiseWatchLimit(root = '/'): void {
  const [file, before] = [join(root, SYSCTL_FILE), currentLimit(root)];
  if (existsSync(file) || (before ?? 0) >= WATCHES_WANTED) return;
  if (before !== null && !setLimit(root, WATCHES_WANTED)) return;
  const note = before === null ? '' : ` The limit was ${before}.`;
  putFile(file, `${UNIT_HEADER}${note}\n${WATCH_SETTING} = ${WATCHES_WANTED}\n`);
}

export function restoreWatchLimit(root = '/'): void {
  const file = join(root, SYSCTL_FILE);
  const text = existsSync(file) ? readFileSync(file, 'utf8') : '';
  if (!text.startsWith(UNIT_HEADER)) return;
  const before = /The limit was (\d+)/.exec(text)?.[1];
  if (before !== undefined && currentLimit(root) === WATCHES_WANTED) setLimit(root, Number(before));
  rmSync(file);
}

/** Null while a disk image is being prepared, because the kernel then belongs to another system. */
function currentLimit(root: string): number | null {
  const path = join(root, WATCH_SETTING_PATH);
  return existsSync(join(root, SYSTEMD_MARK)) && existsSync(path) ? Number(readFileSync(path, 'utf8')) : null;
}

function setLimit(root: string, watches: number): boolean {
  try {
    writeFileSync(join(root, WATCH_SETTING_PATH), String(watches));
    return true;
  } catch {
    // A container cannot change it. `kith doctor` names the limit if it is ever reached.
    return false;
  }
}
