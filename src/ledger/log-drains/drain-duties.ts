import type { LogDrainId } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import type { Duty } from '../duty.ts';
import type { View } from '../view.ts';
import type { LogDrain } from './drain-types.ts';
import { fromValues } from '../../lib/collections/from-values.ts';

const KEY = 'drain/';

const dutiesOfApps = fromValues(({ destroyed, drains }: App): readonly Duty[] =>
  destroyed ? [] : [...drains.keys()].map((drain) => ({ kind: 'drain', key: KEY + drain })),
);

/** One duty per log drain: a single peer delivers its lines for as long as the drain exists. */
export function logDrainDuties(view: View): readonly Duty[] {
  return dutiesOfApps(view.apps);
}

export function logDrainOfDuty({ key }: Duty): LogDrainId {
  return key.slice(KEY.length) as LogDrainId;
}

export type FoundLogDrain = { readonly app: App; readonly drain: LogDrain };

export function findLogDrain(view: View, id: LogDrainId): FoundLogDrain | null {
  for (const app of view.apps.values()) {
    const drain = app.destroyed ? undefined : app.drains.get(id);
    if (drain !== undefined) return { app, drain };
  }
  return null;
}
