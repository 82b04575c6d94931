import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { replaceFile } from '../../../outside/replace.ts';
import type { PushedCommit } from '../../../src/ledger/releases/latest-push.ts';
import { exists } from '../../lib/files/disk.ts';
import { loadHistory, type FetchBundle, type HistoryStore } from './bundles.ts';
import { mustGit, outputOf, tryGit, type Quarantine } from './git-process.ts';
import { staleEntries } from '../../lib/files/stale-entries.ts';
import { mendRepo } from './mend-repo.ts';

/** The branches that are built when they are pushed. */
export const DEPLOY_REFS: readonly string[] = ['refs/heads/main', 'refs/heads/master'];

/** Uploads do not hold the app's lock, so only age shows that their files are abandoned. */
const LEFTOVER_MS = 24 * 3_600_000;
/** Each push adds a pack. This is git's default for `gc.autoPackLimit`. */
const PACKS_MAX = 50;

// Overrides the pushed .gitattributes, so that a build gets every file unchanged.
const ATTRIBUTES = '* -export-ignore -export-subst\n';

const CONFIG = '[core]\n\trepositoryformatversion = 0\n\tfilemode = true\n\tbare = true\n';

/** Creates a bare repository, or restores the files without which git rejects one. Not safe for concurrent calls. */
export async function ensureRepo(path: string): Promise<void> {
  const read = (name: string): Promise<string> => readFile(join(path, name), 'utf8').catch(() => '');
  for (const folder of ['info', 'objects/info', 'objects/pack', 'refs/heads', 'refs/tags'])
    await mkdir(join(path, folder), { recursive: true, mode: 0o700 });
  for (const [name, text] of Object.entries({ config: CONFIG, 'info/attributes': ATTRIBUTES }))
    if ((await read(name)) !== text) await replaceFile(join(path, name), text);
  const head = await read('HEAD');
  if (DEPLOY_REFS.some((ref) => head === `ref: ${ref}\n`)) return;
  const packed = await read('packed-refs');
  const branch = DEPLOY_REFS.find((ref) => existsSync(join(path, ref)) || packed.includes(` ${ref}\n`));
  await replaceFile(join(path, 'HEAD'), `ref: ${branch ?? 'refs/heads/main'}\n`);
}

/**
 * Moves the app's branch to where the ledger has it, fetching bundles only if the branch differs.
 * The caller must hold the app's lock.
 */
export async function refreshRepo(
  store: HistoryStore,
  latest: PushedCommit | null,
  fetch: FetchBundle,
  isDoubted: boolean,
): Promise<void> {
  const { repo } = store;
  await forgetLocks(repo);
  await forgetTornRefs(repo);
  await mendRepo(repo, isDoubted);
  await forgetShallow(repo);
  if (latest === null) return;
  const heads = (await mustGit(repo, ['for-each-ref', '--format=%(objectname)', ...DEPLOY_REFS])).split('\n');
  if (heads.includes(latest.commit)) return;
  // A stored release may name an annotated tag, which cannot be a branch.
  const commit = `${latest.commit}^{commit}`;
  const known = await tryGit(repo, ['rev-parse', '--verify', '--quiet', commit]);
  if (known !== null && heads.includes(known)) return;
  const ref = await loadHistory(store, latest.bundles, fetch);
  await mustGit(repo, ['update-ref', ref, commit]);
  await mustGit(repo, ['symbolic-ref', 'HEAD', ref]);
}

/**
 * Removes lock files left by a killed git or a crashed host, which would block every later push. This is safe because
 * git changes refs only under the app's lock, which the caller holds.
 */
async function forgetLocks(repo: string): Promise<void> {
  const refs = await readdir(join(repo, 'refs'), { recursive: true });
  const names = [...(await readdir(repo)), ...refs.map((name) => join('refs', name))];
  // Ref names cannot end in `.lock`.
  for (const name of names) if (name.endsWith('.lock')) await rm(join(repo, name), { force: true });
}

/** A power cut can leave a ref file empty. Git then neither updates that ref nor walks the history. */
async function forgetTornRefs(repo: string): Promise<void> {
  for (const entry of await readdir(join(repo, 'refs'), { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isDirectory()) continue;
    if (!entry.isFile() || !/^[0-9a-f]{40}/.test(await readFile(path, 'utf8'))) await rm(path);
  }
}

/** Whether a push from a shallow clone has left commits without their parents. */
export async function isShallow(repo: string): Promise<boolean> {
  return exists(join(repo, 'shallow'));
}

/**
 * Deletes the refs that a shallow push moved. Otherwise a later full push would fail, because its client omits the
 * history that these refs imply.
 */
async function forgetShallow(repo: string): Promise<void> {
  if (!(await isShallow(repo))) return;
  const roots = (await readFile(join(repo, 'shallow'), 'utf8')).split('\n').filter((line) => line !== '');
  const containing = roots.flatMap((root) => ['--contains', root]);
  const refs = await mustGit(repo, ['for-each-ref', '--format=%(refname)', ...containing]);
  for (const ref of refs.split('\n').filter((line) => line !== ''))
    await mustGit(repo, ['update-ref', '-d', ref]);
  await rm(join(repo, 'shallow'), { force: true });
}

/** The commit's tree as a tar stream. */
export function archiveOf(repo: string, commit: string, quarantine: Quarantine, prefix = ''): Readable {
  return outputOf(repo, ['archive', '--format=tar', `--prefix=${prefix}`, commit], quarantine);
}

/** Removes what interrupted pushes left behind, and reports whether the packs should be merged. */
export async function sweepRepo(repo: string): Promise<{ readonly needsGc: boolean }> {
  const packs = join(repo, 'objects', 'pack');
  for (const dir of [join(repo, 'objects'), packs]) {
    for (const name of await staleEntries(dir, /^(?:\.?tmp[_-]|incoming-)/, LEFTOVER_MS))
      await rm(join(dir, name), { recursive: true, force: true });
  }
  const count = (await readdir(packs).catch(() => [])).filter((name) => name.endsWith('.pack')).length;
  return { needsGc: count > PACKS_MAX };
}
