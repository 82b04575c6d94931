/*
 * Performs the steps of a restore in a host folder. Each file is made under a draft name, gets its owner, mode and time,
 * and takes its real name last. A new folder has a mark until it is filled. So a power cut leaves no half file, and the
 * next restore goes on with what is missing. restic never writes there itself, because it would follow a link that a dyno
 * puts in its way.
 */
import { createHash, hash } from 'node:crypto';
import { type BigIntStats, createReadStream } from 'node:fs';
import {
  chown,
  constants,
  type FileHandle,
  link,
  lstat,
  mkdir,
  open,
  rename,
  rmdir,
  symlink,
  unlink,
} from 'node:fs/promises';
import { PassThrough } from 'node:stream';
import { childPath, splitPath } from '../../../../src/api/files/raw-path.ts';
import {
  isVacant,
  journalNames,
  mayBeDatabase,
  mayBeJournal,
} from '../../../../src/lib/restores/files-together.ts';
import {
  DRAFT_PREFIX,
  type FileStep,
  type FolderStep,
  isLost,
  MARK_PREFIX,
  type Step,
} from '../../../../src/data/backups/folder-batches.ts';
import { noteSkip, type SkipReason, type Tally } from '../../../../src/api/files/restore-tally.ts';
import type { SavedEntry } from '../../../../src/lib/restores/saved-entry.ts';
import { isWithin } from '../../../../src/lib/limits/mount-paths.ts';
import { unlessMissing } from '../../../lib/files/disk.ts';
import { writeWithHoles } from '../../../lib/files/holes.ts';
import { hasCode } from '../../../lib/files/system-calls.ts';
import { whenDrained } from '../../../lib/waiting/when-drained.ts';
import { O_PATH, pathIn, pathOf, setMtime } from '../../lib/volume-files/handles.ts';
import { writeXattrs } from '../../lib/volume-files/xattrs.ts';
import { entryAt, headOf, namesOf, openFolder } from './pinned-folders.ts';

/** What one batch passes on to the next. Paths are raw. */
export type AddState = {
  readonly tally: Tally;
  /** The last folder that could not be made. The steps inside it are dropped. */
  lost: string | null;
  /** The last entry that the disk has refused. */
  failed: string | null;
};

export type AddOrder = {
  /** Has the content of the files. Only the agent can change this tree. */
  readonly staged: string;
  readonly root: string;
  readonly steps: readonly Step[];
  /** See `unfinishedMark`. */
  readonly mark: string;
  readonly state: AddState;
  /** The key with which `feedFile` brings the content of the only file. */
  readonly feed?: string;
};

/** `unlinked` are the steps whose twin was of no use. They need their own content. */
export type AddResult = { readonly state: AddState; readonly unlinked: readonly FileStep[] };

type Work = AddOrder & {
  readonly content: PassThrough | null;
  readonly unlinked: FileStep[];
  /** Files take their names in turn, because a disk without hard links cannot refuse a taken name by itself. */
  naming: Promise<unknown>;
};

/** The file system commits the syncs of these files together. */
const FILES_AT_ONCE = 8;
const CHUNK_BYTES = 1024 ** 2;
/** From exFAT, SMB and NFS with `root_squash`. */
const REFUSALS = ['EPERM', 'EACCES', 'ENOTSUP', 'ENOSYS', 'EINVAL'];
/** SMB keeps times in steps of 100 ns. */
const SAME_TIME_NS = 1_000n;
/** The errors that concern one entry. Any other ends the restore. FUSE and SMB answer a bad name with ENOENT. */
const REASONS: Readonly<Record<string, SkipReason>> = {
  EINVAL: 'bad_name',
  EILSEQ: 'bad_name',
  ENAMETOOLONG: 'bad_name',
  ENOENT: 'bad_name',
  EFBIG: 'too_large',
  ENOSPC: 'no_room',
  EDQUOT: 'no_room',
  EACCES: 'denied',
  EPERM: 'denied',
  EISDIR: 'blocked',
  ENOTDIR: 'blocked',
  ENOTEMPTY: 'blocked',
  ELOOP: 'blocked',
};

