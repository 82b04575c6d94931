import { remembered } from '../../lib/collections/remembered.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { ORDER_USER } from '../../ledger/ordered-apps/ordered-types.ts';
import { currentRelease } from '../../ledger/releases/current-release.ts';
import { newestReleases } from '../../ledger/releases/release-history.ts';
import { isAllOrNothing } from '../../ledger/releases/release-status.ts';
import { isSameSealed } from '../../ledger/same-sealed.ts';
import type { Release } from '../../ledger/releases/release-types.ts';

/** The deploy or rollback that an app runs. `request` is null if a local admin made it, or has changed its vars. */
export type Deployed = {
  readonly request: string | null;
  /** The office's. */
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

/** The office's label of a site's release. Null if the site made the release itself. */
export function officeLabelOf({ user, request }: Release): string | null {
  const [kind, , , label] = request?.split('/') ?? [];
  return user === ORDER_USER && kind === 'order' && label ? label : null;
}

export const deployedOf = remembered((app: App): Deployed => {
  const base = newestReleases(app).find(
    ({ cause, status }) => status === 'succeeded' && isAllOrNothing(cause),
  );
  const [kind, , , label = ''] = base?.request?.split('/') ?? [];
  if (base?.user !== ORDER_USER || kind !== 'order') return LOCAL;
  const written = [...base.config].filter(([, { value, by }]) => by === base.id && value !== null);
  const isEdited = written.some(([key, { value }]) => {
    const now = currentRelease(app)?.config.get(key);
    if (isSameSealed(value, now?.value ?? null)) return false;
    return now === undefined || app.releases.get(now.by)?.cause !== 'addon';
  });
  if (isEdited) return LOCAL;
  return {
    request: base.request,
    number: base.number,
    vars: written.map(([key]) => key),
    label: label === '' ? null : label,
  };
});
