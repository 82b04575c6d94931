import type { ProcessType, ReleaseId } from '../../ids.ts';
import { digest } from '../codec.ts';
import type { App } from './app-types.ts';
import { isSingleton } from './placement-rules.ts';
import { settingMark } from '../health-checks/checks-of.ts';
import { publishesOwnPort } from '../published-ports/inside-port.ts';
import { addonMarks } from '../traffic/addon-changes.ts';
import { isCanaryIndex } from '../traffic/canary-dynos.ts';
import { releaseOfType } from '../outcomes/resumed.ts';
import { slugPortOf } from '../containers/slug-port.ts';

/**
 * Identifies what a slot should run. It combines the slot's release, the latest restart requests (for app, type and
 * slot), the type's mounts, and whether the type has an internal port. A dyno with a different generation is replaced.
 * Null if the app has no release.
 */
export function generationOf(app: App, type: ProcessType, index: number): string | null {
  const release = isCanaryIndex(index)
    ? (app.canary?.release ?? null)
    : (releaseOfType(app, type)?.id ?? null);
  if (release === null) return null;
  const restarts = ['', type, `${type}.${index}`].flatMap(
    (scope) => app.restarts.get(scope)?.slice(0, 8) ?? [],
  );
  return [
    release.slice(0, 16),
    ...addonMarks(app, release),
    ...restarts,
    ...containerOf(app, type, release),
    ...(app.group === null ? [] : [app.group.isOpen === true ? 'dns' : 'group']),
    ...mountsOf(app, type),
    ...checkOf(app, type),
    ...openOf(app, type),
    ...rulesOf(app, type),
  ].join('.');
}

/** Whether dynos of this type get a TCP port: true for `web`, and if an internal or published port leads to it. */
export function listens(app: App, type: ProcessType): boolean {
  return type === 'web' || app.ports.has(type) || publishesOwnPort(app, type, 'tcp');
}

/** The internal port's number is left out: the dyno listens on its own TCP port, so renumbering needs no restart. */
function openOf(app: App, type: ProcessType): readonly string[] {
  if (type === 'web') return [];
  if (listens(app, type)) return ['open'];
  return publishesOwnPort(app, type, 'udp') ? ['udp'] : [];
}

/** A slug's dynos take new timeouts as they run. */
function containerOf(app: App, type: ProcessType, release: ReleaseId): readonly string[] {
  const container = app.containers.get(type);
  if (container === undefined) return [];
  if (app.releases.get(release)?.slug?.format === 'image') return [container.version];
  const port = slugPortOf(app, type);
  return [...(port === undefined ? [] : [`p${port}`]), ...(container.settings.isLoopback ? ['lo'] : [])];
}

/** Includes which copy of each volume is mounted, so that restoring a volume replaces its dynos. */
function mountsOf(app: App, type: ProcessType): readonly string[] {
  const mounted = [...app.volumes.values()]
    .filter(({ mount }) => mount?.type === type)
    .map(({ place, mount }) => `${mount?.by}/${place.copy}`);
  return mounted.length === 0 ? [] : [digest(mounted.sort().join(' ')).slice(0, 8)];
}

/** A dyno gets its lease and devices at its start. A pin without devices needs no restart. */
function rulesOf(app: App, type: ProcessType): readonly string[] {
  const devices = app.pins.get(type)?.devices ?? [];
  return [
    ...(isSingleton(app, type) ? ['single'] : []),
    ...(devices.length === 0 ? [] : [digest(devices.join(' ')).slice(0, 8)]),
  ];
}

/** New dynos prove a changed health check, so a wrong one does not stop the dynos that serve. */
function checkOf(app: App, type: ProcessType): readonly string[] {
  const setting = app.checks.get(type);
  return setting === undefined ? [] : [settingMark(setting)];
}
