import type { AppId } from '../../../../src/ids.ts';
import { nodeArch } from '../../../../src/lib/images/manifest.ts';
import { discardImages, whyUnusable } from '../../../lib/docker/damaged-images.ts';
import { nullIfRefused, statusOf } from '../../../lib/docker/engine.ts';
import { BUILD_LABEL, buildImageName, type BuildEngine } from '../sandbox/build-engine.ts';
import { removeCache } from './engine-caches.ts';

/** What a failed build had got to. */
export type Attempt = {
  bases: readonly string[];
  /** Only the export of the image was left. */
  isBuilt: boolean;
};

/**
 * Discards an app's cached steps and base images if they are damaged, because every later build would fail on them too.
 * @returns whether another attempt may succeed
 */
export async function discardDamagedCache(
  engine: BuildEngine,
  app: AppId,
  { bases, isBuilt }: Attempt,
  cause: unknown,
): Promise<boolean> {
  const { docker, owner } = engine;
  const name = buildImageName(owner, app);
  const images = await docker.listImages({ filters: { reference: [name, `${name}.*`] } });
  const steps = images.flatMap(({ RepoTags }) => RepoTags ?? []).filter((tag) => tag.startsWith(name));
  const isDamaged = async (image: string): Promise<boolean> =>
    (await isTestable(engine, image)) &&
    (await whyUnusable(docker, image, { [BUILD_LABEL]: owner })) !== null;
  const damaged: string[] = [];
  for (const image of [...bases, ...steps]) if (await isDamaged(image)) damaged.push(image);
  // The Engine notices a file with other content only when it exports the image.
  if (damaged.length === 0 && !(isBuilt && statusOf(cause) === 500)) return false;
  await discardImages(docker, [...new Set([...steps, ...damaged])]);
  await removeCache(engine, app).catch(nullIfRefused);
  return true;
}

/** The Engine may refuse a container for a sound image of another architecture. */
function isTestable({ docker }: BuildEngine, image: string): Promise<boolean> {
  return docker
    .getImage(image)
    .inspect()
    .then(
      ({ Architecture }) => nodeArch(Architecture ?? '') === process.arch,
      (error: unknown) => statusOf(error) === 500,
    );
}
