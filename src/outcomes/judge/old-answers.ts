/*
 * How the old code answers now. Errors that it has too come from something that both use, such as a database. If no
 * old dyno can run beside the new one, its last answer before the stop counts.
 */
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { newestReleases } from '../../ledger/releases/release-history.ts';
import type { Release } from '../../ledger/releases/release-types.ts';
import { SILENCE } from '../../lib/reports/answer-status.ts';
import { liveDynos, type LiveDyno } from '../../lib/reports/live-dynos.ts';
import { failsToo, mayBeExcused, NOT_READY } from '../answers.ts';
import { fallbackOf } from '../../ledger/outcomes/fallback.ts';
import { aftermathOf } from '../../ledger/outcomes/standing.ts';
import { lastFrontStatus, type RouterLine } from './visits.ts';

export type OldAnswers = {
  readonly isAsked: boolean;
  readonly isOut: boolean;
  /** The last two answers to Kith's requests. */
  readonly statuses: readonly number[];
  /** What its last visitor got from `/`. */
  readonly logged: number | null;
};

export const NO_OLD_ANSWERS: OldAnswers = { isAsked: false, isOut: false, statuses: [], logged: null };

/** The web dyno that the release replaces: one of its fallback, or of a later release that visitors have reached. */
export function oldDynoOf(app: App, release: Release, peers: readonly PeerStatus[]): LiveDyno | undefined {
  const fallback = blameless(app, release);
  if (fallback === undefined) return undefined;
  const numberOf = (dyno: LiveDyno): number => app.releases.get(dyno.release)?.number ?? Infinity;
  const hasServed = (dyno: LiveDyno): boolean =>
    dyno.release === fallback.id || (dyno.answer === 'good' && numberOf(dyno) < release.number);
  return liveDynos(app, peers)
    .filter((dyno) => dyno.type === 'web' && ['up', 'draining'].includes(dyno.phase) && hasServed(dyno))
    .sort((a, b) => numberOf(b) - numberOf(a))[0];
}

export function withOldAnswer(before: OldAnswers, status: number | null): OldAnswers {
  return { ...before, isOut: false, statuses: [...before.statuses, status ?? []].flat().slice(-2) };
}

export function withLoggedAnswer(
  before: OldAnswers,
  lines: readonly RouterLine[],
  app: App,
  release: Release,
): OldAnswers {
  const fallback = blameless(app, release);
  if (fallback === undefined || hasOtherFailed(app, fallback, release)) return before;
  const beganMs = release.settled?.hlc.ms ?? release.createdAt;
  return { ...before, logged: lastFrontStatus(lines, fallback.createdAt, beganMs) };
}

export function lastOldStatus(old: OldAnswers, app: App, release: Release): number | undefined {
  return allStatuses(old, app, release).at(-1);
}

/** One error is enough only if it is plain, and the old dyno cannot be asked again. */
export function isExcusedByOld(
  status: number,
  old: OldAnswers,
  app: App,
  release: Release,
  peers: readonly PeerStatus[],
): boolean {
  const [last, earlier] = allStatuses(old, app, release).toReversed();
  if (last === undefined || !failsToo(last, status)) return false;
  const isFinal = !NOT_READY.includes(last) && oldDynoOf(app, release, peers) === undefined;
  return isFinal || (earlier !== undefined && failsToo(earlier, status));
}

/** Oldest first. A warning stands for many answers. A dyno that stopped during the only request has said nothing. */
function allStatuses({ statuses, logged }: OldAnswers, app: App, release: Release): readonly number[] {
  const fallback = blameless(app, release);
  const told = (fallback && aftermathOf(fallback)?.warning?.status) ?? [];
  return [told, told, logged ?? [], statuses.length === 1 && statuses[0] === SILENCE ? [] : statuses].flat();
}

function blameless(app: App, release: Release): Release | undefined {
  return mayBeExcused(app, release) ? fallbackOf(app, release) : undefined;
}

/** The visitors of a failed release say nothing about its fallback. */
function hasOtherFailed(app: App, fallback: Release, release: Release): boolean {
  for (const each of newestReleases(app)) {
    if (each.number <= fallback.number) break;
    if (each.id !== release.id && each.launches?.some(({ failure }) => failure !== null)) return true;
  }
  return false;
}
