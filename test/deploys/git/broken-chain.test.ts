import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { globSync } from 'node:fs';
import { chmod, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { bundlesOfSlug } from '../../../src/ledger/releases/blobs-of-slug.ts';
import { MemoryMesh, peerId } from '../../hosts/blobs/memory-mesh.ts';
import { FakeHost } from '../builds/fake-host.ts';
import { rot } from '../../helpers/rot.ts';
import { openGitPeer, workingCopy, type GitPeer } from './git-peer.ts';

vi.setConfig({ testTimeout: 240_000 });

/** Peer `a` has taken one push that is large enough to build on. Peer `b` can fetch from it. */
async function startChain() {
  const parts = new AsyncDisposableStack();
  onTestFinished(() => parts.disposeAsync());
  const [host, mesh] = [new FakeHost(), new MemoryMesh()];
  const a = parts.use(await openGitPeer('a', host, mesh));
  const b = parts.use(await openGitPeer('b', host, mesh, ['a']));
  const copy = parts.use(await workingCopy());
  const app = host.createApp('blog');
  const slug = () => host.current(app.id).slug!;
  const push = async (peer: GitPeer): Promise<string> => {
    const commit = await copy.commit({});
    expect(await copy.git('push', peer.url(app), 'main')).toMatchObject({ status: 0 });
    return commit;
  };
  const refsOn = async (peer: GitPeer) => (await copy.git('ls-remote', peer.url(app))).output;
  await copy.commit({ Procfile: 'web: echo x', big: randomBytes(1_200_000).toString('hex') });
  await push(a);
  return { a, b, app, copy, slug, push, refsOn, base: slug().source! };
}

test('only a push that contains the latest commit replaces a lost history', async () => {
  const { a, b, app, copy, slug, push, base } = await startChain();
  const latest = await push(a);
  await a.blobs.remove(base);
  const stale = await copy.git('push', b.url(app), 'HEAD~:refs/heads/main');
  expect([stale.status === 0, slug().commit]).toEqual([false, latest]);
  await push(b);
  expect(bundlesOfSlug(slug())).toHaveLength(1);
  expect(stale.output).toContain(`contains commit ${latest.slice(0, 8)}`);
});

test('replaces a damaged bundle, and later needs it no more', async () => {
  const { a, b, push, refsOn, base, slug } = await startChain();
  await a.blobs.replicate(base, [peerId('b')], 1);
  await truncate(b.blobs.path(base), 1_100_000);
  expect(await refsOn(b)).toContain(slug().commit);
  const latest = await push(a);
  for (const peer of [a, b]) await peer.blobs.remove(base);
  expect(await refsOn(b)).toContain(latest);
});

test('does not build on a damaged bundle', async () => {
  const { a, b, push, refsOn, base } = await startChain();
  await truncate(a.blobs.path(base), 1_100_000);
  const latest = await push(a);
  expect(await refsOn(b)).toContain(latest);
});

test('does not build on a bundle whose bases are missing from a release', async () => {
  const { a, b, copy, slug, push, refsOn } = await startChain();
  await copy.commit({ more: randomBytes(1_200_000).toString('hex') });
  await push(a);
  Reflect.deleteProperty(slug(), 'sourceBases');
  const latest = await push(a);
  expect(await refsOn(b)).toContain(latest);
});

test.each([
  ['empty files', '{HEAD,config,refs/heads/main,objects/pack/*}', truncate],
  ['a rotten pack', 'objects/pack/*.pack', rot],
  ['a rotten ref', 'refs/heads/main', rot],
])('rebuilds a repository with %s, and keeps the damaged packs', async (_, pattern, harm) => {
  const { a, app, copy, slug, push, refsOn } = await startChain();
  const repo = join(a.dir, 'git', `${app.id}.git`);
  // A branch that no bundle can bring back.
  const git = (...args: string[]) =>
    execFileSync('git', ['--git-dir', repo, '-c', 'user.name=a', '-c', 'user.email=a@b', ...args], {
      input: '',
    })
      .toString()
      .trim();
  const sound = git('commit-tree', git('mktree'), '-m', 'draft');
  git('update-ref', 'refs/heads/draft', sound);
  for (const path of globSync(join(repo, pattern))) {
    await chmod(path, 0o600);
    await harm(path);
  }
  expect(await refsOn(a)).toContain(slug().commit);
  expect(git('rev-parse', 'refs/heads/draft')).toBe(sound);
  await push(a);
  expect(await copy.git('clone', a.url(app), 'clone')).toMatchObject({ status: 0 });
  expect(globSync(join(repo, 'damaged/*.pack'))).toHaveLength(pattern.includes('pack') ? 1 : 0);
});
