import type { App } from '../../ledger/apps/app-types.ts';
import { newestReleases } from '../../ledger/releases/release-history.ts';
import type { Release, SlugRef } from '../../ledger/releases/release-types.ts';
import { variantKey } from '../../ledger/releases/variants.ts';
import type { View } from '../../ledger/view.ts';
import { mayGetVariants } from './plan-variants.ts';

/** The deploy that built or pulled a slug. A variant uses its config vars, and its user's registry login. */
export type SlugDeploy = { readonly app: App; readonly release: Release; readonly slug: SlugRef };

/**
 * The app, then those from which the slug was promoted to it. An unrelated app with an equal slug does not count: its
 * owner could have put anything into the variant.
 */
export function appsBehind(view: View, app: App, slug: SlugRef): readonly App[] {
  const promotions = [...view.promotions.values()].filter(
    (each) => variantKey(each.slug) === variantKey(slug),
  );
  const ids = new Set([app.id]);
  for (const id of ids)
    for (const { source, targets } of promotions) if (targets.includes(id)) ids.add(source);
  return [...ids].flatMap((id) => view.apps.get(id) ?? []);
}

/** Null if Kith has nothing to make the slug from, as after an upload. */
export function deployOf(apps: readonly App[], wanted: SlugRef): SlugDeploy | null {
  for (const app of apps)
    for (const release of newestReleases(app)) {
      const { slug, cause } = release;
      if (cause !== 'deploy' || slug === null || variantKey(slug) !== variantKey(wanted)) continue;
      if ((slug.origin ?? slug.recipe?.archive ?? slug.source) !== null) return { app, release, slug };
    }
  return null;
}

/** The ledger's time of the app's last failed build, or release of a slug other than `except`. */
export function lastDeployMs({ recent }: App, except?: SlugRef): number {
  const others = recent.slugs.filter(
    ({ slug }) => except === undefined || variantKey(slug) !== variantKey(except),
  );
  return Math.max(0, ...[...others, ...recent.failedBuilds].map(({ hlc }) => hlc.ms));
}

/** A build may change the app's database. Repeating an old one could undo a later change, and lose data. */
export function whyNotRepeat(app: App, slug: SlugRef): string | null {
  if (slug.recipe === undefined) return 'it was not built for several architectures';
  if (!mayGetVariants(app, slug)) return `"${app.name}" is destroyed, or is kept on one architecture`;
  return lastDeployMs(app, slug) > slug.recipe.afterMs
    ? `Kith repeats only the latest build of "${app.name}"`
    : null;
}
