import type { AppId } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import type { Duty } from '../duty.ts';
import type { View } from '../view.ts';
import type { Repository } from './repository-types.ts';
import { fromValues } from '../../lib/collections/from-values.ts';

const KEY = 'repository/';

const dutiesOfApps = fromValues(({ id, destroyed, repository }: App): readonly Duty[] =>
  destroyed || repository === null
    ? []
    : [{ kind: 'repository', key: `${KEY}${id}/${repository.repository}`, needsDisk: true }],
);

/** One duty per connected repository. Reconnecting creates a new duty. */
export function repositoryDuties(view: View): readonly Duty[] {
  return dutiesOfApps(view.apps);
}

export type FoundRepository = { readonly app: App; readonly repository: Repository };

/** Returns null if the repository is no longer connected. */
export function repositoryOfDuty(view: View, { key }: Duty): FoundRepository | null {
  const [id = '', connection] = key.slice(KEY.length).split('/');
  const app = view.apps.get(id as AppId);
  const repository = app?.repository ?? null;
  if (app === undefined || app.destroyed || repository === null) return null;
  if (repository.repository !== connection) return null;
  return { app, repository };
}
