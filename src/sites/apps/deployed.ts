import { remembered } from '../../lib/collections/remembered.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { ORDER_USER } from '../../ledger/ordered-apps/ordered-types.ts';
import { currentRelease, intendedRelease } from '../../ledger/releases/current-release.ts';
import { newestReleases } from '../../ledger/releases/release-history.ts';
import { isAllOrNothing } from '../../ledger/releases/release-status.ts';
import { isSameSealed } from '../../ledger/same-sealed.ts';
import type { Release } from '../../ledger/releases/release-types.ts';

/** A deploy or rollback. `request` is null if a local admin made it, or has changed its vars. */
export type Deployed = {
  readonly request: string | null;
  /** The office's. Null for the site's own code. */
  readonly label: string | null;
  /** The site's release number. */
  readonly number: number;
  readonly vars: readonly string[];
};

const LOCAL: Deployed = { request: null, label: null, number: 0, vars: [] };

/** Both sides of a split derive the same id, and so write one release. It also keeps the office's label. */
export function requestOf(revision: number, mark: string, label: string | null): string {
  return ['order', revision, mark, label ?? ''].join('/');
}

/** The office's labels of a site's release, newest first. Empty if the site made the release itself. */
export function officeLabelsOf({ ordered }: App, { user, request }: Release): readonly string[] {
  const [kind, , , label] = request?.split('/') ?? [];
  if (user !== ORDER_USER || kind !== 'order' || !label) return [];
  return [...(ordered?.aliases ?? []).flatMap((each) => (each.request === request ? each.label : [])), label];
}

/** What the app was given last. It may be held back. */
export const deployedOf = remembered((app: App): Deployed => deployedIn(app, intendedRelease(app), Infinity));

/** What the app's dynos run. */
export function runningOf(app: App): Deployed {
  const current = currentRelease(app);
  return app.heldBack === undefined ? deployedOf(app) : deployedIn(app, current, current?.number ?? 0);
}

/** See `Ordered.stuck`. */
export function isStuck(app: App): boolean {
  return app.ordered?.stuck === deployedOf(app).request;
}

/** The deploys and rollbacks whose release command has succeeded, newest first. */
export function deploysUpTo(app: App, numberMax: number): IteratorObject<Release, undefined> {
  return newestReleases(app).filter(
    ({ cause, status, number }) => number <= numberMax && status === 'succeeded' && isAllOrNothing(cause),
  );
}

function deployedIn(app: App, release: Release | undefined, numberMax: number): Deployed {
  const [base] = deploysUpTo(app, numberMax);
  if (base?.user !== ORDER_USER || base.request?.startsWith('order/') !== true) return LOCAL;
  const written = [...base.config].filter(([, { value, by }]) => by === base.id && value !== null);
  const isEdited = written.some(([key, { value }]) => {
    const now = release?.config.get(key);
    if (isSameSealed(value, now?.value ?? null)) return false;
    return now === undefined || app.releases.get(now.by)?.cause !== 'addon';
  });
  if (isEdited) return LOCAL;
  return {
    request: base.request,
    number: base.number,
    vars: written.map(([key]) => key),
    label: officeLabelsOf(app, base)[0] ?? null,
  };
}
