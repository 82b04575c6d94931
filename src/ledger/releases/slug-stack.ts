/* A slug may list the image that built it as its lowest layer. That blob is removed once a newer image has replaced it. */
import type { BlobId } from '../../ids.ts';
import { findStack, stackKey } from '../../stacks.ts';
import type { App } from '../apps/app-types.ts';
import { builtOn, layersAboveStack, stackImageOf, type StackImage } from '../cluster/stack-image.ts';
import type { View } from '../view.ts';
import { blobsOfSlug } from './blobs-of-slug.ts';
import type { SlugRef } from './release-types.ts';

/** Leaves out the image that built the slug, unless the cluster has none of that name. */
export function neededBlobsOf({ stacks }: Pick<View, 'stacks'>, slug: SlugRef): readonly BlobId[] {
  const spec = builtOn(slug) && findStack(slug.stack);
  const isSupplied = spec !== undefined && stacks.has(stackKey(slug.arch, spec));
  return blobsOfSlug(isSupplied ? { ...slug, layers: layersAboveStack(slug) } : slug);
}

/** The slug as it leaves the cluster: its lowest layer is the image that it runs on today. */
export function onTodaysStack(view: View, app: App, slug: SlugRef): SlugRef {
  return onImage(slug, stackImageOf(view, app, slug, slug.arch));
}

export function onImage(slug: SlugRef, image: StackImage | undefined): SlugRef {
  if (image === undefined || builtOn(slug) === undefined) return slug;
  return { ...slug, layers: [{ id: image.id, bytes: image.bytes }, ...layersAboveStack(slug)] };
}
