/*
 * An app's history travels as a chain of git bundles. The first starts at the root commit, and each further one holds
 * only the commits since the one before. https://git-scm.com/docs/gitformat-bundle
 */
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import { UNTIL_STUCK } from '../../../outside/run.ts';
import { basesToKeep } from '../../../src/hosts/blobs/bundle-chain.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { BlobId } from '../../../src/ids.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import { removeIfDamaged } from '../../lib/files/remove-if-damaged.ts';
import { outputOf, runGit, tryGit, type Quarantine } from './git-process.ts';
import { canBeBundleBase } from '../../../src/previous-release.ts';

export type Tip = { readonly commit: string; readonly ref: string };
/** `base` is the commit that the bundle builds on, and `packAt` the offset of its pack. */
type Header = Tip & { readonly base: string | null; readonly packAt: number };

export type HistoryStore = {
  readonly repo: string;
  readonly blobs: Pick<Blobs, 'has' | 'path' | 'remove' | 'write'>;
};
/** Downloads a bundle unless this peer has it. */
export type FetchBundle = (bundle: BlobId) => Promise<void>;

const HEADER = /^# v2 git bundle\n(?:-(\w+).*\n)?(\w+) (refs\/heads\/(?:main|master))\n/;

/**
 * Stores the history of a push. `git bundle` cannot do this, because no ref exists while a push is in quarantine.
 * @param earlier the chain of the previous push
 */
export async function storeHistory(
  { repo, blobs }: HistoryStore,
  { commit, ref }: Tip,
  quarantine: Quarantine,
  earlier: readonly BlobId[],
): Promise<{ readonly bundle: BlobId; readonly bundleBases: readonly BlobId[] }> {
  // A base may serve for years, and nothing else reads this copy.
  for (const id of earlier) await removeIfDamaged(blobs, id);
  const held = earlier.every((id) => blobs.has(id)) ? earlier : [];
  const sizes = await Promise.all(held.map(async (id) => (await stat(blobs.path(id))).size));
  const bundleBases: BlobId[] = [];
  let base: string | null = null;
  for (const id of held.slice(0, basesToKeep(sizes))) {
    const tip = await headerOf(blobs.path(id));
    // A stored slug may lack its bases.
    if (tip === null || tip.base !== base) break;
    // Commits that a forced push removed must leave the chain.
    if (!(await isAncestor(repo, tip.commit, commit, quarantine))) break;
    if (!canBeBundleBase(await tryGit(repo, ['cat-file', '-t', tip.commit], quarantine))) break;
    bundleBases.push(id);
    base = tip.commit;
  }
  const header = `# v2 git bundle\n${base === null ? '' : `-${base} base\n`}${commit} ${ref}\n\n`;
  const input = `${commit}\n${base === null ? '' : `^${base}\n`}`;
  const args = ['pack-objects', '--revs', '--thin', '--stdout', '--quiet'];
  const { id } = await blobs.write(outputOf(repo, args, quarantine, { header, input }));
  return { bundle: id, bundleBases };
}

/**
 * Adds the commits of a chain that the repository lacks, and returns the branch of the last bundle. A lost bundle does
 * no harm if the repository has its commits.
 */
export async function loadHistory(
  store: HistoryStore,
  chain: readonly BlobId[],
  fetch: FetchBundle,
): Promise<string> {
  const failures: unknown[] = [];
  let ref: string | null = null;
  for (const id of chain) {
    ref = await loadBundle(store, id, fetch).catch((error: unknown) => {
      failures.push(error);
      return null;
    });
  }
  if (ref === null) throw failures[0];
  return ref;
}

async function loadBundle({ repo, blobs }: HistoryStore, id: BlobId, fetch: FetchBundle): Promise<string> {
  await fetch(id);
  try {
    return await unbundle(repo, blobs.path(id));
  } catch (error) {
    await removeIfDamaged(blobs, id);
    if (blobs.has(id)) throw error;
    await fetch(id);
    return await unbundle(repo, blobs.path(id));
  }
}

async function unbundle(repo: string, path: string): Promise<string> {
  const header = await headerOf(path);
  if (header === null) throw new PlatformError('internal', `"${path}" is not a git bundle of a branch`);
  const { base, commit, ref, packAt } = header;
  if (await hasWholeHistory(repo, commit)) return ref;
  if (base !== null && !(await hasWholeHistory(repo, base)))
    throw new PlatformError('unavailable', `The commits up to ${base.slice(0, 8)} are missing`);
  // `git bundle unbundle` would refuse a base that is a tag, and before Git 2.40 one that no ref leads to.
  await using input = createReadStream(path, { start: packAt });
  await runGit(repo, ['index-pack', '--stdin', '--fix-thin'], { ...UNTIL_STUCK, input });
  return ref;
}

/** A commit counts as its own ancestor. */
export async function isAncestor(
  repo: string,
  ancestor: string,
  commit: string,
  quarantine: Quarantine,
): Promise<boolean> {
  return (await tryGit(repo, ['merge-base', '--is-ancestor', ancestor, commit], quarantine)) !== null;
}

/** Whether the commit and all its ancestors are available. Clones made with `--depth` lack some. */
export async function hasWholeHistory(
  repo: string,
  commit: string,
  quarantine?: Quarantine,
): Promise<boolean> {
  return (
    (await tryGit(repo, ['rev-list', '--objects', '--quiet', commit, '--not', '--all'], quarantine)) !== null
  );
}

async function headerOf(path: string): Promise<Header | null> {
  const start = await buffer(createReadStream(path, { end: 1024 }));
  const [, base = null, commit, ref] = HEADER.exec(start.toString()) ?? [];
  return commit === undefined || ref === undefined
    ? null
    : { base, commit, ref, packAt: start.indexOf('\n\n') + 2 };
}
