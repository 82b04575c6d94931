import { hash } from 'node:crypto';
import { remembered } from '../../lib/collections/remembered.ts';
import type { App } from '../apps/app-types.ts';
import { blobsOfSlug } from './blobs-of-slug.ts';
import type { SlugRef, Variant } from './release-types.ts';
import { ONE_ARCHITECTURE } from '../../lib/settings/one-architecture.ts';

/** Slugs with the same key share their variants, as after a rollback or promotion. */
export const variantKey = remembered((slug: SlugRef): string => {
  const commands = Object.entries(slug.processTypes).map(String).sort();
  return hash('sha256', JSON.stringify([blobsOfSlug(slug), slug.origin?.digest, slug.deploy, commands]));
});

/** The slug's finished variants. See `src/deploys/variants/plan-variants.ts`. */
export function variantsOf({ recent, features }: App, slug: SlugRef | null): readonly Variant[] {
  if (slug === null || slug.isOneArch === true || features.has(ONE_ARCHITECTURE)) return [];
  return recent.variants.flatMap(({ key, variant }) => (key === variantKey(slug) ? variant : []));
}

/** The slug as a host of this architecture runs it, or null if it cannot. */
export function slugOn(app: App, slug: SlugRef, arch: string): SlugRef | null {
  if (slug.arch === 'any' || slug.arch === arch) return slug;
  const variant = variantsOf(app, slug).find((each) => each.arch === arch);
  return variant === undefined ? null : { ...slug, ...variant };
}
