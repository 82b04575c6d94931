import { valuesWhere } from '../../lib/collections/from-values.ts';
import { remembered } from '../../lib/collections/remembered.ts';
import type { AppId } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import type { View } from '../view.ts';
import { fileWays } from './file-ways.ts';
import { hostWays } from './host-ways.ts';

/** Why a user who changes an app could become root on a host. With `files`, it writes to those of `reader`. */
export type RootCause =
  | { readonly tag: 'privilege' | 'device' }
  | { readonly tag: 'files'; readonly reader: App };

const directRoots = valuesWhere((app: App) => !app.destroyed && ownCause(app) !== null);

/** The apps that equal root. An app may run what it finds in its files, so all that write to them count too. */
export const rootApps: (view: View) => ReadonlyMap<AppId, RootCause> = remembered((view: View) => {
  const apps = [...directRoots(view.apps)];
  const causes = new Map<AppId, RootCause>();
  for (const app of apps) {
    const cause = ownCause(app);
    if (cause !== null) causes.set(app.id, cause);
  }
  for (const reader of apps) {
    for (const { writer } of fileWays(view, reader)) {
      if (causes.has(writer.id)) continue;
      causes.set(writer.id, { tag: 'files', reader });
      apps.push(writer);
    }
  }
  return causes;
});

/** Why only admins may change the app, or null. */
export function lockOf(view: View, app: App): RootCause | null {
  return rootApps(view).get(app.id) ?? null;
}

export function lockedApps(view: View): readonly App[] {
  return [...rootApps(view).keys()].flatMap((id) => view.apps.get(id) ?? []);
}

/** Continues the app's name. It names no other app, since the user may not be allowed to see that. */
export const ROOT_CAUSES: Readonly<Record<RootCause['tag'], string>> = {
  privilege: 'has privileges that equal root on its host',
  device: 'has a device that may equal root on its host',
  files: 'writes to the files of an app that equals root on its host',
};

function ownCause(app: App): RootCause | null {
  const ways = hostWays(app).filter(({ equalsRoot }) => equalsRoot);
  if (ways.length === 0) return null;
  return { tag: ways.every(({ access }) => access.kind === 'device') ? 'device' : 'privilege' };
}