const feeds = new Map<string, PassThrough>();

class Refusal extends Error {
  readonly reason: SkipReason;

  constructor(reason: SkipReason) {
    super(reason);
    this.reason = reason;
  }
}

export async function applySteps(order: AddOrder): Promise<AddResult> {
  const { feed, steps, state } = order;
  const content = feed === undefined ? null : new PassThrough().on('error', () => undefined);
  const work: Work = { ...order, content, unlinked: [], naming: Promise.resolve() };
  if (feed !== undefined && content !== null) feeds.set(feed, content);
  try {
    const files: FileStep[] = [];
    for (const step of steps) {
      const [first] = files;
      const isBeside =
        step.do === 'add' && splitPath(step.path).parent === splitPath(first?.path ?? '').parent;
      if (!isBeside) await addFiles(work, files.splice(0));
      if (isLost(step, state.lost)) continue;
      if (step.do === 'add') files.push(step);
      else if (step.do === 'leave') await orSkip(work, step, () => leave(work, step));
      else if (!(await orSkip(work, step, () => enter(work, step)))) state.lost = step.path;
    }
    await addFiles(work, files);
    return { state, unlinked: work.unlinked };
  } finally {
    content?.destroy();
    feeds.delete(feed ?? '');
  }
}

/** Resolves once the file can take more. It drops what comes after `applySteps` has ended. */
export async function feedFile(key: string, piece: Uint8Array | 'end' | 'abort'): Promise<void> {
  const content = feeds.get(key);
  if (content === undefined || content.destroyed) return;
  if (piece === 'end') content.end();
  else if (piece === 'abort') content.destroy(new Error('The transfer of the file was interrupted'));
  else if (!content.write(piece)) await new Promise<void>((resolve) => whenDrained(content, resolve));
}

/** False if the entry was skipped. */
async function orSkip({ state }: Work, { path }: Step, act: () => Promise<void>): Promise<boolean> {
  try {
    await act();
    return true;
  } catch (error) {
    const reason =
      error instanceof Refusal ? error.reason : REASONS[(error as NodeJS.ErrnoException).code ?? ''];
    if (reason === undefined) throw error;
    noteSkip(state.tally, path, reason);
    state.failed = path;
    return false;
  }
}

async function enter(work: Work, { path, entry, isNew, isWhole, drafts = [] }: FolderStep): Promise<void> {
  for (const name of drafts) {
    await using littered = await mustOpen(work, path);
    await unlessRefused(remove(pathIn(littered.fd, name)));
  }
  if (!isNew && !isWhole) return;
  if (path !== '') {
    await using above = await mustOpen(work, splitPath(path).parent);
    if ((await entryAt(above, entry.name)) === null) return await makeFolder(work, above, entry);
    await mustBeExact(above, entry.name);
  }
  await using folder = await mustOpen(work, path);
  const names = await namesOf(folder);
  if (names.includes(work.mark)) return;
  // An app has made it since the plan.
  if (isWhole && !isVacant(names)) throw new Refusal(entry.name === '.git' ? 'repository' : 'data_directory');
  if (isNew) await imitate(work, folder, entry, 0o700);
  await putMark(work, folder);
  for (const name of names) if (name.startsWith(MARK_PREFIX)) await remove(pathIn(folder.fd, name));
}

async function makeFolder(work: Work, above: FileHandle, entry: SavedEntry): Promise<void> {
  const draft = draftOf(above, entry.name);
  const removeDraft = async (): Promise<void> => {
    await using left = await openFolder(pathOf(above.fd), draftName(entry.name));
    if (left === null) return;
    for (const name of await namesOf(left))
      if (name.startsWith(DRAFT_PREFIX)) await unlink(pathIn(left.fd, name));
    await rmdir(draft);
  };
  await removeDraft();
  await mkdir(draft, 0o700);
  try {
    {
      await using made = await open(draft, constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW);
      await imitate(work, made, entry, 0o700);
      await (await open(pathIn(made.fd, work.mark), 'wx', 0o600)).close();
    }
    // This replaces at most an empty folder.
    await rename(draft, pathIn(above.fd, entry.name));
  } catch (error) {
    await removeDraft();
    throw error;
  }
}

