import type { ProcessType } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { isSingleton } from '../../ledger/apps/placement-rules.ts';
import type { View } from '../../ledger/view.ts';
import { peerRef, type PeerRef } from '../peer-names.ts';

/** Kith's additions to a formation. Each field is present only if the rule is set. */
export type PlacementRules = {
  readonly singleton?: true;
  readonly pin?: { readonly peer: PeerRef; readonly devices: readonly string[] };
};

export function placementRules(view: View, app: App, type: ProcessType): PlacementRules {
  const pin = app.pins.get(type);
  return {
    ...(isSingleton(app, type) ? { singleton: true } : {}),
    ...(pin === undefined ? {} : { pin: { peer: peerRef(view, pin.peer), devices: pin.devices } }),
  };
}
