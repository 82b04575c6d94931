/*
 * The Engine's images are only a cache of Kith's blobs, and a power cut or a bad card can damage them. The Engine never
 * checks an image, and its errors do not say what is at fault. So Kith tries the image, and compares that with a new one.
 */
import { hash, randomUUID } from 'node:crypto';
import { dockerArch } from '../../../src/lib/images/manifest.ts';
import {
  createContainer,
  inspectContainer,
  isRefusal,
  nullIfRefused,
  reasonOf,
  unlessGone,
  within,
  type Engine,
} from './engine.ts';
import { helperName } from './helper-name.ts';
import { loadArchive } from './image-archive.ts';
import { STALL_MS } from './send-archive.ts';
import { uniqueLayer } from './unique-layer.ts';

/** Names the images that go as soon as no container uses them. Without a name, they would stay for ever. */
const DISCARDED = 'kith/discarded';

/** For the containers of a test. They decide who removes one that is left behind. */
export type TestLabels = Readonly<Record<string, string>>;

/**
 * Why the Engine cannot make a working container from an image. Null if it can.
 * @throws if the Engine fails with a new image too, as on a full disk
 */
export async function whyUnusable(engine: Engine, image: string, labels: TestLabels): Promise<string | null> {
  try {
    await tryImage(engine, image, labels);
    return null;
  } catch (error) {
    if (!isRefusal(error)) throw error;
    await tryNewImage(engine, labels);
    return await tryImage(engine, image, labels).then(
      () => null,
      (again: unknown) => (isRefusal(again) ? reasonOf(again) : Promise.reject(again as Error)),
    );
  }
}

/** Takes these names from damaged images. Running containers keep their files. */
export async function discardImages(engine: Engine, names: readonly string[]): Promise<void> {
  for (const name of names) {
    const image = engine.getImage(name);
    // The containerd store cannot tag an image whose manifest is damaged, and overlay2 reports an error after a removal.
    await unlessRefused(image.tag({ repo: DISCARDED, tag: randomUUID() }));
    await unlessRefused(image.remove({ force: true }));
  }
  await removeDiscarded(engine);
}

export async function removeDiscarded(engine: Engine): Promise<void> {
  const listing = engine.listImages({ filters: { reference: [DISCARDED] } });
  const images = await within(STALL_MS, 'a request to list images', listing);
  for (const name of images.flatMap(({ RepoTags }) => RepoTags ?? []))
    if (name.startsWith(`${DISCARDED}:`)) await unlessRefused(engine.getImage(name).remove());
}

/** The Engine mounts the image's layers to create a container. None of its programs runs. */
async function tryImage(engine: Engine, image: string, labels: TestLabels): Promise<void> {
  const found = await within(STALL_MS, 'a request to inspect an image', engine.getImage(image).inspect());
  const volumes = Object.keys(found.Config?.Volumes ?? {});
  const request = {
    name: helperName('image-test'),
    Image: image,
    Labels: labels,
    Cmd: ['true'],
    NetworkDisabled: true,
    // The image's own settings must not fail the test, as a `VOLUME` does that names a file.
    WorkingDir: '/',
    HostConfig: { Tmpfs: Object.fromEntries(volumes.filter(isMountable).map((path) => [path, ''])) },
  };
  const container = await createContainer(engine, request, STALL_MS);
  try {
    await inspectContainer(container, STALL_MS);
  } finally {
    const removing = unlessGone(container.remove({ force: true, v: true }));
    await within(STALL_MS, 'a request to remove a container', removing);
  }
}

function isMountable(path: string): boolean {
  return path.startsWith('/') && path !== '/';
}

async function tryNewImage(engine: Engine, labels: TestLabels): Promise<void> {
  const layer = await uniqueLayer();
  const config = JSON.stringify({
    architecture: dockerArch(process.arch),
    os: 'linux',
    config: {},
    rootfs: { type: 'layers', diff_ids: [layer.digest] },
  });
  const tag = `kith/image-test:${hash('sha256', config)}`;
  const image = { config: Buffer.from(config), layers: [layer], tag };
  await loadArchive(engine, image, AbortSignal.timeout(STALL_MS));
  try {
    await tryImage(engine, tag, labels);
  } finally {
    await discardImages(engine, [tag]);
  }
}

async function unlessRefused(request: Promise<unknown>): Promise<void> {
  await within(STALL_MS, 'a request about an image', request).catch(nullIfRefused);
}
