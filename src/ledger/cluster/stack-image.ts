/* A slug names its stack. This file says which image of that name it runs on. */
import type { BlobId } from '../../ids.ts';
import { DEFAULT_STACK, findStack, isOwnStack, stackKey } from '../../stacks.ts';
import type { App } from '../apps/app-types.ts';
import type { SlugRef } from '../releases/release-types.ts';
import type { View } from '../view.ts';

export type StackImage = { readonly id: BlobId; readonly bytes: number };
type StackedSlug = Pick<SlugRef, 'stack' | 'layers' | 'format'>;

/** The image that built the slug, if the slug lists it. Older agents run the slug on it. */
export function builtOn({ stack, layers, format }: StackedSlug): StackImage | undefined {
  return format !== 'image' && isOwnStack(stack) ? layers?.[0] : undefined;
}

export function layersAboveStack(slug: StackedSlug): NonNullable<SlugRef['layers']> {
  return (slug.layers ?? []).slice(builtOn(slug) === undefined ? 0 : 1);
}

/**
 * The root file system for a new dyno. Undefined for a container image, and where the host supplies the system.
 * @param slug the variant for `arch`
 */
export function stackImageOf(view: View, _app: App, slug: StackedSlug, arch: string): StackImage | undefined {
  if (slug.format === 'image') return undefined;
  const current = view.stacks.get(stackKey(arch, findStack(slug.stack) ?? DEFAULT_STACK));
  return current === undefined ? builtOn(slug) : { id: current.blob, bytes: current.bytes };
}

/** The earlier images that the app still runs on, or may have to return to. */
export function formerStackImages(_view: View, app: App): readonly StackImage[] {
  const slug = app.current === null ? null : app.releases.get(app.current)?.slug;
  return [(slug && builtOn(slug)) ?? []].flat();
}
