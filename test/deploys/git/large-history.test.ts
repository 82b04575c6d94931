import { randomBytes } from 'node:crypto';
import { mkdir, readdir, stat, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { basesToKeep } from '../../../src/hosts/blobs/bundle-chain.ts';
import { blobsInReach } from '../../../src/hosts/blobs/reach.ts';
import { latestPush, releasedAgain } from '../../../src/ledger/releases/latest-push.ts';
import { MemoryMesh } from '../../hosts/blobs/memory-mesh.ts';
import { FakeHost } from '../builds/fake-host.ts';
import { appId, blobId, clusterWithApp, slugOf } from '../../ledger/builders.ts';
import { openGitPeer, workingCopy } from './git-peer.ts';

vi.setConfig({ testTimeout: 240_000 });

const MIB = 1024 ** 2;

test('stores only new commits, unless the history was rewritten', async () => {
  const [host, mesh] = [new FakeHost(), new MemoryMesh()];
  await using a = await openGitPeer('a', host, mesh);
  await using b = await openGitPeer('b', host, mesh, ['a']);
  const app = host.createApp('blog');
  await using copy = await workingCopy();
  const pushTo = async (peer: typeof a) => {
    expect(await copy.git('push', '--force', peer.url(app), 'HEAD:refs/heads/main')).toMatchObject({
      status: 0,
    });
    const { source, sourceBases = [] } = host.current(app.id).slug!;
    return { bases: sourceBases.length, isSmall: (await stat(peer.blobs.path(source!))).size < 2_000 };
  };
  await copy.commit({ Procfile: 'web: echo x', big: randomBytes(1_200_000).toString('hex') });
  expect(await pushTo(a)).toEqual({ bases: 0, isSmall: false });
  await copy.git('commit', '--amend', '-m', 'rewritten');
  expect(await pushTo(a)).toEqual({ bases: 0, isSmall: false });
  for (const note of ['one', 'two']) {
    await copy.commit({ note });
    expect(await pushTo(a)).toEqual({ bases: 1, isSmall: true });
  }
  await using clone = await workingCopy();
  await clone.git('pull', b.url(app), 'main');
  expect(await clone.git('log', '--format=%H')).toEqual(await copy.git('log', '--format=%H'));
});

test('rejects a commit above the size limit before storing or unpacking it', async () => {
  const host = new FakeHost();
  await using peer = await openGitPeer('a', host, new MemoryMesh());
  await using copy = await workingCopy();
  await copy.commit({ a: 'x'.repeat(8 * MIB) });
  const blob = (await copy.git('rev-parse', 'HEAD:a')).output.trim();
  const copies = Array.from({ length: 128 }, (_, n) => ['--cacheinfo', `100644,${blob},copy-${n}`]);
  await copy.git('update-index', '--add', ...copies.flat());
  await copy.git('commit', '-q', '-m', 'copies');
  const { output } = await copy.git('push', peer.url(host.createApp('blog')), 'main');
  expect(output).toContain('take 1032 MiB, and the limit is 1024 MiB. Remove large files, such as a (8 MiB)');
  expect(peer.blobs.list()).toEqual([]);
});

test('collection removes only the repositories of destroyed apps', async () => {
  const host = new FakeHost();
  await using peer = await openGitPeer('a', host, new MemoryMesh());
  await using copy = await workingCopy();
  const [kept, gone] = [host.createApp('kept'), host.createApp('gone', { destroyed: true })];
  for (const app of [kept, gone]) await copy.git('ls-remote', peer.url(app));
  await peer.collect();
  expect((await readdir(join(peer.dir, 'git'))).filter((name) => name.endsWith('.git'))).toEqual([
    `${kept.id}.git`,
  ]);
});

test('a chain stays short over thousands of pushes', () => {
  let chain = [500 * MIB];
  for (let n = 0; n < 5_000; n += 1) {
    const kept = basesToKeep(chain);
    chain = [...chain.slice(0, kept), chain.slice(kept).reduce((a, b) => a + b, 200_000)];
    expect(chain.length).toBeLessThan(14);
  }
});

test('retains the bundles that the latest history builds on', () => {
  const peer = clusterWithApp(1)[0]!;
  const slug = { ...slugOf('one'), source: blobId('tip'), sourceBases: [blobId('base')] };
  peer.run({ type: 'release.deploy', app: appId(1), slug, description: '' });
  expect(blobsInReach(peer.view)).toContain(blobId('base'));
});

test('releasing an earlier slug again leaves the branch at the latest push', () => {
  const peer = clusterWithApp(1)[0]!;
  const app = () => peer.view.apps.get(appId(1))!;
  const deploy = { type: 'release.deploy', app: appId(1), description: '' } as const;
  const slugs = ['a', 'b', 'c'].map((n) => ({ ...slugOf(n), commit: n, source: blobId(`git ${n}`) }));
  for (const slug of slugs) peer.run({ ...deploy, slug });
  peer.run({ ...deploy, slug: releasedAgain(app(), slugs[0]!) });
  expect(latestPush(app())?.commit).toBe('c');
});

test('collection removes the remains of old pushes, and keeps the history and running uploads', async () => {
  const host = new FakeHost();
  await using peer = await openGitPeer('a', host, new MemoryMesh());
  await using copy = await workingCopy();
  const app = host.createApp('blog');
  await copy.commit({ a: 'x' });
  await copy.git('push', peer.url(app), 'main:topic');
  const objects = join(peer.dir, 'git', `${app.id}.git`, 'objects');
  const list = async () => (await readdir(objects, { recursive: true })).sort();
  const history = await list();
  for (const name of ['tmp_objdir-incoming-a', 'incoming-a', 'pack/tmp_pack_a'])
    await mkdir(join(objects, name));
  for (const name of await list()) await utimes(join(objects, name), 0, 0);
  await mkdir(join(objects, 'tmp_objdir-incoming-b'));
  await peer.collect();
  expect(await list()).toEqual([...history, 'tmp_objdir-incoming-b']);
});
