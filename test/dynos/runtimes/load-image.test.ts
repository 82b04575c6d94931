import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import type { Engine } from '../../../agent/lib/docker/engine.ts';
import { loadImage } from '../../../agent/dynos/runtimes/docker/images/load-image.ts';
import type { BlobId } from '../../../src/ids.ts';
import { parseImageConfig } from '../../../src/lib/images/manifest.ts';
import { makeImage } from '../../helpers/images.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { keepBlob } from './slug.ts';

// A stand-in for Engine 28 with the containerd store, which Debian does not ship.
test('loads all layers if the Engine cannot describe the partial image', { tags: ['busybox'] }, async () => {
  await using dir = await tempDir('kith-load-');
  const image = await makeImage({});
  const path = join(dir.path, 'config.json');
  await writeFile(path, image.config);
  const layers = await Promise.all(image.layers.map((layer) => keepBlob(dir.path, gunzipSync(layer))));
  const Layers = parseImageConfig(image.config.toString()).rootfs.diff_ids;
  const loads: string[] = [];
  const engine = {
    info: async () => ({
      DockerRootDir: dir.path,
      Containerd: { Address: '/run/docker/containerd/containerd.sock' },
      DriverStatus: [['driver-type', 'io.containerd.snapshotter.v1']],
    }),
    listImages: async () => [{ Id: 'damaged' }, { Id: 'pulled' }],
    getImage: (name: string) => ({
      remove: async () => {},
      inspect: async () => {
        if (name === 'damaged') throw new Error('cannot read the configuration');
        return { RootFS: name === 'pulled' ? { Layers } : {} };
      },
    }),
    loadImage: async (body: Readable) => {
      loads.push((await text(body)).includes('oci-layout') ? 'partial' : 'whole');
      return Readable.from([]);
    },
  } as unknown as Engine;
  const slug = { id: 'a' as BlobId, path, layers, format: 'image' } as const;
  await loadImage({ engine, slug, tag: 'kith/image:a', signal: new AbortController().signal });
  expect(loads).toEqual(['partial', 'whole']);
});