async function putMark({ mark }: Work, folder: FileHandle): Promise<void> {
  await (await open(pathIn(folder.fd, mark), 'wx', 0o600)).close();
  await unlessRefused(folder.sync());
}

async function leave(work: Work, { path, entry, isNew, isWhole }: FolderStep): Promise<void> {
  if (!isNew && !isWhole) return;
  const { failed } = work.state;
  // Only its mark lets the next restore add what is missing.
  if (isWhole && failed !== null && (path === '' || isWithin(path, failed))) return;
  await using folder = await mustOpen(work, path);
  if (isWhole) await unlessRefused(folder.sync());
  await remove(pathIn(folder.fd, work.mark));
  if (isNew) await unlessRefused(folder.chmod(entry.mode));
  // Programs notice new files by a folder's time, so one that was there keeps its new time.
  if (isNew) await setTime(folder, entry);
  await unlessRefused(folder.sync());
}

/** All are in one folder. */
async function addFiles(work: Work, steps: readonly FileStep[]): Promise<void> {
  if (steps[0] === undefined) return;
  await using folder = await openFolder(work.root, splitPath(steps[0].path).parent);
  const add = (step: FileStep): Promise<boolean> =>
    orSkip(work, step, () =>
      folder === null ? Promise.reject(new Refusal('blocked')) : addFile(work, folder, step),
    );
  const files = steps.filter(({ twin }) => twin === undefined).reverse();
  const lanes = Array.from({ length: FILES_AT_ONCE }, async () => {
    for (let next = files.pop(); next !== undefined; next = files.pop())
      await add(next).catch((error: unknown) => {
        files.length = 0;
        throw error;
      });
  });
  // The folder must stay open until every lane has ended.
  await Promise.allSettled(lanes);
  await Promise.all(lanes);
  for (const step of steps) if (step.twin !== undefined) await add(step);
  if (folder !== null) await unlessRefused(folder.sync());
}

async function addFile(work: Work, folder: FileHandle, step: FileStep): Promise<void> {
  const { entry, journals, twin, replaces } = step;
  const all = [entry, ...journals];
  const removeDrafts = async (): Promise<void> => {
    for (const { name } of all) await remove(draftOf(folder, name));
  };
  const turn = work.naming;
  const named = Promise.withResolvers<void>();
  work.naming = Promise.all([turn, named.promise]);
  try {
    await removeDrafts();
    if (twin !== undefined) {
      if (!(await draftTwin(work, folder, entry, twin))) return void work.unlinked.push(step);
    } else if (entry.type === 'link') await draftLink(work, folder, entry);
    else for (const each of all) await draftFile(work, folder, step, each);
    await turn;
    const staysLinked =
      replaces && twin === undefined && journals.length === 0 && (await isLinkedAsDraft(folder, entry));
    if (!staysLinked && !(await takeNames(work, folder, step))) return;
  } finally {
    named.resolve();
    await removeDrafts();
  }
  const { tally } = work.state;
  tally[replaces ? 'replaced' : 'added'] += all.length;
  if (twin === undefined) for (const { bytes } of all) tally.bytes += bytes;
}

