// @module-tag docker
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { connectEngine } from '../../agent/lib/docker/engine.ts';
import { rootName, StackEngine } from '../../agent/lib/docker/stack-engine.ts';
import { STACK_IMAGE } from '../../src/api/stack.ts';
import type { SlugFiles } from '../../src/interfaces/slug-files.ts';
import { dynoSpec } from '../dynos/runtimes/dyno-spec.ts';
import { keepBlob, makeLayer, makeSlug } from '../dynos/runtimes/slug.ts';
import { EngineDamage } from './engine-damage.ts';
import { EngineStage, openRuntimeOn } from './engine-stage.ts';
import { TINY_STACK } from './tiny-stack.ts';

const run = promisify(execFile);
vi.setConfig({ testTimeout: 300_000, hookTimeout: 300_000 });

type Release = { readonly slug: SlugFiles; readonly name: string; readonly path: string };
type Plant = (damage: EngineDamage, name: string) => Promise<void>;

const EVERYWHERE: Record<string, Plant> = {
  'an empty file': (damage, name) => damage.emptyFile(name),
  'a missing file': (damage, name) => damage.removeFile(name),
  'a missing layer': (damage, name) => damage.removeLayerOf(name),
};
const ON_OVERLAY2: Record<string, Plant> = {
  'an empty link': (damage, name) => damage.emptyRecordOf(name, 'link'),
  'an empty list of lower layers': (damage, name) => damage.emptyRecordOf(name, 'lower'),
};

