import { createHash } from 'node:crypto';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseLayerWish } from '../../../agent/deploys/builds/buildpacks/layer-wish.ts';
import type { Sandbox } from '../../../agent/deploys/builds/sandbox/sandbox.ts';
import type { PeerId } from '../../../src/ids.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { MemoryMesh } from '../../hosts/blobs/memory-mesh.ts';
import { openBuildPeer, writeFiles, type BuildPeer, type Files } from './build-peer.ts';

// A fake bundled buildpack whose layer reveals its key and how often it was built.
const PACKS: Files = {
  'lib/output.sh': '',
  'nodejs/bin/detect': '#!/bin/sh\necho Layered',
  'nodejs/bin/layers': '#!/bin/sh\necho "asking for a layer" >&2\necho ".kith/rt $(cat "$1/version")"',
  'nodejs/bin/make-layer': `#!/bin/sh
    echo "making $1; cached: $(ls "$3")"
    mkdir "$2/bin"; echo "I am $1" >"$2/bin/rt"; chmod 700 "$2/bin/rt"`,
  'nodejs/bin/compile': `#!/bin/sh
    cat "$1/.kith/rt/bin/rt"
    { echo poison >"$1/.kith/rt/bin/rt"; echo poison >"$1/.kith/rt/more"; } 2>/dev/null
    echo own >"$1/.kith/own"`,
};
const APP: Files = { Procfile: 'web: echo x', 'package.json': '{}', version: 'rt-1' };

async function openLayeredPeer(dir: string, sandbox?: Sandbox): Promise<BuildPeer> {
  await writeFiles(dir, PACKS);
  return await openBuildPeer({ buildpacksDir: dir, ...(sandbox === undefined ? {} : { sandbox }) });
}

test('builds a layer once and shares it between apps, outside their slugs', async () => {
  await using packs = await tempDir();
  await using peer = await openLayeredPeer(packs.path);
  const [one, two] = [peer.localPeer.createApp('one'), peer.localPeer.createApp('two')];
  const first = await peer.build(one, APP);
  expect(first.output).toContain('asking for a layer\nmaking rt-1; cached: \nI am rt-1\n');
  const second = await peer.build(two, APP);
  expect(second.output).not.toContain('making');
  const slug = peer.localPeer.current(one.id).slug;
  expect(slug?.layers).toHaveLength(1);
  expect(slug?.arch).toBe('any');
  expect(peer.localPeer.current(two.id).slug?.layers).toEqual(slug?.layers);
  const root = await peer.slug(two);
  expect((await readdir(join(root, '.kith'))).sort()).toEqual(['own', 'rt']);
  expect(await readdir(join(root, '.kith/rt'))).toEqual(['bin']);
});

test("keeps a build's changes to a layer out of other builds and slugs", async () => {
  await using packs = await tempDir();
  await using peer = await openLayeredPeer(packs.path);
  const app = peer.localPeer.createApp('one');
  await peer.build(app, APP);
  expect((await peer.build(app, APP)).output).toContain('I am rt-1\n');
  expect(await readFile(join(await peer.slug(app), '.kith/rt/bin/rt'), 'utf8')).toBe('I am rt-1\n');
});

test('copies the layer when bubblewrap is unavailable, and still excludes it from the slug', async () => {
  await using packs = await tempDir();
  const uid = process.getuid?.() === 0 ? 65_534 : null;
  await using peer = await openLayeredPeer(packs.path, { kind: 'none', uid });
  const hash = createHash('sha256').update(peer.dir).digest('hex').slice(0, 16);
  await using _ = {
    [Symbol.asyncDispose]: () => rm(`/var/tmp/kith-builds-${hash}`, { recursive: true, force: true }),
  };
  const app = peer.localPeer.createApp('one');
  for (let round = 0; round < 2; round += 1) {
    const { output } = await peer.build(app, APP);
    expect(output).toContain('I am rt-1\n');
    const root = await peer.slug(app);
    expect(await readdir(join(root, '.kith/rt'))).toEqual(['bin']);
    expect(await readFile(join(root, '.kith/rt/bin/rt'), 'utf8')).toBe('I am rt-1\n');
  }
});

