import { hash } from 'node:crypto';
import type { BlobId } from '../../ids.ts';
import type { SlugImage, SlugRef } from './release-types.ts';

/** The `arch` of a slug with several images. No host has it. */
export const PER_TYPE_ARCH = 'per-type';

/** The slug with only the image that a process type runs. Other types get the main image. */
export function slugFor(slug: SlugRef, type: string): SlugRef {
  if (slug.images === undefined) return slug;
  const { images, ...shared } = slug;
  const image = Object.hasOwn(images, type)
    ? images[type]
    : Object.values(images).find(({ id }) => id === slug.id);
  return { ...shared, ...image };
}

/** The slug for a one-off dyno. A command that starts with a process type gets that type's image. */
export function slugForCommand(slug: SlugRef, command: string, type: string): SlugRef {
  const [first = ''] = command.split(' ');
  return slugFor(slug, Object.hasOwn(slug.processTypes, first) ? first : type);
}

export function imageOf({ id, bytes, arch, layers = [], exposed = [], origin }: SlugRef): SlugImage {
  return { id, bytes, arch, layers, exposed, ...(origin === undefined ? {} : { origin }) };
}

/** Tells slugs apart. Those that are combined from pushed images may share their main image, and so their `id`. */
export function slugKey(slug: SlugRef): BlobId {
  if (slug.images === undefined) return slug.id;
  const types = Object.keys(slug.processTypes).sort();
  const parts = types.map((type) => [type, slug.processTypes[type], slugFor(slug, type).id]);
  return hash('sha256', JSON.stringify([slug.id, parts])) as BlobId;
}
