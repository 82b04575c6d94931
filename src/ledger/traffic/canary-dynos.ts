/*
 * Canary dynos are web dynos in slots above those that a formation can use: web.101 and up. Placement, failover and
 * draining treat them like any other, and the index alone tells a peer which side a dyno is on.
 */
import type { ProcessType } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import { addedSingletons, isSingleton, QUANTITY_MAX, quantityOf } from '../apps/placement-rules.ts';
import type { Release } from '../releases/release-types.ts';
import { TEST_INDEX } from '../../lib/names/test-dyno.ts';

const WEB = 'web' as ProcessType;

export function isCanaryIndex(index: number): boolean {
  return index > QUANTITY_MAX && index !== TEST_INDEX;
}

export function canaryRelease({ canary, releases }: App): Release | undefined {
  return canary?.release ? releases.get(canary.release) : undefined;
}

/** The canary's slots: enough that a canary dyno gets no more requests than a web dyno did before. */
export function canaryIndexes(app: App, type: string): readonly number[] {
  const release = canaryRelease(app);
  if (type !== WEB || release === undefined || canaryObstacle(app, release) !== null) return [];
  const length = Math.ceil((quantityOf(app, WEB) * (app.canary?.percent ?? 0)) / 100);
  return Array.from({ length }, (_, at) => QUANTITY_MAX + 1 + at);
}

/** Why this release's web dynos cannot run beside the current ones, or null if they can. */
export function canaryObstacle(app: App, { label, slug }: Release): string | null {
  if (slug?.processTypes[WEB] === undefined) return `${label} has no web process`;
  const volume = app.volumes.values().find(({ mount }) => mount?.type === WEB);
  if (volume !== undefined) return `web mounts the volume "${volume.name}", which two releases cannot share`;
  if (app.shares.values().some(({ type }) => type === WEB)) return 'web mounts a shared volume';
  if (isSingleton(app, WEB) || addedSingletons(app, slug).includes(WEB)) return 'web is a singleton';
  if ((app.pins.get(WEB)?.devices.length ?? 0) > 0)
    return 'web uses a device, which two releases cannot share';
  return quantityOf(app, WEB) === 0 ? 'web is scaled to 0' : null;
}
