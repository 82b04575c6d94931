/*
 * A var reaches the code that serves. While newer code is held back, that takes two releases:
 *
 * 1. The *stand-in* has the serving code and the newest vars, and runs no release command, because old migrations
 *    often reject a newer schema. It is judged like any change of config.
 * 2. The next release has the held code again, so the newest release is still what the owner asked for. It becomes
 *    current once the stand-in has an outcome.
 *
 * Neither writes a slug, so a concurrent deploy wins over both.
 */
import type { OpId } from '../../ids.ts';
import type { AppState } from '../apps/app-state.ts';
import type { App } from '../apps/app-types.ts';
import type { CommandContext } from '../command.ts';
import { draftRef } from '../draft-ref.ts';
import type { OpBodyOf, OpDraft } from '../op.ts';
import { currentRelease } from '../releases/current-release.ts';
import { snapshotOfHeads } from '../releases/fold-release.ts';
import { releaseDraft } from '../releases/release-draft.ts';
import { newestReleases } from '../releases/release-history.ts';
import { isAllOrNothing } from '../releases/release-status.ts';
import { configDescription } from '../releases/release-text.ts';
import type { Release } from '../releases/release-types.ts';
import { isSameSealed } from '../same-sealed.ts';
import { isBehind, isConfigChange, ownersChanges } from './fallback.ts';
import type { Launch } from './outcome-types.ts';
import { canRun } from './resumed.ts';

type OnApp = { readonly state: AppState; readonly app: App };
type Change = Pick<OpBodyOf<'release'>, 'description' | 'config'>;

/** Older releases are on disk. */
const RELEASES_MAX = 100;

/** The releases for a change of config vars. */
export function configDrafts(on: OnApp, config: Change['config'], by: CommandContext): readonly OpDraft[] {
  const { state, app } = on;
  const change = { description: configDescription(config), config };
  const serving = currentRelease(app);
  if (isBehind(app) && serving && mayStandIn(on, serving) && wouldDiffer(app, serving, config))
    return pair(on, serving, change, by, 0, {});
  const skipsWith = isOvertaken(app) ? serving?.slug?.id : undefined;
  return [
    releaseDraft(state, by, { cause: 'config', slug: null, ...change, ...(skipsWith && { skipsWith }) }),
  ];
}

/**
 * The releases that follow when code is held back together with vars that the fallback has never been given.
 * @param at how many drafts come before these, beginning with that of the launch
 */
export function draftsAfterHold(
  on: OnApp,
  { held, fallback, launch }: { readonly held: Release; readonly fallback: Release; readonly launch: Launch },
  by: CommandContext,
  at: number,
): readonly OpDraft[] {
  if (isConfigChange(held, fallback) || !mayStandIn(on, fallback) || !hasUntriedVars(on.app, fallback))
    return [];
  const isPending = on.app.heads.some((id) => on.app.releases.get(id)?.status === 'pending');
  // Both sides of a split then write the same two releases.
  const own = { ...by, request: `stand-in/${held.id}` };
  const change = { description: 'Use the new config vars', config: {} };
  return pair(on, fallback, change, own, at, { skipsCommand: true, ...(!isPending && { heldAs: launch }) });
}

function pair(
  { state, app }: OnApp,
  { slug, number, standsIn: origin = number }: Release,
  { description, config }: Change,
  by: CommandContext,
  at: number,
  again: Pick<OpBodyOf<'release'>, 'skipsCommand' | 'heldAs'>,
): readonly OpDraft[] {
  if (slug === null) return [];
  const plain = { cause: 'config', slug: null } as const;
  const { slugBy } = snapshotOfHeads(state.releases);
  const writer = slugBy === null ? undefined : app.releases.get(slugBy);
  const first = releaseDraft(state, by, {
    ...plain,
    description: `${description} with the code of v${origin}`,
    config,
    skipsCommand: true,
    standsIn: { slug, origin },
  });
  const second = releaseDraft(state, by, {
    ...plain,
    description: `${description} with the code of ${writer?.label}`,
    config: {},
    ...again,
  });
  const launched: readonly OpId[] = at > 0 ? [draftRef(0)] : [];
  return [
    { ...first, parents: [...first.parents, ...launched] },
    { ...second, parents: [draftRef(at)] },
  ];
}

/** A site gets its code and vars together. A deploy whose release command runs is about to get its own try. */
function mayStandIn({ state, app }: OnApp, serving: Release): boolean {
  return (
    app.ordered === undefined &&
    app.canary === null &&
    !isConfigChange(serving, snapshotOfHeads(state.releases)) &&
    canRun(app, serving) &&
    !releasesAfter(app, serving.number).some(
      ({ status, cause }) => status === 'pending' && isAllOrNothing(cause),
    )
  );
}

/** False if the change only returns to the vars that the release has. */
function wouldDiffer(app: App, release: Release, config: Change['config']): boolean {
  return (
    Object.entries(config).some(
      ([key, value]) => !isSameSealed(release.config.get(key)?.value ?? null, value),
    ) || ownersChanges(app, app, release).some((key) => !Object.hasOwn(config, key))
  );
}

/** Whether the owner's vars differ from the fallback's, and from those with which its code was last judged. */
function hasUntriedVars(app: App, fallback: Release): boolean {
  const judged = releasesAfter(app, fallback.number).find(
    (each) => isConfigChange(each, fallback) && (each.launches?.length ?? 0) > 0,
  );
  return [fallback, judged ?? fallback].every((each) => ownersChanges(app, app, each).length > 0);
}

function releasesAfter(app: App, number: number): readonly Release[] {
  const found: Release[] = [];
  for (const each of newestReleases(app).take(RELEASES_MAX)) {
    if (each.number <= number) break;
    found.push(each);
  }
  return found;
}

/** Whether the release command of newer code than the current is running, or has failed. It may have migrated some data. */
function isOvertaken(app: App): boolean {
  const last = newestReleases(app)
    .take(RELEASES_MAX)
    .find(({ cause }) => isAllOrNothing(cause));
  if (last === undefined || last.status === 'succeeded' || last.cause === 'rollback') return false;
  return last.slug?.id !== currentRelease(app)?.slug?.id;
}
