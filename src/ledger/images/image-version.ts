import { shortDigest } from '../../lib/names/image-name.ts';
import type { ImageOrigin } from './image-types.ts';

export type VersionedImage = Pick<ImageOrigin, 'image' | 'digest' | 'version' | 'built'>;

/** Shorter tags, such as `17` and `8.0`, move from version to version. */
const EXACT_TAG = /^v?(\d+\.\d+\.\d.*)/;

/** The version that a person knows the program by: `1.32.7`, or else `stable (2026-03-01)` or `stable (3f9a1c2b7d10)`. */
export function imageVersion({ image, digest, version, built }: VersionedImage): string {
  const tag = /:([^/:]+)$/.exec(image.replace(/@.*/, ''))?.[1];
  if (tag === undefined) return version ?? shortDigest(digest);
  return version ?? EXACT_TAG.exec(tag)?.[1] ?? `${tag} (${built ?? shortDigest(digest)})`;
}

/** Names two images so that they differ, even if one is a new build of the same version. */
export function distinctVersions(from: VersionedImage, to: VersionedImage): readonly [string, string] {
  const [before, after] = [imageVersion(from), imageVersion(to)];
  if (before !== after || from.digest === to.digest) return [before, after];
  const build = ({ built, digest }: VersionedImage): string =>
    `${before.split(' ')[0]} (${(from.built === to.built ? undefined : built) ?? shortDigest(digest)})`;
  return [build(from), build(to)];
}
