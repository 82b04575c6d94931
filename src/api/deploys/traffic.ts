import type { ReleaseId } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { canaryIndexes, canaryObstacle, canaryRelease } from '../../ledger/traffic/canary-dynos.ts';
import type { Hsts, HttpsRedirect } from '../../ledger/traffic/traffic-types.ts';
import { releaseUuid } from '../../lib/names/uuids.ts';

type ReleaseRef = { readonly id: string; readonly label: string };

export type CanaryResource = {
  readonly stable: ReleaseRef;
  /** Null before the next release, and after an abort. */
  readonly release: ReleaseRef | null;
  /** 0 from an abort until its rollback has succeeded. */
  readonly percent: number;
  /** The number of canary dynos wanted. */
  readonly quantity: number;
  /** Why the canary cannot run. */
  readonly obstacle: string | null;
};

export type TrafficResource = {
  readonly canary: CanaryResource | null;
  readonly redirect: HttpsRedirect | null;
  readonly hsts: Hsts | null;
};

export function trafficResource(app: App): TrafficResource {
  return { canary: canaryResource(app), redirect: app.redirect, hsts: app.hsts };
}

export function canaryResource(app: App): CanaryResource | null {
  if (app.canary === null) return null;
  const ref = (id: ReleaseId): ReleaseRef => ({
    id: releaseUuid(id),
    label: app.releases.get(id)?.label ?? '',
  });
  const release = canaryRelease(app);
  return {
    stable: ref(app.canary.stable),
    release: release === undefined ? null : ref(release.id),
    percent: app.canary.percent,
    quantity: canaryIndexes(app, 'web').length,
    obstacle: release === undefined ? null : canaryObstacle(app, release),
  };
}
