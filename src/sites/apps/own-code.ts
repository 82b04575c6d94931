/*
 * Code that an admin has deployed or rolled back to at a site stays until the office sends other code, or retries its
 * rollout. Until then, an order changes only the settings, and the vars that the office has changed since.
 */
import type { LocalPeer } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { ORDER_USER } from '../../ledger/ordered-apps/ordered-types.ts';
import { currentRelease } from '../../ledger/releases/current-release.ts';
import { standingOf } from '../../ledger/outcomes/standing.ts';
import type { Release, SlugRef } from '../../ledger/releases/release-types.ts';
import { variantKey } from '../../ledger/releases/variants.ts';
import type { AppOrder } from './apps-part.ts';
import { deploysUpTo, officeLabelsOf } from './deployed.ts';

type Open = LocalPeer['open'];
type Vars = Readonly<Record<string, string | null>>;

export type OwnCode = {
  readonly slug: SlugRef;
  /** The office's release that the admin replaced. */
  readonly replaced: Release;
  /** The releases in which orders have changed vars since, newest first. */
  readonly patches: readonly Release[];
};

/** Null if the site runs the office's code. */
export function ownCodeOf(app: App): OwnCode | null {
  const current = currentRelease(app);
  if (current?.slug == null) return null;
  const { slug } = current;
  const patches: Release[] = [];
  let hasOwn = false;
  for (const release of deploysUpTo(app, current.number)) {
    const isSame = hasCode(release, slug);
    if (officeLabelsOf(app, release).length > 0) {
      if (hasOwn) return { slug, replaced: release, patches };
      if (isSame) return null;
    } else if (release.user !== ORDER_USER) hasOwn ||= isSame;
    else if (release.cause === 'deploy' && standingOf(release) !== 'held') patches.push(release);
  }
  return null;
}

/** Whether the staged order leaves the site's own code in place. */
export function keepsOwnCode(app: App, order: AppOrder, open: Open): boolean {
  const own = ownCodeOf(app);
  if (own === null || app.ordered?.staged?.slug == null) return false;
  const { attempt, owned, adoption } = app.ordered;
  const { slug } = app.ordered.staged;
  // A slug that is packed again may get other ids. But a label can also be that of an earlier office.
  const hasSameLabel = adoption?.news == null && officeLabelsOf(app, own.replaced).includes(order.release);
  if (!hasSameLabel && !hasCode(own.replaced, slug)) return false;
  const news = changedVars(app, own, order, owned.vars, open);
  // A stored attempt may lack the count.
  if (order.retries !== (attempt?.retries ?? order.retries)) return false;
  const others = Object.entries(order.config).filter(([key]) => !Object.hasOwn(news, key));
  return !runsAlready(app, slug, Object.fromEntries(others), open);
}

/**
 * The vars that the office has changed since its last order. The others may be what the admin has rolled back.
 * @param earlier the names in that order
 */
export function changedVars(
  app: App,
  { replaced, patches }: OwnCode,
  order: AppOrder,
  earlier: readonly string[],
  open: Open,
): Vars {
  return Object.fromEntries(
    Object.entries(orderedVars(order, earlier)).filter(([key, value]) => {
      const last = patches.find(({ id, config }) => config.get(key)?.by === id) ?? replaced;
      return value !== valueIn(app, last, key, open);
    }),
  );
}

/** The order's vars, and null for the earlier ones that it lacks. */
export function orderedVars({ config }: AppOrder, earlier: readonly string[]): Vars {
  return { ...Object.fromEntries(earlier.map((key) => [key, null])), ...config };
}

export function runsAlready(app: App, slug: SlugRef, vars: Vars, open: Open): boolean {
  const current = currentRelease(app);
  return (
    current !== undefined &&
    hasCode(current, slug) &&
    Object.entries(vars).every(([key, value]) => value === valueIn(app, current, key, open))
  );
}

function hasCode({ slug }: Release, other: SlugRef): boolean {
  return slug !== null && variantKey(slug) === variantKey(other);
}

/** Sealed values do not compare across a change of the cluster's key. */
function valueIn(app: App, { config }: Release, key: string, open: Open): string | null {
  const sealed = config.get(key)?.value;
  return sealed == null ? null : open(app.id, key, sealed);
}
