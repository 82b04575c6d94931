/*
 * A batch is applied in two halves, and each can be repeated from its start:
 * 1. Under the old index, write the contents, and move every node that gains or loses a name to the stage.
 * 2. Under the new index, give the staged nodes their names, and set the attributes.
 * The commit of the index, with the batch's token, separates the halves.
 *
 * Meanwhile the index has the role "applying". An agent that cannot repeat the batch therefore compares the files with it.
 */
import {
  chmodSync,
  chownSync,
  closeSync,
  ftruncateSync,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  symlinkSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { mayChangeOwners } from '../../../lib/processes/capabilities.ts';
import { pathOf } from '../../lib/volume-files/handles.ts';
import { systemCall, unless } from '../../../lib/files/system-calls.ts';
import { type Attributes, type Kind, statOf, writeAttributes } from '../../lib/volume-files/inodes.ts';
import type { Group } from './batch-group.ts';
import { type Change, CHUNK_BYTES, damaged, type Link } from './changes.ts';
import type { FileIndex, Node } from './file-index.ts';
import { closing, stampOf } from './inodes.ts';
import { MirrorTree } from './mirror-tree.ts';
import { keepUnclear } from '../verification/keep-unclear.ts';
import { PacedFiles } from './paced-files.ts';

export const PUNCH_HOLE = 3;

export function applyBatch(dir: string, index: FileIndex, group: Group, haste?: Int32Array): void {
  const { changes, tokens } = group;
  const [firstToken, token] = tokens;
  if (index.fact('token') !== token) {
    index.setFact('role', 'applying');
    // After a power cut, a file can have new contents and its old times.
    for (const id of new Set(changes.filter(isContent).map((change) => change.id))) index.stamp(id, null);
    index.commit();
    keepUnclear(dir, index, changes, firstToken);
    takeApart(dir, index, group, haste);
    for (const change of changes) index.apply(change);
    index.setFact('token', token);
    index.commit();
  }
  putTogether(dir, index, changes);
  index.setFact('role', 'mirror');
  index.commit();
}

function isContent(change: Change): change is Change & { readonly tag: 'size' | 'chunk' | 'hole' } {
  return change.tag === 'size' || change.tag === 'chunk' || change.tag === 'hole';
}

function takeApart(dir: string, index: FileIndex, { changes, entries }: Group, haste?: Int32Array): void {
  using tree = new MirrorTree(dir, index);
  // Such as the journal of each SQLite commit, which need not be written and synced.
  const doomed = new Set(changes.filter(({ tag }) => tag === 'forget').map(({ id }) => id));
  let file: { readonly id: number; readonly fd: number } | undefined;
  using paced = new PacedFiles(contentBytes(changes), haste);
  for (const [change, data] of entries) {
    const { tag, id } = change;
    if (tag === 'create') unless(['EEXIST'], () => create(tree.staged(id), change.kind, change.target));
    if (tag === 'link' || tag === 'unlink') stage(tree, index, id);
    if (tag === 'unlink' && index.child(change.parent, change.name) === id)
      removeName(tree.pathToChange(change));
    if (!isContent(change) || doomed.has(id)) continue;
    if (file?.id !== id) file = { id, fd: paced.add(openToWrite(tree, id)) };
    if (change.tag === 'size') ftruncateSync(file.fd, change.size);
    else if (change.tag === 'hole') punch(file.fd, change.from * CHUNK_BYTES, change.to * CHUNK_BYTES);
    else {
      writeRuns(file.fd, change.chunk * CHUNK_BYTES, change.runs, data);
      paced.wrote(data.length);
    }
  }
  tree.sync();
}

/** A chunk that many small rounds have changed reaches the disk only once. */
function contentBytes(changes: readonly Change[]): number {
  const chunks = new Map<string, number>();
  for (const change of changes)
    if (change.tag === 'chunk')
      chunks.set(
        `${change.id} ${change.chunk}`,
        change.runs.reduce((sum, [start, end]) => sum + end - start, 0),
      );
  return chunks.values().reduce((sum, bytes) => sum + bytes, 0);
}

function putTogether(dir: string, index: FileIndex, changes: readonly Change[]): void {
  using tree = new MirrorTree(dir, index);
  const touched = new Set<number>();
  for (const change of changes) {
    touched.add(change.id);
    if ('parent' in change) touched.add(change.parent);
    if (change.tag === 'link' && index.child(change.parent, change.name) === change.id) attach(tree, change);
  }
  for (const id of touched) {
    const node = index.node(id);
    if (node === undefined || index.linkTo(id) !== undefined) unstage(tree.staged(id));
    if (node === undefined) continue;
    const handle = tree.openToChange(id);
    using _ = closing(handle);
    setAttributes(handle, node);
    // With these, the folder need not be read again if it becomes the writer's.
    const stat = statOf(handle);
    if (node.inode !== `${stat.ino}`) index.bind(id, `${stat.ino}`);
    index.stamp(id, stampOf(stat));
  }
  tree.sync();
}

function create(path: string, kind: Kind, target: string): void {
  if (kind === 'folder') mkdirSync(path, 0o700);
  else if (kind === 'symlink') symlinkSync(Buffer.from(target, 'latin1'), path);
  else if (kind === 'fifo') systemCall('mkfifo', path, 0o600);
  else closeSync(openSync(path, 'wx', 0o600));
}

function stage(tree: MirrorTree, index: FileIndex, id: number): void {
  const link = index.linkTo(id);
  if (link === undefined || lstatSync(tree.staged(id), { throwIfNoEntry: false }) !== undefined) return;
  closeSync(tree.openToChange(id));
  if (index.node(id)?.kind === 'folder') renameSync(tree.pathToChange(link), tree.staged(id));
  else linkSync(tree.path(link), tree.staged(id));
}

function attach(tree: MirrorTree, link: Link): void {
  const staged = tree.staged(link.id);
  const stat = lstatSync(staged, { throwIfNoEntry: false });
  if (stat === undefined) return;
  const path = tree.pathToChange(link);
  // Left by an earlier attempt, or a socket from the folder's time on a writer.
  removeName(path);
  if (stat.isDirectory()) {
    chmodSync(staged, 0o700);
    renameSync(staged, path);
  } else linkSync(staged, path);
}

function unstage(path: string): void {
  const stat = lstatSync(path, { throwIfNoEntry: false });
  if (stat?.isDirectory()) rmSync(path, { recursive: true });
  else if (stat !== undefined) unlinkSync(path);
}

function removeName(path: Buffer): void {
  if (lstatSync(path, { throwIfNoEntry: false }) !== undefined) unlinkSync(path);
}

function openToWrite(tree: MirrorTree, id: number): number {
  const handle = tree.openToChange(id);
  using _ = closing(handle);
  if (!statOf(handle).isFile()) throw damaged('a file was replaced');
  return openSync(pathOf(handle), 'r+');
}

export function writeRuns(
  fd: number,
  offset: number,
  runs: readonly (readonly [number, number])[],
  data: Buffer,
): void {
  let used = 0;
  for (const [start, end] of runs) {
    for (let at = start; at < end;) {
      const written = writeSync(fd, data, used, end - at, offset + at);
      at += written;
      used += written;
    }
  }
}

export function punch(fd: number, start: number, end: number): void {
  if (unless(['ENOTSUP'], () => systemCall('fallocate', fd, PUNCH_HOLE, start, end - start)) !== null) return;
  const [zeros, last] = [Buffer.alloc(CHUNK_BYTES), Math.min(end, Number(statOf(fd).size))];
  for (let at = start; at < last; at += CHUNK_BYTES)
    writeRuns(fd, at, [[0, Math.min(CHUNK_BYTES, last - at)]], zeros);
}

export function setAttributes(handle: number, { kind, attributes }: Node): void {
  if (attributes === null) return;
  const wanted = JSON.parse(attributes) as Attributes;
  // A user namespace may lack the owner.
  if (mayChangeOwners()) unless(['EINVAL'], () => chownSync(pathOf(handle), wanted.uid, wanted.gid));
  // Files lose setuid and setgid, as in archives. An agent without privileges must still be able to read everything.
  const [kept, readable] = kind === 'folder' ? [0o7777, 0o500] : [0o1777, 0o400];
  const mode = (wanted.mode & kept) | (mayChangeOwners() ? 0 : readable);
  writeAttributes(handle, kind, { ...wanted, mode });
}
