import type { ProcessType } from '../../ids.ts';
import type { SlugRef } from '../releases/release-types.ts';
import type { App } from './app-types.ts';
import { currentRelease } from '../releases/current-release.ts';

/** Higher indexes belong to canaries. */
export const QUANTITY_MAX = 100;
export const DEVICES_MAX = 16;
/** A path below /dev. No step starts with a dot. */
export const DEVICE_PATTERN = /^\/dev(\/[\w#+:=@-][\w#+.:=@,-]*)+$/;

/** A user's explicit choice overrides the app.json of the current release. */
export function isSingleton(app: App, type: ProcessType): boolean {
  const release = currentRelease(app);
  return app.singletons.get(type) ?? release?.slug?.setup?.formation[type]?.singleton === true;
}

/** How many dynos the type should have. It may have been scaled higher before it became a singleton. */
export function quantityOf(app: App, type: ProcessType): number {
  return Math.min(app.formation.get(type)?.quantity ?? 0, isSingleton(app, type) ? 1 : Infinity);
}

/** The process types that become singletons when this slug is released. */
export function addedSingletons(app: App | undefined, { setup }: SlugRef): readonly ProcessType[] {
  return Object.entries(setup?.formation ?? {})
    .flatMap(([type, { singleton }]) => (singleton === true ? [type as ProcessType] : []))
    .filter((type) => app !== undefined && !app.singletons.has(type) && !isSingleton(app, type));
}
