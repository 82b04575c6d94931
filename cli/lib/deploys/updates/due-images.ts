import type { ImageUpdateResource, UpdateInfoResource } from '../../../../src/api/updates/update.ts';

export function isDue({ status }: ImageUpdateResource): boolean {
  return status === 'available' || status === 'held';
}

/** The images whose tags are gone, if the rest of the project has an update that they would block. */
export function skippedImages({
  images,
  available,
  unfinished,
}: UpdateInfoResource): readonly ImageUpdateResource[] {
  const hasWork = available || images.some(isDue) || (unfinished !== null && images.length > 1);
  return hasWork ? images.filter(({ gone }) => gone) : [];
}

export function describeSkipped({ app, image }: ImageUpdateResource): string {
  return `${app.name} keeps its image, because the registry no longer has ${image}. Choose another tag in the project's file`;
}
