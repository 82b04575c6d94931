/*
 * Takes damaged parts out of a repository, so that its bundles or the next push can restore them. Branches that were
 * never deployed have no bundle. So nothing is deleted: the files and a list of the dropped refs go to `damaged/`.
 */
import { createHash } from 'node:crypto';
import { createReadStream, existsSync } from 'node:fs';
import { appendFile, readdir, rm, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createInflate } from 'node:zlib';
import { UNTIL_STUCK, type RunError } from '../../../outside/run.ts';
import { makeFolderDurably, moveDurably, syncFolder } from '../../../outside/replace.ts';
import { mustGit, runGit, tryGit } from './git-process.ts';

/** A repository up to this size is read at every use, which takes some milliseconds. */
const SMALL_BYTES = 8 * 1024 ** 2;
const SMALL_FILES = 200;
const SHA1_BYTES = 20;
const LOOSE = /^[0-9a-f]{2}\/[0-9a-f]{38}$/;
/** These end with the SHA-1 of their other bytes. */
const SUMMED = /^(?:pack\/pack-\w+\.(?:pack|idx|rev|bitmap)|info\/commit-graph)$/;

type ObjectFile = { readonly name: string; readonly path: string; readonly size: number };

/**
 * The caller must hold the app's lock.
 * @param isDoubted also reads a large repository, and looks for missing objects
 */
export async function mendRepo(repo: string, isDoubted: boolean): Promise<void> {
  const files = await objectFiles(join(repo, 'objects'));
  const isSmall =
    files.length <= SMALL_FILES && files.reduce((sum, { size }) => sum + size, 0) <= SMALL_BYTES;
  if (!isDoubted && !isSmall) return;
  const damaged: string[] = [];
  for (const file of files)
    if (!(await isWhole(file))) damaged.push(file.path.replace(/\.(?:pack|idx)$/, '.'));
  for (const { path } of files) if (damaged.some((stem) => path.startsWith(stem))) await setAside(repo, path);
  if (!isDoubted && damaged.length === 0) return;
  // The graph would vouch for commits that are gone.
  await rm(join(repo, 'objects', 'info', 'commit-graph'), { force: true });
  if (!(await isConnected(repo, '--all'))) await dropBrokenRefs(repo);
}

async function objectFiles(objects: string): Promise<readonly ObjectFile[]> {
  const files: ObjectFile[] = [];
  // The other folders belong to uploads, which do not hold the lock.
  for (const folder of (await readdir(objects)).filter((name) => /^(?:[0-9a-f]{2}|pack|info)$/.test(name))) {
    for (const entry of await readdir(join(objects, folder))) {
      const [name, path] = [`${folder}/${entry}`, join(objects, folder, entry)];
      if (LOOSE.test(name) || SUMMED.test(name)) files.push({ name, path, size: (await stat(path)).size });
    }
  }
  return files;
}

async function isWhole({ name, path, size }: ObjectFile): Promise<boolean> {
  const sum = createHash('sha1');
  const add = async (chunks: AsyncIterable<Buffer>): Promise<void> => {
    for await (const chunk of chunks) sum.update(chunk);
  };
  try {
    if (LOOSE.test(name)) {
      await pipeline(createReadStream(path), createInflate(), add);
      return sum.digest('hex') === name.replace('/', '');
    }
    if (size <= SHA1_BYTES) return false;
    await add(createReadStream(path, { end: size - SHA1_BYTES - 1 }));
    return sum.digest().equals(await buffer(createReadStream(path, { start: size - SHA1_BYTES })));
  } catch (error) {
    if (/^(?:Z_|EIO$)/.test((error as NodeJS.ErrnoException).code ?? '')) return false;
    throw error;
  }
}

async function dropBrokenRefs(repo: string): Promise<void> {
  const list = ['for-each-ref', '--format=%(refname)'];
  const packed = join(repo, 'packed-refs');
  if (!(await succeeds(repo, list)) && existsSync(packed)) await setAside(repo, packed);
  for (const ref of (await mustGit(repo, list)).split('\n')) {
    if (ref === '' || (await isConnected(repo, ref))) continue;
    const line = `${await tryGit(repo, ['rev-parse', ref])} ${ref}\n`;
    await appendFile(await inDamaged(repo, 'refs'), line, { flush: true });
    await syncFolder(join(repo, 'damaged'));
    await mustGit(repo, ['update-ref', '-d', ref]);
  }
}

function isConnected(repo: string, start: string): Promise<boolean> {
  return succeeds(repo, ['rev-list', '--objects', '--quiet', start]);
}

/** Throws if git is killed, for example for lack of memory. That says nothing about the repository. */
async function succeeds(repo: string, args: readonly string[]): Promise<boolean> {
  return await runGit(repo, args, { ...UNTIL_STUCK, stdio: 'ignore' }).then(
    () => true,
    (error: RunError) => {
      if (error.status === null) throw error;
      return false;
    },
  );
}

async function setAside(repo: string, path: string): Promise<void> {
  await moveDurably(path, await inDamaged(repo, basename(path)));
}

async function inDamaged(repo: string, name: string): Promise<string> {
  await makeFolderDurably(join(repo, 'damaged'));
  return join(repo, 'damaged', name);
}
