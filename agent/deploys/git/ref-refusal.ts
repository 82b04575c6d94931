/* Git checks a push's refs only after the hook, when the release already exists. So the hook asks first. */
import { randomUUID } from 'node:crypto';
import { text } from 'node:stream/consumers';
import { exitStatus, mustGit, spawnGit, tryGit } from './git-process.ts';
import type { Push, RefUpdate } from './push-hook.ts';

export const NOBODY = /^0+$/;

/** Why `update` cannot be a deploy branch. Null if it names a commit as a branch. */
export async function targetRefusal(repo: string, update: RefUpdate, push: Push): Promise<string | null> {
  const commit = await commitOf(repo, update, push);
  const name = update.ref.replace(/^refs\/\w+\//, '');
  if (commit === null) return `${name} must point to a commit.`;
  if (commit === update.new && update.ref.startsWith('refs/heads/')) return null;
  return `a tag cannot become ${name}. To deploy its commit, run \`${pushCommand(commit, name)}\``;
}

/** Follows tags. Null for a tree, a blob or a deletion. */
export function commitOf(repo: string, update: RefUpdate, { quarantine }: Push): Promise<string | null> {
  return tryGit(repo, ['rev-parse', '--verify', '--quiet', `${update.new}^{commit}`], quarantine);
}

/** Unlike `v2^{commit}:main`, it works in every shell, and before the branch exists. */
export function pushCommand(commit: string, branch: string): string {
  return `git push kith ${commit.slice(0, 12)}:refs/heads/${branch}`;
}

/** Why git would refuse one of the refs, from a transaction that it prepares and aborts. Needs the app's lock. */
export async function refRefusal(repo: string, push: Push): Promise<string | null> {
  const { updates, quarantine } = push;
  const refused = (reason: string): string =>
    `git would refuse a part of it: ${reason}. Correct that ref or leave it out, and push again.`;
  // Only receive-pack has this rule.
  const odd = updates.find(({ ref }) => !/^refs\/[^/]+\/./.test(ref));
  if (odd !== undefined) return refused(`"${odd.ref}" is not a valid name`);
  // One transaction cannot both free a name and use it, so such a ref is tried in an empty folder.
  const [freed, aside] = [await freedByDeletions(repo, push), `/${randomUUID()}`];
  const nameOf = (ref: string): string => (freed.has(ref) ? ref.replace(/^refs\/[^/]+/, `$&${aside}`) : ref);
  const git = spawnGit(repo, ['-c', 'core.fsync=none', 'update-ref', '--stdin', '-z'], {
    quarantine,
    stdio: ['pipe', 'ignore', 'pipe'],
  });
  const lines = updates.map((update) => `update ${nameOf(update.ref)}\0${update.new}\0${update.old}\0`);
  // Git stops reading at the first bad line.
  git.stdin?.on('error', () => undefined).end(`start\0${lines.join('')}prepare\0abort\0`);
  const [status, said] = await Promise.all([exitStatus(git), git.stderr === null ? '' : text(git.stderr)]);
  if (status === 0) return null;
  const [reason = ''] = said.replaceAll(`${repo}/`, '').replaceAll(aside, '').split('\n');
  return refused(reason.replace(/^(?:fatal|error): (?:prepare: )?|\.$/g, ''));
}

/** The new refs for which the push makes way, as when `a` becomes `a/b`. Git deletes first, unless the push is atomic. */
async function freedByDeletions(repo: string, { updates, isAtomic }: Push): Promise<ReadonlySet<string>> {
  const deleted = new Set(updates.filter((each) => NOBODY.test(each.new)).map(({ ref }) => ref));
  if (isAtomic || deleted.size === 0) return new Set();
  const existing = (await mustGit(repo, ['for-each-ref', '--format=%(refname)'])).split('\n');
  const isFreed = (ref: string): boolean => {
    const inTheWay = existing.filter((each) => each.startsWith(`${ref}/`) || ref.startsWith(`${each}/`));
    return inTheWay.length > 0 && inTheWay.every((each) => deleted.has(each));
  };
  return new Set(updates.flatMap(({ old, ref }) => (NOBODY.test(old) && isFreed(ref) ? ref : [])));
}
