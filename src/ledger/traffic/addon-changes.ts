/*
 * A canary or a failed release keeps earlier releases running, but add-ons do not wait: a provider revokes old
 * credentials when it likes. The dynos of all these releases therefore get the add-ons' newest vars.
 */
import type { ReleaseId } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import { digest } from '../codec.ts';
import type { ConfigWrite, Release } from '../releases/release-types.ts';
import { withUnsets } from '../releases/shared-config.ts';
import { isSameSealed } from '../same-sealed.ts';
import { readyFallback } from '../outcomes/fallback.ts';

/** The vars that add-ons changed after this release. Empty unless it runs beside or in place of a later one. */
function addonChanges(app: App, id: ReleaseId): readonly [string, ConfigWrite][] {
  const { canary, current, releases } = app;
  const newest = canary?.newest ?? app.heldBack ?? current;
  if (newest === null || newest === id) return [];
  if (id !== current && id !== canary?.release && id !== readyFallback(app)?.id) return [];
  // A provider also replaces the app's own copies of a stolen login.
  const isOfAddon = (writer: Release | undefined): boolean =>
    writer?.cause === 'addon' || (canary === null && writer?.user.endsWith('@addons.heroku.com') === true);
  const own = releases.get(id)?.config;
  return [...withUnsets(releases.get(newest)?.config ?? new Map())].filter(
    ([key, { value, by }]) =>
      isOfAddon(releases.get(by)) && !isSameSealed(own?.get(key)?.value ?? null, value),
  );
}

/** What those changes add to a dyno's generation: one mark, or none. */
export function addonMarks(app: App, id: ReleaseId): readonly string[] {
  const writers = addonChanges(app, id).map(([, { by }]) => by);
  return writers.length === 0 ? [] : [digest(writers.sort().join(' ')).slice(0, 8)];
}

/** Whether a dyno surely has the add-ons' newest vars. A one-off dyno has no generation to prove it during a canary. */
export function hasNewestAddonVars(
  app: App,
  { release, generation = '' }: { readonly release: ReleaseId; readonly generation?: string },
): boolean {
  if (![app.current, app.canary?.release, app.heldBack].includes(release)) return false;
  return addonMarks(app, release).every((mark) => generation.split('.').includes(mark));
}

/** The config that a release's dynos get. */
export function runningConfig(app: App, { id, config }: Release): Release['config'] {
  return new Map([...config, ...addonChanges(app, id)]);
}
