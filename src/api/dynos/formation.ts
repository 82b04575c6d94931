import { PlatformError } from '../../errors.ts';
import type { ProcessType } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { missingTypeHint } from '../../ledger/apps/decide-formation.ts';
import { waitsForStart } from '../../ledger/jobs/jobs-of.ts';
import { appRef, type AppRef } from '../app.ts';
import { DEFAULT_SIZE } from '../../dyno-sizes.ts';
import { formationUuid, uuidOf } from '../../lib/names/uuids.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { isSingleton, quantityOf } from '../../ledger/apps/placement-rules.ts';
import type { PlacementRules } from './placement-rules.ts';
import type { CanaryResource } from '../deploys/traffic.ts';
import { currentRelease } from '../../ledger/releases/current-release.ts';
import type { NamedResource } from '../stack.ts';

export type FormationResource = PlacementRules & {
  readonly id: string;
  readonly app: AppRef;
  readonly type: string;
  readonly command: string;
  readonly quantity: number;
  readonly size: string;
  /** Heroku's newer form of `size`. */
  readonly dyno_size: NamedResource;
  /** Kith extension: the quantity before the whole app was scaled to zero. */
  readonly stopped_quantity?: number;
  /** Kith extension, present from the app's Stop, which pauses its jobs, until its Start. */
  readonly stopped_jobs?: true;
  /** Kith extension, present on `web` during a canary. */
  readonly canary?: CanaryResource;
  /** Only after a change that has opened a way in, set a size that does not apply, left jobs paused, or stopped a type while a release is held back. */
  readonly warnings?: readonly string[];
  readonly created_at: string;
  readonly updated_at: string;
};

/** The process types that the current release declares or that have been scaled, sorted by name. */
export function processTypes(app: App): readonly ProcessType[] {
  return [...new Set([...commands(app).keys(), ...app.formation.keys()])].sort();
}

export function formationResource(app: App, type: ProcessType): FormationResource {
  const entry = app.formation.get(type);
  const size = entry?.size ?? DEFAULT_SIZE.name;
  return {
    id: formationUuid(app.id, type),
    app: appRef(app),
    type,
    command: commands(app).get(type) ?? '',
    quantity: quantityOf(app, type),
    size,
    dyno_size: { id: uuidOf('dyno-size', size), name: size },
    ...(entry?.stopped !== undefined &&
      commands(app).has(type) && { stopped_quantity: isSingleton(app, type) ? 1 : entry.stopped }),
    ...(waitsForStart(app) && { stopped_jobs: true }),
    created_at: isoTime(app.createdAt),
    updated_at: isoTime(entry?.updatedAt ?? app.updatedAt),
  };
}

export function mustFindProcessType(app: App, idOrType: string): ProcessType {
  const found = processTypes(app).find(
    (type) => type === idOrType || formationUuid(app.id, type) === idOrType,
  );
  if (found !== undefined) return found;
  throw new PlatformError('not_found', `Couldn't find the process type "${idOrType}" of "${app.name}".`, {
    resource: 'process_type',
    hint: missingTypeHint(app),
  });
}

/** Parses a quantity. A leading sign makes it relative. */
export function quantityUpdate(quantity: number | string | undefined): {
  readonly quantity?: number;
  readonly by?: number;
} {
  if (quantity === undefined) return {};
  if (typeof quantity === 'string' && /^[+-]/.test(quantity)) return { by: Number(quantity) };
  return { quantity: Number(quantity) };
}

function commands(app: App): ReadonlyMap<ProcessType, string> {
  const release = currentRelease(app);
  // A map, because a process type may be called `constructor`.
  return new Map(Object.entries(release?.slug?.processTypes ?? {}) as [ProcessType, string][]);
}
