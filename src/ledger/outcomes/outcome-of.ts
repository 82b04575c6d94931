/*
 * A release is live once all its dynos have stayed up, unless it answers with errors (`src/outcomes/judge/step-answers.ts`).
 *
 * 1. Until then, watching it is the duty of one peer (`src/ledger/outcomes/launch-duties.ts`).
 * 2. That peer judges the dynos (`src/outcomes/judge/step-launch.ts`) and writes `release.outcome`. If it dies, the next
 *    one starts its own watch. The CLI applies the same rules to dynos that it waits for (`src/outcomes/judge/steadiness.ts`).
 * 3. `outcomeOf` reads only the ledger, so pushes, git hosts, promotions and notifications agree on every peer.
 *
 * Invariant: a live release fails only for its first answers or its workers' first starts, and at most once. A crash next
 * week is not the deploy's fault.
 * A failed launch may still become live: dynos recover, and a peer that was cut off may have missed them.
 */
import type { App } from '../apps/app-types.ts';
import { quantityOf } from '../apps/placement-rules.ts';
import { canaryIndexes } from '../traffic/canary-dynos.ts';
import { newestReleases } from '../releases/release-history.ts';
import type { Release } from '../releases/release-types.ts';
import type { Launch, Outcome, Warning } from './outcome-types.ts';
import { isBarred } from './resumed.ts';
import { aftermathOf, lastLaunch } from './standing.ts';

const PLAIN = { cause: null, reason: null } as const;

/** Null if the release has no slug, or an older agent made it. A failed release command is always known. */
export function outcomeOf(app: App, release: Release): Outcome | null {
  if (release.status === 'pending') return { state: 'pending', ...PLAIN };
  if (release.status === 'failed') {
    const why = release.settled?.reason ?? null;
    const reason = `The release command failed${why === null ? '' : `: ${why}`}`;
    return { state: 'failed', cause: 'release_command', reason };
  }
  if (release.slug === null || release.launches === undefined) return null;
  const failure = launchOf(app, release)?.failure;
  if (failure === null) return { state: 'live', ...PLAIN };
  if (failure !== undefined) return { state: 'failed', ...failure };
  if (release.id === app.heldBack && !app.destroyed) return { state: 'pending', ...PLAIN };
  const isReplaced = ![app.current, app.canary?.release].includes(release.id);
  if (app.destroyed || (isReplaced && !hasStayedIdle(app, release))) return { state: 'superseded', ...PLAIN };
  if (wantedFormation(app, release).length > 0) return { state: 'pending', ...PLAIN };
  return { state: 'idle', cause: null, reason: 'No dynos are scaled up' };
}

/** What Kith has to tell about a release that is live and current. `previous` is the label of its fallback. */
export function warningOf(app: App, release: Release): (Warning & { readonly previous: string }) | undefined {
  const isLive = release.id === app.current && outcomeOf(app, release)?.state === 'live';
  const warning =
    isLive && wantedFormation(app, release).length > 0 ? aftermathOf(release)?.warning : undefined;
  const fallback = warning && release.fallback && app.releases.get(release.fallback);
  return warning && fallback ? { ...warning, previous: fallback.label } : undefined;
}

export function newestOutcome(app: App): { readonly release: Release; readonly outcome: Outcome } | null {
  const [release] = newestReleases(app);
  const outcome = release === undefined ? null : outcomeOf(app, release);
  return release === undefined || outcome === null ? null : { release, outcome };
}

/** The dynos that should run this release now. Types without dynos are left out. */
export function wantedFormation(
  app: App,
  release: Release,
): readonly { readonly type: string; readonly quantity: number }[] {
  const { id, slug } = release;
  if (app.destroyed || ![app.current, app.canary?.release].includes(id)) return [];
  return [...app.formation.keys()]
    .filter((type) => Object.hasOwn(slug?.processTypes ?? {}, type))
    .filter((type) => id !== app.current || !isBarred(app, type, release))
    .map((type) => ({
      type,
      quantity: id === app.current ? quantityOf(app, type) : canaryIndexes(app, type).length,
    }))
    .filter(({ quantity }) => quantity > 0);
}

/** Scaling down later must not make a release that never came up look deployed. */
function hasStayedIdle({ formation }: App, { slug, createdAt }: Release): boolean {
  return formation
    .values()
    .filter(({ type }) => Object.hasOwn(slug?.processTypes ?? {}, type))
    .every(({ quantity, updatedAt }) => quantity === 0 && updatedAt <= createdAt);
}

/** A full launch counts before a canary's. */
function launchOf(app: App, { id, launches = [] }: Release): Launch | undefined {
  const full = launches.filter(({ isCanary }) => !isCanary);
  const counted = full.length > 0 || id === app.current ? full : launches;
  return lastLaunch(counted);
}
