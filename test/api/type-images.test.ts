import { randomUUID } from 'node:crypto';
import { expect, onTestFinished, test } from 'vitest';
import { mustFindApp } from '../../src/api/app.ts';
import { slugIdOf } from '../../src/api/deploys/slug.ts';
import { blobsInReach } from '../../src/hosts/blobs/reach.ts';
import type { BlobId, PeerId, ProcessType, VolumeId } from '../../src/ids.ts';
import { hostForVolume } from '../../src/deploys/images/image-hosts.ts';
import { FORMAT } from '../../src/ledger/format.ts';
import { mustFindRelease } from '../../src/api/deploys/release.ts';
import { slugForCommand } from '../../src/ledger/releases/type-images.ts';
import { wantedSlots } from '../../src/dynos/placement/wanted.ts';
import { startApi } from './harness.ts';
import { SLUG } from './slug.ts';

const idOf = (digit: string): BlobId => digit.repeat(64) as BlobId;

async function start() {
  const api = await startApi();
  onTestFinished(async () => await api[Symbol.asyncDispose]());
  const app = await api.deployedApp('blog');
  const current = () => mustFindRelease(mustFindApp(api.localPeer.view(), app), 'current');
  const release = (digits: Record<string, string | null>) => {
    const changes = Object.entries(digits).map(([type, digit]) => ({
      type: type as ProcessType,
      to:
        digit === null
          ? null
          : { image: { id: idOf(digit), bytes: 1, arch: 'x64', layers: [] }, command: '[]' },
    }));
    api.localPeer.write(
      { type: 'registry.release', app, changes },
      { user: 'ann@example.com', request: null },
    );
    return current().slug ?? SLUG;
  };
  const slots = () =>
    wantedSlots(api.localPeer.view()).map(({ type, slug, arch }) => `${type} ${slug[0]} ${arch}`);
  return { api, current, release, slots };
}

test('releasing or removing one type keeps the images of the others', async () => {
  const { api, release, slots } = await start();
  expect(Object.keys(release({ web: 'a' }).processTypes)).toEqual(['web']);
  release({ worker: 'b' });
  await api.call('PATCH', '/apps/blog/formation/worker', { quantity: 1 });
  release({ web: 'c' });
  expect(slots()).toEqual(['web c x64', 'worker b x64']);
  release({ web: null });
  expect(slots()).toEqual(['worker b x64']);
  release({ worker: null });
  expect(slots()).toEqual([]);
  expect(() => release({ worker: null })).toThrow('no process type "worker"');
});

test('keeps replaced images for rollback even if the web image stays the same', async () => {
  const { api, release } = await start();
  expect(slugIdOf(release({ web: 'a', worker: 'b' }))).not.toBe(slugIdOf(release({ worker: 'c' })));
  expect(blobsInReach(api.localPeer.view())).toContain(idOf('b'));
});

test('ties an image only to a host with Docker', async () => {
  const { api, release } = await start();
  api.localPeer.announce({ format: FORMAT });
  api.localPeer.announce({ peer: 'dock' as PeerId, name: 'dock', runtime: 'docker', format: FORMAT });
  const host = () =>
    hostForVolume(
      api.localPeer.view(),
      mustFindApp(api.localPeer.view(), 'blog'),
      api.localPeer.peers(),
      api.localPeer.self,
    );
  expect(host()).toBe(api.localPeer.self);
  release({ web: 'a' });
  expect(host()).toBe('dock');
  const app = mustFindApp(api.localPeer.view(), 'blog').id;
  const place = { peer: api.localPeer.self, copy: '0'.repeat(16) };
  api.localPeer.write(
    { type: 'volume.create', app, volume: randomUUID() as VolumeId, name: 'data', place },
    { user: 'ann@example.com', request: null },
  );
  const mounted = await api.call('PATCH', '/kith/apps/blog/volumes/data', {
    mount: { type: 'web', path: '/data' },
  });
  expect(mounted.body).toMatchObject({ message: expect.stringContaining('does not use Docker') as string });
});

test('the same images make no second release', async () => {
  const { current, release } = await start();
  release({ web: 'a', worker: 'b' });
  release({ worker: 'b' });
  expect(current().label).toBe('v4');
});

test('a one-off dyno gets the image of its command or type, or else that of web', async () => {
  const slug = (await start()).release({ clock: 'b', web: 'a' });
  expect(slugForCommand(slug, 'clock', 'run').id).toBe(idOf('b'));
  expect(slugForCommand(slug, 'sh', 'clock').id).toBe(idOf('b'));
  expect(slugForCommand(slug, 'sh', 'constructor')).toMatchObject({ id: idOf('a'), arch: 'x64' });
});
