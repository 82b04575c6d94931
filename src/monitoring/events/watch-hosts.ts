/*
 * Every host watches the others, so each can say since when one is away. When that host returns, only one of those
 * that stayed together reports it: the one with the lowest id. In a split each side reports, and
 * `src/api/events/tell-outages.ts` merges the reports.
 */
import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { Absence } from '../../ledger/events/event-types.ts';

/** After a host answers again, its facts get this long to show whether its agent is a new one. */
export const SETTLE_MS = 4_000;

export type Away = {
  readonly host: PeerId;
  readonly since: number;
  /** The run of its agent before it left. Null if this agent did not see it leave. */
  readonly run: string | null;
  /** It missed more than a probe. */
  readonly isConfirmed: boolean;
  readonly isMineToReport: boolean;
  readonly backAt: number | null;
};

export type HostWatch = {
  /** The runs of the hosts that answered at the last look. */
  readonly present: ReadonlyMap<PeerId, string>;
  readonly away: readonly Away[];
};

/** @param saved the hosts that were away when the last agent ended */
export function resumeWatch(saved: readonly Pick<Away, 'host' | 'since'>[]): HostWatch {
  return { present: new Map(), away: saved.map(({ host, since }) => leaving(host, since, null)) };
}

/** Keeps the lengths right when this host's clock is set. Saved times came from an earlier clock, and stay. */
export function afterClockJump(watch: HostWatch, jumpMs: number, startedAt: number): HostWatch {
  const away = watch.away.map((each) => ({
    ...each,
    since: each.run !== null || each.since === startedAt ? each.since + jumpMs : each.since,
    backAt: each.backAt === null ? null : each.backAt + jumpMs,
  }));
  return { ...watch, away };
}

export function watchHosts(
  watch: HostWatch,
  self: PeerId,
  statuses: readonly PeerStatus[],
  now: number,
): { readonly watch: HostWatch; readonly ended: readonly Absence[] } {
  const isReporter = !statuses.some(
    ({ peer, verdict, facts }) => peer < self && verdict === 'alive' && facts !== null,
  );
  const known = new Map(watch.away.map((each) => [each.host, each]));
  const present = new Map<PeerId, string>();
  const away: Away[] = [];
  const ended: Absence[] = [];
  for (const { peer, verdict, facts } of statuses) {
    const was = known.get(peer);
    known.delete(peer);
    if (verdict !== 'alive' || facts === null) {
      const left = was ?? leaving(peer, now, watch.present.get(peer) ?? null);
      const isConfirmed = left.isConfirmed || (verdict !== 'unreachable' && verdict !== 'alive');
      away.push({
        ...left,
        isConfirmed,
        isMineToReport: left.isMineToReport || (isConfirmed && isReporter),
        backAt: null,
      });
      continue;
    }
    const { run } = facts;
    present.set(peer, run);
    // This agent cannot know how long a host was away that it did not see leave. That host reports it.
    if (was?.run == null || !was.isConfirmed) continue;
    const backAt = was.backAt ?? now;
    if (now - backAt < SETTLE_MS) away.push({ ...was, backAt });
    else if (was.isMineToReport) ended.push(absenceOf(was, run === was.run ? 'cut' : 'down', run, backAt));
  }
  for (const was of known.values())
    if (was.isConfirmed && was.backAt === null && isReporter) ended.push(absenceOf(was, 'removed', '', now));
  return { watch: { present, away }, ended };
}

function leaving(host: PeerId, since: number, run: string | null): Away {
  return { host, since, run, isConfirmed: false, isMineToReport: false, backAt: null };
}

function absenceOf({ host, since }: Away, cause: Absence['cause'], run: string, to: number): Absence {
  return { host, cause, run, from: since, to, awayMs: to < since ? null : to - since, times: 1 };
}