/** Whether the present file has other names, and equals its draft. To replace it would only break those links. */
async function isLinkedAsDraft(folder: FileHandle, entry: SavedEntry): Promise<boolean> {
  const found = await entryAt(folder, entry.name);
  if (found === null || found.nlink < 2n || !isAsSaved(found, entry)) return false;
  if (mayBeDatabase(entry.bytes) && (await journalsAt(folder, entry.name)).length > 0) return false;
  const describe = async (path: Buffer): Promise<string> => {
    await using file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    const [{ mode, uid, gid }, sum] = [await file.stat(), createHash('sha256')];
    for await (const chunk of file.createReadStream({ autoClose: false, highWaterMark: CHUNK_BYTES }))
      sum.update(chunk as Buffer);
    return [mode, uid, gid, sum.digest('hex')].join();
  };
  const both = [pathIn(folder.fd, entry.name), draftOf(folder, entry.name)].map(describe);
  return await Promise.all(both).then(
    ([present, draft]) => present === draft,
    () => false,
  );
}

async function draftFile(work: Work, folder: FileHandle, step: FileStep, entry: SavedEntry): Promise<void> {
  await using file = await open(draftOf(folder, entry.name), 'wx', 0o600);
  if (entry === step.entry && work.content !== null) await writeWithHoles(file, work.content);
  else if (entry.bytes > 0)
    await writeWithHoles(file, readStaged(work, childPath(splitPath(step.path).parent, entry.name), entry));
  await imitate(work, file, entry, 0);
  await setTime(file, entry);
  await file.sync();
}

/** Its errors have no code, so that they are not blamed on the host folder. */
async function* readStaged({ staged }: Work, path: string, { bytes }: SavedEntry): AsyncGenerator<Buffer> {
  const source = Buffer.concat([Buffer.from(staged), Buffer.from(`/${path}`, 'latin1')]);
  try {
    yield* createReadStream(source, { highWaterMark: Math.min(bytes, CHUNK_BYTES) });
  } catch (cause) {
    throw new Error(`Cannot read a file that restic has fetched: ${String(cause)}`, { cause });
  }
}

async function draftLink(work: Work, folder: FileHandle, entry: SavedEntry): Promise<void> {
  const draft = draftOf(folder, entry.name);
  await symlink(Buffer.from(entry.target ?? '', 'latin1'), draft).catch((error: unknown) => {
    throw hasCode(error, ['EPERM', 'ENOTSUP', 'ENOSYS']) ? new Refusal('no_links') : error;
  });
  await using made = await open(draft, O_PATH | constants.O_NOFOLLOW);
  if (!(await made.stat()).isSymbolicLink()) throw new Error('Another program has replaced a restored link');
  if (!(await unlessRefused(chown(pathOf(made.fd), entry.uid, entry.gid)))) work.state.tally.unowned += 1;
  await setTime(made, entry);
}

/** False if the twin has changed since the backup, or if the disk cannot link to it. */
async function draftTwin(work: Work, folder: FileHandle, entry: SavedEntry, twin: string): Promise<boolean> {
  const [{ parent, name }, draft] = [splitPath(twin), draftOf(folder, entry.name)];
  await using other = await openFolder(work.root, parent);
  if (other === null || (await entryAt(other, name)) === null) return false;
  try {
    await link(pathIn(other.fd, name), draft);
  } catch (error) {
    if (!hasCode(error, [...REFUSALS, 'EXDEV', 'EMLINK'])) throw error;
    work.state.tally.unlinked += 1;
    return false;
  }
  return isAsSaved(await lstat(draft, { bigint: true }), entry);
}

/** Whether a file still has its saved size and time. */
export function isAsSaved(found: BigIntStats | null, entry: SavedEntry): boolean {
  if (found?.isFile() !== true || found.size !== BigInt(entry.bytes)) return false;
  const offNs = found.mtimeNs - BigInt(entry.mtimeNs);
  return -SAME_TIME_NS < offNs && offNs < SAME_TIME_NS;
}

/**
 * A database leaves first and arrives last, so that no instant has it beside other journals than its own.
 * @returns false if another program has taken the name
 */