describe.for(['installed', 'current'] as const)('on the %s Engine', (kind) => {
  let stage: EngineStage;
  let damage: EngineDamage;
  beforeAll(async () => {
    stage = await EngineStage.open({ kind });
    damage = new EngineDamage(join(stage.dir, 'engine'));
  });
  afterAll(() => stage[Symbol.asyncDispose]());

  /** Each has the text `whole` in a file whose name is new. */
  const RELEASES: Record<string, (name: string) => Promise<Release>> = {
    slug: async (name) => ({ name, path: name, slug: await makeSlug(stage.dir, { [name]: 'whole' }) }),
    async layer(name) {
      const layer = await makeLayer(stage.dir, { [name]: 'whole' });
      return { name, path: name, slug: await makeSlug(stage.dir, { own: name }, [layer]) };
    },
    image: async (name) => ({
      name,
      path: `/${name}`,
      slug: await stage.image({ files: { [name]: 'whole' } }),
    }),
    async stack(name) {
      const tar = join(stage.dir, 'root.tar');
      const flags = ['--rm', '--log-driver=none', '--network=none'];
      const options = { encoding: 'buffer', maxBuffer: 2 ** 28 } as const;
      const packed = await run('docker', ['run', ...flags, STACK_IMAGE, 'sh', '-c', TINY_STACK], options);
      await writeFile(tar, packed.stdout);
      await writeFile(join(stage.dir, name), 'whole');
      await run('tar', ['-rf', tar, '-C', stage.dir, name]);
      const root = await keepBlob(stage.dir, await readFile(tar));
      return { name, path: `/${name}`, slug: { ...(await makeSlug(stage.dir, { own: name })), root } };
    },
  };

  /** Starts the dyno again after each failure, as the agent does. @returns the warnings of all starts */
  async function runUntilWhole({ slug, path }: Release, failuresMax = 3): Promise<string> {
    const { runtime, events } = stage;
    let said = '';
    for (let crashes = 0; crashes <= failuresMax; crashes += 1) {
      const spec = dynoSpec(slug, `[ "$(cat ${path})" = whole ]`);
      try {
        await runtime.prepare(slug, crashes > 1 ? 'crashing' : undefined);
        await runtime.start(spec);
      } catch (error) {
        said += `${String(error)}\n`;
        continue;
      }
      const { status } = await events.exited(spec.dyno);
      said += JSON.stringify(events.of(spec.dyno).find(({ tag }) => tag === 'started'));
      await runtime.remove(spec.dyno);
      if (status === 0) return said;
    }
    throw new Error(`The dyno never ran: ${said}`);
  }

  async function unpacked(part: string): Promise<Release> {
    const release = await RELEASES[part]!(`mark-${randomUUID()}`);
    // Below a slug that it has just unpacked, an agent does not suspect the stack.
    if (part === 'stack') {
      await using earlier = await openRuntimeOn(stage.engine, join(stage.dir, 'earlier'));
      await earlier.prepare(release.slug);
      await earlier.shutdown();
    }
    await runUntilWhole(release, 0);
    return release;
  }

  const kinds = Object.entries({ ...EVERYWHERE, ...(kind === 'installed' && ON_OVERLAY2) });
  const cases = Object.keys(RELEASES)
    .flatMap((part) => kinds.map(([what, plant]) => [part, what, plant] as const))
    .filter(([part, what]) => part !== 'stack' || !what.includes('lower'));
  test.for(cases)('rebuilds the %s after it gets %s', async ([part, what, plant]) => {
    const release = await unpacked(part);
    await plant(damage, release.name);
    const said = await runUntilWhole(release);
    // Containers may still start on a layer that the Engine cannot describe.
    if (!/link|lower/.test(what)) expect(said).toContain('Kith has rebuilt it');
    await runUntilWhole(release, 0);
  });

  test('a standby rebuilds a damaged image before it needs it', async () => {
    const release = await unpacked('image');
    await damage.removeLayerOf(release.name);
    await stage.runtime.prepare(release.slug, 'idle');
    expect(await runUntilWhole(release, 0)).toContain('Kith has rebuilt it');
  });

  test.for(['slug', 'image'])('rebuilds the %s after a reboot, although nothing crashes', async (part) => {
    const release = await RELEASES[part]!(`mark-${randomUUID()}`);
    await stage.runtime.prepare(release.slug);
    await damage.emptyFile(release.name);
    const images = () => stage.engine.docker('images', '-q', '--filter', `reference=kith/${part}`);
    const before = await images();
    await stage.engine.kill();
    await expect.poll(() => stage.events.availability.at(-1)?.on, { timeout: 60_000 }).toBe(false);
    await stage.engine.startDaemon();
    await expect.poll(() => stage.events.availability.at(-1)?.on, { timeout: 60_000 }).toBe(true);
    await stage.runtime.prepare(release.slug);
    await expect.poll(images, { timeout: 120_000 }).not.toBe(before);
    expect(await runUntilWhole(release, 1)).toContain('Kith has rebuilt it');
  });

  test('a dyno that crashes or cannot start for its own reasons keeps its image', async () => {
    const release = await unpacked('image');
    const images = async () => new Set((await stage.engine.docker('images', '-q')).split('\n'));
    const before = await images();
    await expect(runUntilWhole({ ...release, path: '/none' })).rejects.not.toThrow('rebuilt');
    const container = { isPulled: true, mayBeRoot: false, files: [] };
    const file = join(stage.dir, 'file');
    await mkdir(file);
    const volumes = [{ source: file, path: release.path }];
    await expect(
      stage.runtime.start({ ...dynoSpec(release.slug, 'true'), container, volumes }),
    ).rejects.toThrow();
    await stage.runtime.prepare(release.slug, 'crashing');
    expect(await images()).toEqual(before);
  });

  test('an image with odd settings is not taken for damaged', async () => {
    const config = {
      Volumes: { '/odd': {}, '/etc/': {}, relative: {} },
      WorkingDir: '/odd',
      User: 'unknown',
    };
    const slug = await stage.image({ files: { odd: 'a file' }, config });
    await expect(stage.runtime.prepare(slug, 'idle')).resolves.toBeUndefined();
  });

  test('an image that only changes the configuration of another outlives that one', async () => {
    const name = `mark-${randomUUID()}`;
    const first = await stage.image({ files: { [name]: 'whole' } });
    await stage.runtime.prepare(first);
    const slug = await stage.image({ files: { [name]: 'whole' }, config: { Cmd: ['other'] } });
    await stage.runtime.prepare(slug);
    await stage.runtime.collect(new Set([slug.id]));
    for (const other of await othersThan(slug)) await stage.engine.docker('rmi', '-f', other);
    expect(await runUntilWhole({ slug, name, path: `/${name}` }, 0)).not.toContain('rebuilt');
  });

  async function othersThan({ id }: SlugFiles): Promise<string[]> {
    const listed = await stage.engine.docker('images', '--format', '{{.Repository}}:{{.Tag}}');
    return listed.split('\n').filter((name) => /^kith\/(image|slug|layer):/.test(name) && !name.includes(id));
  }

  if (kind === 'current')
    test.for(['manifest', 'config'] as const)('rebuilds an image with an empty %s', async (blob) => {
      const release = await RELEASES['image']!(`mark-${randomUUID()}`);
      await runUntilWhole(release, 0);
      const reference = `kith/image:*.${release.slug.id}`;
      await damage.emptyBlobOf(
        (await stage.engine.docker('images', '-q', '--no-trunc', reference)).trim(),
        blob,
      );
      expect(await runUntilWhole(release)).toContain('Kith has rebuilt it');
    });

  if (kind === 'installed')
    test.for(['kept', 'lost'])(
      'unpacks a stack with a damaged record once, if its name is %s',
      async (fate) => {
        const release = await RELEASES['stack']!(`mark-${randomUUID()}`);
        const { id, path } = release.slug.root!;
        const stacks = new StackEngine(await connectEngine(stage.engine.host));
        const name = rootName('other', id);
        const unpack = () => stacks.import(name, id, path, AbortSignal.timeout(200_000));
        await (fate === 'kept' ? stage.runtime.prepare(release.slug) : unpack());
        await stage.engine.kill();
        await damage.emptyEntryOf(release.name);
        await stage.engine.startDaemon();
        if (fate === 'lost') await stacks.untag(name).catch(() => undefined);
        await unpack();
        await runUntilWhole(release);
        expect(await stacks.image(name)).toEqual({ blob: id });
      },
    );

  test('a collection removes the images that have lost their names, but not those of others', async () => {
    const { runtime, engine } = stage;
    const ids = async (label: string) =>
      (await engine.docker('images', '-aq', '--filter', `label=${label}`)).split('\n').filter(Boolean);
    const { slug } = await RELEASES['stack']!(`mark-${randomUUID()}`);
    const label = `kith.stack=${slug.root!.id}`;
    await runtime.prepare(slug);
    const made = await ids(label);
    expect(made).toHaveLength(2);
    const container = (await engine.docker('create', engine.image, 'true')).trim();
    const foreign = (await engine.docker('commit', '-c', 'LABEL kith.stack=other', container)).trim();
    await engine.docker('rm', container);
    for (const id of made) {
      const user = (await engine.docker('run', '-d', '--network=none', id, 'sleep', '999')).trim();
      await engine.docker(
        'rmi',
        '-f',
        (await engine.docker('inspect', '-f', '{{index .RepoTags 0}}', id)).trim(),
      );
      await engine.docker('rm', '-f', user);
    }
    expect(await ids(label)).toHaveLength(2);
    await runtime.collect(new Set());
    expect(await ids(label)).toEqual([]);
    await engine.docker('rmi', foreign);
  });

  test('a collection removes what was discarded', async () => {
    await stage.runtime.collect(new Set());
    expect(await stage.engine.docker('images', '-q', 'kith/discarded')).toBe('');
  });
});
