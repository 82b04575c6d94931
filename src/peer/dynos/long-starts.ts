import { runsAsInDocker } from '../../dynos/life/runs-as-in-docker.ts';
import { LONG_START_MS } from '../../dynos/life/timeouts.ts';
import type { DynoFact } from '../../facts.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { View } from '../../ledger/view.ts';
import { knownSlots } from '../../dynos/placement/wanted.ts';
import { dynosByApp } from '../../lib/reports/dynos-by-app.ts';
import type { ReleaseId } from '../../ids.ts';

/** The app's dynos that are starting, and may take long because they run as in Docker. */
export function longStarts(view: View, app: App, peers: readonly PeerStatus[]): readonly DynoFact[] {
  const slots = knownSlots(view, app).filter(runsAsInDocker);
  return peers
    .flatMap(({ verdict, facts }) =>
      facts === null || verdict === 'down' || verdict === 'gone' ? [] : (dynosByApp(facts).get(app.id) ?? []),
    )
    .filter(({ phase, type }) => phase === 'starting' && slots.some((slot) => slot.type === type));
}

/** Whether routine work that stops the app should wait. */
export function mayBeMigrating(view: View, app: App, peers: readonly PeerStatus[], wallMs: number): boolean {
  return longStarts(view, app, peers).some(({ since }) => Math.abs(wallMs - since) < LONG_START_MS);
}

/** A starting dyno whose port is probably wrong, because nothing about its Dockerfile app suggests a long start. */
export function awaitingPort(
  view: View,
  app: App,
  release: ReleaseId,
  peers: readonly PeerStatus[],
): DynoFact | undefined {
  const slots = knownSlots(view, app).filter(
    ({ isForDocker, isInGroup, volumes, container }) =>
      isForDocker === true &&
      isInGroup !== true &&
      volumes.length === 0 &&
      (container?.bootSeconds ?? container?.hasDockerDefaults) === undefined,
  );
  return longStarts(view, app, peers).find(
    (fact) =>
      fact.release === release &&
      fact.port !== null &&
      slots.some(({ slot, listens }) => listens && slot === fact.slot),
  );
}
