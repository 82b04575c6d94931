import {
  constants,
  copyFileSync,
  existsSync,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  statfsSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { UNPACK_RESERVE_MIB } from '../../lib/files/keep-room.ts';
import { systemCall, unless } from '../../lib/volume-files/system-calls.ts';
import type { Change, Link } from '../files/changes.ts';
import type { FileIndex } from '../files/file-index.ts';
import { closing } from '../files/inodes.ts';
import type { MirrorTree } from '../files/mirror-tree.ts';

/** A batch that cannot be applied would cost the whole mirror. */
const OBSTACLES = [
  'ENOSPC',
  'EDQUOT',
  'EIO',
  'ENAMETOOLONG',
  'EMLINK',
  'EXDEV',
  'EPERM',
  'EACCES',
  'DAMAGED',
];

/** Saves what an unclear change is about to overwrite or delete, in `volumes/.unclear/VOLUME/TOKEN`. It can be repeated. */
export function keepUnclear(
  {
    dir,
    index,
    tree,
    token,
  }: { readonly dir: string; readonly index: FileIndex; readonly tree: MirrorTree; readonly token: string },
  change: Change,
): void {
  const keep = (link: Link): void => {
    for (const child of index.children(link.id)) keep(child);
    const name = Buffer.from(link.name, 'latin1').toString();
    const to = join(dir, '../../../.unclear', basename(dir), token, index.pathTo(link.parent), name);
    unless(OBSTACLES, () => {
      const stat = lstatSync(tree.path(link), { throwIfNoEntry: false });
      if (stat?.isFile() !== true || existsSync(to)) return;
      mkdirSync(dirname(to), { recursive: true, mode: 0o700 });
      if (change.tag === 'unlink') linkSync(tree.path(link), to);
      else copy(tree.path(link), to, stat.size, dir);
    });
  };
  const link = change.tag === 'unlink' ? change : index.linkTo(change.id);
  if (link === undefined) return;
  keep(link);
  sync(dir);
}

function copy(from: Buffer, to: string, bytes: number, dir: string): void {
  const partial = join(dir, 'unclear');
  rmSync(partial, { force: true });
  const { bavail, bsize } = statfsSync(dir);
  if (bavail * bsize < bytes + UNPACK_RESERVE_MIB * 1024 ** 2) return;
  copyFileSync(from, partial, constants.COPYFILE_FICLONE);
  sync(dir);
  renameSync(partial, to);
}

function sync(dir: string): void {
  const fd = openSync(dir, 'r');
  using _ = closing(fd);
  systemCall('syncfs', fd);
}