async function takeNames(work: Work, folder: FileHandle, step: FileStep): Promise<boolean> {
  const { entry, journals, replaces } = step;
  const [draft, place] = [draftOf(folder, entry.name), pathIn(folder.fd, entry.name)];
  if (!replaces && (await entryAt(folder, entry.name)) !== null) {
    await mustBeExact(folder, entry.name);
    return false;
  }
  const old = entry.type === 'file' && mayBeDatabase(entry.bytes) ? await journalsAt(folder, entry.name) : [];
  if (old.length + journals.length > 0) {
    if (replaces) await remove(place);
    if (replaces && old.length > 0) work.state.tally.inUse.push(step.path);
    await unlessRefused(folder.sync());
    for (const name of old) await clearJournal(work, folder, step, name);
    for (const { name } of journals) await takeFreeName(draftOf(folder, name), pathIn(folder.fd, name));
    await unlessRefused(folder.sync());
  }
  if (!replaces) return await takeFreeName(draft, place);
  await rename(draft, place);
  return true;
}

async function journalsAt(folder: FileHandle, database: string): Promise<readonly string[]> {
  const found: string[] = [];
  for (const name of journalNames(database)) {
    if ((await entryAt(folder, name))?.isFile() !== true) continue;
    if (mayBeJournal((await headOf(folder, name, 4)).toString('hex'))) found.push(name);
  }
  return found;
}

/** The journal of a missing database is kept, because it may have the last commits of one that was only moved. */
async function clearJournal(work: Work, folder: FileHandle, step: FileStep, name: string): Promise<void> {
  const found = await entryAt(folder, name);
  const isFromRestore = step.journals.some((each) => each.name === name && isAsSaved(found, each));
  if (step.replaces || isFromRestore || !found?.size) return await remove(pathIn(folder.fd, name));
  const aside = `${name.slice(0, 230)}.stray-${Date.now()}`;
  await rename(pathIn(folder.fd, name), pathIn(folder.fd, aside));
  work.state.tally.strays.push(childPath(splitPath(step.path).parent, aside));
}

/** False if another program has taken the name. */
async function takeFreeName(draft: Buffer, place: Buffer): Promise<boolean> {
  try {
    if (await unlessRefused(link(draft, place))) return true;
  } catch (error) {
    if (hasCode(error, ['EEXIST'])) return false;
    throw error;
  }
  // Without hard links, only a check comes close.
  if ((await lstat(place).catch(() => null)) !== null) return false;
  await rename(draft, place);
  return true;
}

/** A disk that ignores case finds "A.jpg" under the name "a.jpg". */
async function mustBeExact(folder: FileHandle, name: string): Promise<void> {
  if (!(await namesOf(folder)).includes(name)) throw new Refusal('name_taken');
}

async function mustOpen({ root }: Work, path: string): Promise<FileHandle> {
  const folder = await openFolder(root, path);
  if (folder === null) throw new Refusal('blocked');
  return folder;
}

async function imitate(work: Work, made: FileHandle, entry: SavedEntry, extraMode: number): Promise<void> {
  if (!(await unlessRefused(made.chown(entry.uid, entry.gid)))) work.state.tally.unowned += 1;
  await unlessRefused(Promise.try(() => writeXattrs(made.fd, entry.xattrs)));
  await unlessRefused(made.chmod(entry.mode | extraMode));
}

function setTime(made: FileHandle, { mtimeNs }: SavedEntry): Promise<boolean> {
  return unlessRefused(Promise.try(() => setMtime(made.fd, BigInt(mtimeNs))));
}

/** The same in each attempt, which therefore removes the draft that a crash has left. */
function draftName(name: string): string {
  return DRAFT_PREFIX + hash('sha256', name).slice(0, 16);
}

function draftOf(folder: FileHandle, name: string): Buffer {
  return pathIn(folder.fd, draftName(name));
}

async function remove(path: Buffer): Promise<void> {
  await unlessMissing(unlink(path));
}

/** False if the file system does not allow it. */
function unlessRefused(call: Promise<unknown>): Promise<boolean> {
  return call.then(
    () => true,
    (error: unknown) => (hasCode(error, REFUSALS) ? false : Promise.reject(error)),
  );
}
