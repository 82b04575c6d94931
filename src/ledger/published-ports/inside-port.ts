import type { ProcessType } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import type { Protocol, Publication } from './published-types.ts';
import { currentSlug } from '../releases/current-release.ts';

/**
 * The dyno's port for the first outside port, or null for its $PORT. By default, a single port goes to the $PORT of a
 * slug, and everything else keeps its number.
 */
export function insideOf(app: App, { inside, first, count }: Publication): number | null {
  if (inside !== null) return inside;
  const slug = currentSlug(app);
  return count > 1 || slug?.format === 'image' ? first : null;
}

/** Whether a published port of this protocol goes to the type's $PORT. */
export function publishesOwnPort(app: App, type: ProcessType, protocol: Protocol): boolean {
  return app.published
    .values()
    .some((port) => port.type === type && port.protocol === protocol && insideOf(app, port) === null);
}

/** Whether the type listens on a published port other than its $PORT. */
export function hasFixedPort(app: App, type: ProcessType): boolean {
  return app.published.values().some((port) => port.type === type && insideOf(app, port) !== null);
}
