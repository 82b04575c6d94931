import { notFound, PlatformError } from '../../errors.ts';
import type { AddonId } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import { mustApp } from '../apps/decide-app.ts';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import type { Sealed } from '../values.ts';
import { headsOf } from '../register.ts';
import { isSameSealed } from '../same-sealed.ts';
import type { LogDrain } from './drain-types.ts';

/** Heroku's limit. Log drains of add-ons do not count, so a user's drains never block an add-on. */
const DRAINS_MAX = 5;

export function addLogDrain(fold: Fold, command: CommandOf<'drain.add'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const { drain, token, url, addon } = command;
  if (app.drains.has(drain)) return []; // A retried request.
  mustBeNew(app, url, addon);
  const own = [...app.drains.values()].filter((each) => each.addon === null);
  if (addon === null && own.length >= DRAINS_MAX) {
    throw new PlatformError('invalid_params', `You have reached the limit of ${DRAINS_MAX} drains per app.`, {
      hint: 'See `kith drains -a APP`, and remove one with `kith drains:remove DRAIN -a APP`',
    });
  }
  const parents = headsOf(state.drains.get(drain)?.added);
  return [
    { parents, body: { kind: 'drain.add', app: app.id, drain, token, url, addon, ...rulesFor(addon) } },
  ];
}

/** Changes a log drain's URL. The drain keeps its token and its position in the log. */
export function setLogDrain(fold: Fold, command: CommandOf<'drain.set'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const { drain, url } = command;
  const { token, addon, url: before } = mustLogDrain(app, drain);
  if (isSameSealed(url, before)) return [];
  mustBeNew(app, url, addon);
  const parents = headsOf(state.drains.get(drain)?.added);
  return [
    { parents, body: { kind: 'drain.add', app: app.id, drain, token, url, addon, ...rulesFor(addon) } },
  ];
}

/** The address rules for user-supplied URLs do not apply to the log drains of add-ons. */
function rulesFor(addon: AddonId | null): { readonly hasRules?: true } {
  return addon === null ? { hasRules: true } : {};
}

export function removeLogDrain(fold: Fold, command: CommandOf<'drain.remove'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const { id } = mustLogDrain(app, command.drain);
  const parents = headsOf(state.drains.get(id)?.added);
  return [{ parents, body: { kind: 'drain.remove', app: app.id, drain: id } }];
}

function mustLogDrain(app: App, id: LogDrain['id']): LogDrain {
  const found = app.drains.get(id);
  if (found !== undefined) return found;
  throw notFound('log_drain', "Couldn't find that drain.");
}

/**
 * Rejects a duplicate URL; within an app, equal URLs seal to equal bytes. Two add-ons may share a URL, because their
 * drain tokens differ.
 */
function mustBeNew(app: App, url: Sealed, addon: AddonId | null): void {
  const isTaken = [...app.drains.values()].some(
    (other) => other.addon === addon && isSameSealed(other.url, url),
  );
  if (isTaken) throw new PlatformError('invalid_params', 'Url has already been taken.');
}
