/*
 * With the containerd store, a pull skips the download of a layer that is already unpacked, such as Debian under an
 * installed program. The image runs, but `docker save` fails for it and for every image that is built on it. Another
 * pull skips the layer again, so Kith downloads it.
 * @see https://github.com/moby/moby/issues/49473
 */
import { buffer } from 'node:stream/consumers';
import type { BaseImage } from '../../../../src/deploys/builds/dockerfile.ts';
import { PlatformError } from '../../../../src/errors.ts';
import { nodeArch, parseImageConfig } from '../../../../src/lib/images/manifest.ts';
import type { ImageName } from '../../../../src/lib/names/image-name.ts';
import { reasonOf, withNewestApi, type Engine } from '../../../lib/docker/engine.ts';
import { heldLayers, loadArchive } from '../../../lib/docker/image-archive.ts';
import type { RemoteImage } from '../../lib/remote-image.ts';
import type { BuildEngine } from '../sandbox/build-engine.ts';
import { idOf, PROGRESS_MS, type BaseJob } from './base-images.ts';
import { removeUnlessUsed } from './cached-steps.ts';

export type CompleteJob = Pick<BaseJob, 'print' | 'signal'> & {
  readonly engine: BuildEngine;
  /** Reads a registry with the rights of the build's user. */
  readonly openRemote: (name: ImageName) => RemoteImage;
};

/** A failure is only printed, because the build may not need to export this image. */
export async function completeBase(job: CompleteJob, { name, platform }: BaseImage): Promise<void> {
  const {
    engine: { docker, owner },
    print,
    signal,
  } = job;
  const id = await idOf(docker, name.text);
  const arch = nodeArch(platform?.split('/')[1] ?? process.arch);
  if (id === null || (await isComplete(docker, id, arch))) return;
  print(`       Downloading the layers of ${name.text} that Docker skipped`);
  using _ = setInterval(() => print('       Still downloading...'), PROGRESS_MS);
  try {
    // In this store, an image's id is its digest in the registry. The tag may have moved since the pull.
    const remote = job.openRemote({ ...name, reference: id, isDigest: true });
    const { manifest } = await remote.resolve([arch], signal);
    const config = await buffer(remote.blob(manifest.config, signal));
    const shared = await heldLayers(docker, parseImageConfig(config.toString()).rootfs.diff_ids, id);
    const tag = `kith/skipped:${owner}`;
    // The Engine does not say which layers it lacks. They are the shared ones, unless the other image is gone by now.
    for (const [from, to] of [
      [0, shared],
      [shared, manifest.layers.length],
    ] as const) {
      if (from === to) continue;
      const layers = manifest.layers.map((layer, at) =>
        at >= from && at < to
          ? { ...layer, open: (): AsyncIterable<Buffer> => remote.blob(layer, signal) }
          : null,
      );
      await loadArchive(docker, { config, layers, tag }, signal);
      // The layers stay, because the pulled image refers to them.
      await removeUnlessUsed(docker, tag);
      if (await isComplete(docker, id, arch)) return;
    }
  } catch (error) {
    signal.throwIfAborted();
    print(` !     Cannot download them: ${reasonOf(error)}`);
    if (error instanceof PlatformError && error.hint) print(` !     ${error.hint}`);
  }
}

async function isComplete(docker: Engine, id: string, arch: string): Promise<boolean> {
  const options = { all: true, manifests: true };
  const images = await (await withNewestApi(docker)).listImages(options);
  const found = images.find(({ Id }) => Id === id);
  // Before API 1.47, an Engine lists neither manifests nor incomplete images.
  if (found === undefined) return false;
  const { Manifests: all = [] } = found;
  // Without an index, the Engine does not know the platform of an incomplete image.
  const own = all.filter(
    ({ ImageData }) => all.length === 1 || nodeArch(ImageData?.Platform.architecture ?? '') === arch,
  );
  return own.length === 0 || own.some(({ Available }) => Available);
}
