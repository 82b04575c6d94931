/* A site's app gets its id from the office's, and keeps it when it is adopted. No order can reach an app that was created locally. */
import { valuesWhere } from '../../lib/collections/from-values.ts';
import type { AppId } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { SiteLink } from '../../ledger/sites/site-types.ts';
import type { View } from '../../ledger/view.ts';
import { uuidOf } from '../../lib/names/uuid-of.ts';

type Apps = Pick<View, 'apps'>;
type Link = Pick<SiteLink, 'id'>;

const adoptedApps = valuesWhere((app: App) => !app.destroyed && app.ordered?.adoption !== undefined);

/** The live app that this link's orders manage for the office's app `source`. */
export function localAppOf(view: Apps, link: Link, source: AppId): App | null {
  const app = view.apps.get(localIdOf(view, source));
  return app?.ordered?.site === link.id ? app : null;
}

/** All such apps. `ordered.source` is their id at the office. */
export function localAppsOf(view: Apps, link: Link): readonly App[] {
  return [...view.apps.values()].filter(({ destroyed, ordered }) => !destroyed && ordered?.site === link.id);
}

/** The id that the app has or will get. It ignores the link, so that a site keeps its data when it is linked again. */
export function localIdOf(view: Apps, source: AppId): AppId {
  const [adopted] = adoptedApps(view.apps)
    .flatMap(({ id, ordered }) => (ordered?.source === source ? id : []))
    .sort();
  const isSpent = (id: AppId): boolean => {
    const app = view.apps.get(id);
    return app !== undefined && (app.destroyed || (app.ordered?.source ?? source) !== source);
  };
  return adopted ?? derivedId(source, isSpent);
}

/** All peers derive the same id from `seed`. The id of a destroyed thing is spent, so its successor gets the next one. */
export function derivedId<Id extends string>(seed: string, isSpent: (id: Id) => boolean): Id {
  for (let turn = 0; ; turn += 1) {
    const id = uuidOf('ordered', `${seed}/${turn}`) as Id;
    if (!isSpent(id)) return id;
  }
}
