import { PROVIDER_VAR } from '../../../lib/databases/servers.ts';
import { DUMP_KEPT_MS } from '../../reach.ts';
import type { UserEmail } from '../../values.ts';
import type { View } from '../../view.ts';
import type { App } from '../app-types.ts';
import type { EntryRef } from './trash-types.ts';

/** A destroyed app, or the services of a project that were destroyed together. Times are in wall ms. */
export type TrashEntry = EntryRef & {
  readonly isProject: boolean;
  readonly apps: readonly App[];
  readonly user: UserEmail | null;
  readonly destroyedAt: number;
  readonly keptUntil: number;
};

/** Whether the app can still be restored. `now` is in wall ms. */
export function isInTrash(app: App, now: number): boolean {
  if (app.hasEnded === true) return false;
  return app.fate?.tag === 'destroyed' && now < app.fate.at + DUMP_KEPT_MS && !isManaged(app);
}

/** What can be restored, newest first. */
export function trashedApps({ apps }: Pick<View, 'apps'>, now: number): readonly TrashEntry[] {
  const entries = new Map<string, TrashEntry>();
  const trashed = [...apps.values()].filter((app) => isInTrash(app, now));
  for (const app of trashed.sort((a, b) => (a.name < b.name ? -1 : 1))) {
    if (app.fate?.tag !== 'destroyed') continue;
    const { project, user, at } = app.fate;
    const { id, name } = project ?? app;
    entries.set(id, {
      id,
      name,
      isProject: project !== null,
      apps: [...(entries.get(id)?.apps ?? []), app],
      user,
      destroyedAt: at,
      keptUntil: at + DUMP_KEPT_MS,
    });
  }
  return [...entries.values()].sort((a, b) => b.destroyedAt - a.destroyedAt);
}

/** Kith itself creates and destroys database servers, review apps, half-built apps and those that an office orders. */
function isManaged({ config, ordered, setup }: App): boolean {
  if (config.has(PROVIDER_VAR) || ordered !== undefined) return true;
  return setup !== null && (setup.review !== null || setup.settled?.status !== 'succeeded');
}
