import type { DynoId, PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App, FormationEntry } from '../../ledger/apps/app-types.ts';
import { sleepsAfterMs } from '../../ledger/apps/autosleep.ts';
import { quantityOf } from '../../ledger/apps/placement-rules.ts';
import { reportedSleep } from '../../lib/reports/reported-sleep.ts';
import { uuidOf } from '../../lib/names/uuid-of.ts';
import { runningDynos, type RunningDyno } from './dyno.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { canaryIndexes, isCanaryIndex } from '../../ledger/traffic/canary-dynos.ts';
import { AUTOSLEEP_FIELDS } from '../../previous-release.ts';

export type AutosleepResource = {
  /** What a user chose: minutes, `off` or `auto`. Null if nobody has. */
  readonly setting: number | 'off' | 'auto' | null;
  /** The limit that applies to the current formation. Null if the app stays awake. */
  readonly minutes: number | null;
  readonly idle_since: string | null;
} & typeof AUTOSLEEP_FIELDS;

export function autosleepResource(app: App, peers: readonly PeerStatus[]): AutosleepResource {
  const afterMs = sleepsAfterMs(app);
  const nap = reportedSleep(app, peers);
  return {
    setting: typeof app.autosleep === 'number' ? app.autosleep / 60 : app.autosleep,
    minutes: afterMs === null ? null : afterMs / 60_000,
    idle_since: nap === null ? null : isoTime(nap.since),
    ...AUTOSLEEP_FIELDS,
  };
}

/** The running dynos and, if the app sleeps, an `idle` dyno for each empty slot. An idle dyno is on no peer. */
export function listedDynos(app: App, peers: readonly PeerStatus[]): readonly RunningDyno[] {
  const running = runningDynos(app, peers);
  const nap = reportedSleep(app, peers);
  if (nap === null) return running;
  const idle = [...app.formation.values()].flatMap((entry) => idleDynos(app, entry, nap.since));
  return [...running, ...idle.filter(({ name }) => !running.some((dyno) => dyno.name === name))];
}

function idleDynos(app: App, { type, size }: FormationEntry, since: number): readonly RunningDyno[] {
  const indexes = Array.from({ length: quantityOf(app, type) }, (_, at) => at + 1);
  const shared = { type, size, since, state: 'idle', peer: '' as PeerId, crashes: 0, lastEnd: null };
  return [...indexes, ...canaryIndexes(app, type)].flatMap((index) => {
    const release = isCanaryIndex(index) ? (app.canary?.release ?? null) : app.current;
    const command = release === null ? undefined : app.releases.get(release)?.slug?.processTypes[type];
    if (release === null || command === undefined) return [];
    const name = `${type}.${index}`;
    const dyno = uuidOf('idle dyno', `${app.id}/${name}`) as DynoId;
    return [{ ...shared, dyno, name, index, command, release }];
  });
}
