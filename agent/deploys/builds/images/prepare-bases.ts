import { addAbortSignal, type Readable } from 'node:stream';
import type Docker from 'dockerode';
import { imageNamed, type BaseImage } from '../../../../src/deploys/builds/dockerfile.ts';
import type { AppId } from '../../../../src/ids.ts';
import { followAnswer } from '../../../lib/docker/docker.ts';
import { engineError } from '../../../lib/docker/engine.ts';
import { storeFactsOf, usesContainerdStore } from '../../../lib/docker/image-folder.ts';
import { buildImageName } from '../sandbox/build-engine.ts';
import { hideLentImages, idOf, PROGRESS_MS, provideBases, pullBase, type BaseJob } from './base-images.ts';
import { isOfApps } from './check-references.ts';
import { completeBase, type CompleteJob } from './complete-base.ts';
import { keepOnlySteps, removeUnlessUsed, stepName } from './cached-steps.ts';
import type { ImageBuilder } from './open-builder.ts';

/** Its tag is the image's id in the host's Engine. With the containerd store, the copy has another id. */
const COPY = 'kith/copy';
const ID_AS_NAME = /^sha256:|^[0-9a-f]+:latest$/;

/** Gets a Dockerfile's base images ready for the builder. Dispose the result after the build. */
export async function prepareBases(
  job: BaseJob & CompleteJob & { readonly app: AppId },
  builder: ImageBuilder,
  named: readonly BaseImage[],
  syntax: string | null,
): Promise<AsyncDisposable> {
  const { docker, owner } = job.engine;
  const parser = syntax === null || builder.tag === 'classic' ? null : imageNamed(syntax);
  const bases = parser === null ? named : [{ name: parser, platform: null }, ...named];
  const built = buildImageName(owner, job.app);
  await using duties = new AsyncDisposableStack();
  duties.defer(() => hideLentImages(docker, owner).catch(() => undefined));
  try {
    const skipsLayers = usesContainerdStore(await storeFactsOf(docker));
    if (builder.tag === 'confined') {
      const lent = await provideBases(docker, owner, bases.filter(isCopyable), job);
      // Without a tag, the next build would download a hidden image again.
      for (const id of lent) await docker.getImage(id).tag({ repo: stepName(built, id) });
      await keepOnlySteps(docker, lent, built);
      if (skipsLayers) for (const base of bases.filter(isCopyable)) await completeBase(job, base);
      await copyBases(docker, builder.docker, bases, built, job);
    } else {
      // `checkReferences` and `completeBase` work only on a base that is already here.
      const pulled = bases.filter((base) => isPullable(base) || job.loginFor(base.name.host) !== null);
      await provideBases(docker, owner, pulled, job);
      if (skipsLayers) for (const base of bases.filter(isPullable)) await completeBase(job, base);
    }
  } catch (cause) {
    job.signal.throwIfAborted();
    throw engineError('the base images are not ready', cause);
  }
  return duties.move();
}

function isPullable({ name }: BaseImage): boolean {
  return !isOfApps(name.text) && !ID_AS_NAME.test(name.text);
}

/** A copy loses its digest, and has only the host's platform. */
function isCopyable({ name, platform }: BaseImage): boolean {
  return !name.isDigest && platform === null && !isOfApps(name.text) && !name.text.startsWith('sha256:');
}

/**
 * Gives a confined Engine exactly these base images. They come from the host's Engine where possible, which may have the
 * only copy, downloads each image once for all apps, and reaches registries on the host.
 * @param built the app's own image, which stays too
 */
async function copyBases(
  host: Docker,
  confined: Docker,
  bases: readonly BaseImage[],
  built: string,
  job: BaseJob,
): Promise<void> {
  const kept = new Set([built]);
  for (const base of bases) {
    const { text, reference } = base.name;
    if (!isCopyable(base)) {
      if ((await idOf(confined, text)) === null) await pullBase(confined, base, job);
      kept.add(text);
      continue;
    }
    const tag = (await idOf(host, text))?.replace('sha256:', '');
    if (tag === undefined) continue;
    const copy = `${COPY}:${tag}`;
    if ((await idOf(confined, copy)) === null) {
      await transfer(host, confined, text, job);
      await confined.getImage(text).tag({ repo: COPY, tag });
    }
    await confined.getImage(copy).tag({ repo: text.slice(0, -reference.length - 1), tag: reference });
    kept.add(text).add(copy);
  }
  for (const { Id, RepoTags, RepoDigests } of await confined.listImages()) {
    const names = [...(RepoTags ?? []), ...(RepoDigests ?? [])];
    if (names.some((name) => kept.has(name))) continue;
    for (const name of [...names, Id]) await removeUnlessUsed(confined, name);
  }
}

async function transfer(from: Docker, to: Docker, name: string, { print, signal }: BaseJob): Promise<void> {
  print(`       Copying ${name} into the app's build cache`);
  using _ = setInterval(() => print('       Still copying...'), PROGRESS_MS);
  const archive = addAbortSignal(signal, (await from.getImage(name).get()) as Readable);
  const { promise: broken, reject } = Promise.withResolvers<never>();
  archive.on('error', reject);
  try {
    await Promise.race([broken, to.loadImage(archive).then((answer) => followAnswer(answer))]);
  } finally {
    archive.destroy();
  }
}
