/*
 * A site's side of its office's stacks. They arrive with a rollout of their own (office-stacks.ts) or below a slug, and
 * both end in `stack.set`. The site's apps and databases then take the image as in any cluster.
 *
 * Invariant: an image replaces only one with an earlier date. An office's image keeps the office's date, because the
 * time of its arrival says nothing about its packages.
 */
import type { SiteLinks } from '../../interfaces/site-links.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { Stack } from '../../ledger/cluster/cluster-types.ts';
import { builtOn, stackStanding } from '../../ledger/cluster/stack-image.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';
import type { SlugRef } from '../../ledger/releases/release-types.ts';
import { linksOf } from '../../ledger/sites/links.ts';
import type { View } from '../../ledger/view.ts';
import { listSome } from '../../lib/text/list-some.ts';
import { archOfKey, findStack, stackKey } from '../../stacks.ts';
import { STACK_PART, type StackOrderPart, type StackReport } from './stack-part.ts';
import { latestSlugs } from '../../ledger/reach.ts';
import { variantsOf } from '../../ledger/releases/variants.ts';
import type { OfferedStack, Shipment } from '../files/shipment.ts';

/** The site's own clock may be slow, so only a date beyond this counts as wrong. */
const AHEAD_MS_MAX = 30 * 86_400_000;

/** The image has all patches up to this time, in wall ms. */
export function dateOf({ madeAt, setAt, checkedAt = 0 }: Stack): number {
  return Math.max(madeAt ?? setAt, checkedAt);
}

/**
 * Whether this cluster leaves it to an office to ask apt for that stack. It does not if the office has turned off
 * `patch-stacks`, or lacks an image for this architecture.
 */
export function getsStackFromOffice(view: View, links: Pick<SiteLinks, 'orderOf'>, key: string): boolean {
  return linksOf(view).some(({ id, side, purpose }) => {
    if (side !== 'site' || purpose !== 'apps') return false;
    try {
      return links.orderOf(id, STACK_PART)?.keys.includes(key) === true;
    } catch {
      // A host that has just joined cannot unseal the order yet.
      return true;
    }
  });
}

/** A first stack decides how hosts run, so only `planDelivery` may add that. */
function isNewerStack(
  { stacks }: View,
  { key, madeAt }: Pick<OfferedStack, 'key' | 'madeAt'>,
  now: number,
): boolean {
  const known = stacks.get(key);
  if (known === undefined) return stacks.has(archOfKey(key));
  const isAhead = (date: number): boolean => date > now + AHEAD_MS_MAX;
  // A date from a wrong clock must not keep all later patches out.
  return madeAt > dateOf(known) || (isAhead(dateOf(known)) && !isAhead(madeAt));
}

/**
 * Whether the image that came with a slug replaces the site's, so that new code never runs on an old system.
 * A stored shipment may lack the date. Its image counts as newer if the app has never had it, and has had the site's.
 * `blob` is the site's id.
 */
export function takesStackOfSlug(
  view: View,
  app: App | null,
  { key, blob, madeAt }: Shipment['stacks'][number],
  now: number,
): boolean {
  if (madeAt !== undefined) return isNewerStack(view, { key, madeAt }, now);
  const known = view.stacks.get(key);
  if (app === null || known === undefined || known.madeAt !== undefined) return false;
  const had = latestSlugs(app)
    .flatMap((slug) => [slug, ...variantsOf(app, slug)])
    .map(({ layers }) => layers?.[0]?.id);
  return had.includes(known.blob) && !had.includes(blob);
}

export function dueStacks(view: View, order: StackOrderPart | null, now: number): readonly OfferedStack[] {
  return (order?.wanted?.images ?? []).filter(
    (image) => usesStack(view, image.key) && isNewerStack(view, image, now),
  );
}

export function reportStacks(view: View, order: StackOrderPart | null, now: number): StackReport {
  const plain = { edition: order?.wanted?.edition ?? null, apps: null };
  if (order?.keys.some((key) => usesStack(view, key)) !== true) return { ...plain, state: 'unused' };
  if (dueStacks(view, order, now).length > 0) return { ...plain, state: 'preparing' };
  const behind = appsBehindStack(view, [...view.apps.values()]);
  // Without `patch-stacks` no restart is planned, so other sites must not wait for one.
  return behind === null || (behind.state === 'waiting' && !view.settings.has('patch-stacks'))
    ? { ...plain, state: 'live' }
    : { ...plain, ...behind };
}

/** Names the apps that are held back, or else those that wait. */
export function appsBehindStack(
  view: View,
  apps: readonly App[],
): { readonly state: 'held' | 'waiting'; readonly apps: string } | null {
  for (const state of ['held', 'waiting'] as const) {
    const found = apps.filter((app) => !app.destroyed && stackStanding(view, app) === state);
    if (found.length > 0) return { state, apps: listSome(found.map(({ name }) => name).sort()) };
  }
  return null;
}

/** The `stackKey` of the image that a slug lists as its lowest layer. */
export function keyBelow(slug: SlugRef | null): string | undefined {
  const spec = slug !== null && builtOn(slug) !== undefined ? findStack(slug.stack) : undefined;
  return slug === null || spec === undefined ? undefined : stackKey(slug.arch, spec);
}

function usesStack({ stacks, apps }: View, key: string): boolean {
  return stacks.has(key) || apps.values().some((app) => !app.destroyed && keyBelow(currentSlug(app)) === key);
}