test('builds a new layer for a different key', async () => {
  await using packs = await tempDir();
  await using peer = await openLayeredPeer(packs.path);
  const app = peer.localPeer.createApp('one');
  await peer.build(app, APP);
  const before = peer.localPeer.current(app.id).slug?.layers;
  expect((await peer.build(app, { ...APP, version: 'rt-2' })).output).toContain('I am rt-2\n');
  expect(peer.localPeer.current(app.id).slug?.layers).not.toEqual(before);
});

test('repacks a layer to the same bytes after its blob was collected', async () => {
  await using packs = await tempDir();
  await using peer = await openLayeredPeer(packs.path);
  const app = peer.localPeer.createApp('one');
  await peer.build(app, APP);
  const layers = peer.localPeer.current(app.id).slug?.layers ?? [];
  for (const { id } of layers) await peer.blobs.remove(id);
  expect((await peer.build(app, APP)).output).not.toContain('making');
  expect(peer.localPeer.current(app.id).slug?.layers).toEqual(layers);
  for (const { id } of layers) expect(peer.blobs.has(id)).toBe(true);
});

test('restores a damaged layer from its blob', async () => {
  await using packs = await tempDir();
  await using peer = await openLayeredPeer(packs.path);
  const app = peer.localPeer.createApp('one');
  await peer.build(app, APP);
  const [root = ''] = (await readdir(peer.dir, { recursive: true })).filter((path) =>
    path.endsWith('rt@rt-1'),
  );
  const at = (name: string): string => join(peer.dir, root, name);

  await writeFile(at('app/.kith/rt/bin/rt'), '');
  const { output } = await peer.build(app, APP);
  expect(output).toContain('I am rt-1\n');
  expect(output).not.toContain('making');
});

test("rejects a symlink at a layer's path without following it", async () => {
  await using packs = await tempDir();
  await using elsewhere = await tempDir();
  await using peer = await openLayeredPeer(packs.path);
  await writeFiles(packs.path, {
    'nodejs/bin/compile': `#!/bin/sh\nmv "$1/.kith" "$1/gone"; ln -s ${elsewhere.path} "$1/.kith"`,
  });
  const app = peer.localPeer.createApp('one');
  const { outcome, output } = await peer.build(app, APP);
  expect(outcome.status).toBe('failed');
  expect(output).toContain('Cannot use ".kith" in the app: it is not a folder');
  expect(await readdir(elsewhere.path)).toEqual([]);
});

test('fails the build with the output of a failed make-layer', async () => {
  await using packs = await tempDir();
  await using peer = await openLayeredPeer(packs.path);
  await writeFiles(packs.path, { 'nodejs/bin/make-layer': '#!/bin/sh\necho "no network"\nexit 1' });
  const app = peer.localPeer.createApp('one');
  const { output } = await peer.build(app, APP);
  expect(output).toContain(
    'no network\n !     Push rejected, failed to build the layer "rt-1" for .kith/rt.\n',
  );
});

test('replicates layers before the release', async () => {
  await using packs = await tempDir();
  await writeFiles(packs.path, PACKS);
  const mesh = new MemoryMesh();
  await using other = await openBuildPeer({}, mesh, 'b');
  await using peer = await openBuildPeer(
    { buildpacksDir: packs.path, peersForReplication: () => ['b' as PeerId] },
    mesh,
  );
  const app = peer.localPeer.createApp('one');
  expect((await peer.build(app, APP)).output).toContain('2 peers hold the slug');
  const slug = peer.localPeer.current(app.id).slug!;
  for (const { id } of [...slug.layers!, slug]) expect(other.blobs.has(id)).toBe(true);
});

test('accepts only a .kith folder and a simple key in a layer request', () => {
  expect(parseLayerWish('nodejs', '.kith/node node-24.1.0-x64')).toMatchObject({
    path: '.kith/node',
    key: 'node-24.1.0-x64',
  });
  for (const line of [
    '',
    '.kith/node',
    'bin x',
    '.kith/../x y',
    '.kith/a/b c',
    '.kith/node ../x',
    '/etc x',
  ]) {
    expect(() => parseLayerWish('nodejs', line)).toThrow('requested an invalid layer');
  }
});
