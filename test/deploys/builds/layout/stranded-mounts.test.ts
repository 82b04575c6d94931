import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { mustKeepMounts } from '../../../../agent/lib/must-keep-mounts.ts';
import type { PlatformError } from '../../../../src/errors.ts';
import type { SlugRef } from '../../../../src/ledger/releases/release-types.ts';
import { FileBlobs } from '../../../api/file-blobs.ts';
import { tempDir } from '../../../helpers/temp-dir.ts';
import { FakeHost } from '../fake-host.ts';

const volumeAt = (path: string, links?: string[]) => ({
  volumes: new Map([['v', { name: 'data', mount: { type: 'web', path }, links }]]),
});
const container = (fields: object) => ({ containers: new Map([['web', { settings: {}, ...fields }]]) });
const varOf = (value: string, key = 'DATA') => ({ config: new Map([[key, { value: Buffer.from(value) }]]) });

test.each<[string, string, object, string | null]>([
  ['/app', '/srv/', volumeAt('/app/data'), '`kith volumes:mount data web:/srv/data -a shop`'],
  ['/app', '/srv', volumeAt('/srv/data'), null],
  ['/app', '/srv', volumeAt('/application'), null],
  ['/app', '/app/', volumeAt('/app/data'), null],
  ['/app', '/app/api', { ...volumeAt('/app/data'), ...varOf('/app/data') }, null],
  ['/app', '/app/api', { ...volumeAt('/app/data'), ...varOf('sqlite:////app/data/db') }, null],
  ['/app', '/app/api', { ...volumeAt('/app/data'), ...varOf('./app/data /app/database') }, 'a config var'],
  ['/app', '/srv', volumeAt('/app/media'), null],
  ['', '/app', volumeAt('/data'), null],
  ['/app', '/srv', { ...volumeAt('/app/data'), ...container({ settings: { workingDir: '/app' } }) }, null],
  ['/app', '/srv', { ...volumeAt('/app/data'), group: {} }, 'web:/srv/data'],
  ['/app', '/srv', { ...volumeAt('/app/data'), ...varOf('{}', 'KITH_COMPOSE') }, null],
  [
    '/app',
    '/srv',
    volumeAt('/kept', ['/app/db']),
    'use /srv/data/db, then run `kith volumes:mount data web:/srv/data',
  ],
  ['/app', '/srv', volumeAt('/srv/data', ['/app/db']), null],
  [
    '/app',
    '/srv',
    container({ privileges: [{ kind: 'folder', name: 'nas', path: '/app/in' }] }),
    '"nas" at /srv/in',
  ],
])('judges a WORKDIR that changes from "%s" to "%s": case %#', async (from, to, fields, cure) => {
  await using dir = await tempDir();
  const [blobs, localPeer] = [new FileBlobs(dir.path), new FakeHost()];
  const imageIn = async (WorkingDir: string): Promise<SlugRef> => {
    const rootfs = { diff_ids: [`sha256:${'a'.repeat(64)}`] };
    const config = JSON.stringify({
      os: 'linux',
      architecture: 'amd64',
      config: { WorkingDir, Env: ['MEDIA=/app/media'] },
      rootfs,
    });
    const blob = await blobs.write(Readable.from([Buffer.from(config)]));
    const plain = { commit: null, buildpack: null, source: null, processTypes: {} };
    return { ...blob, ...plain, arch: 'x64', stack: 'container', format: 'image' };
  };
  const { id, config } = localPeer.createApp('shop', fields);
  localPeer.rollback(id, await imageIn(from));
  const { signal } = new AbortController();
  const hint = await mustKeepMounts(
    { blobs, localPeer },
    { ...localPeer.app(id), config },
    await imageIn(to),
    signal,
    config,
  ).then(
    () => null,
    (error: PlatformError) => error.hint,
  );
  expect(hint).toEqual(cure === null ? null : expect.stringContaining(cure));
});
