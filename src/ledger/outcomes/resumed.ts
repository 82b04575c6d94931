/*
 * A process type that the owner has scaled to zero comes back only with the newest release. People stop old code so
 * that it never meets a migration, and Kith cannot know what happened meanwhile.
 */
import type { ProcessType } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import type { OpDraft } from '../op.ts';
import { currentRelease } from '../releases/current-release.ts';
import { newestReleases } from '../releases/release-history.ts';
import type { Release } from '../releases/release-types.ts';
import { holdOf, lastLaunch, standingOf } from './standing.ts';

export type Scaled = Pick<App, 'heads' | 'releases' | 'formation'>;

/** Whether the type has been scaled up from zero while a newer release than this one existed. */
export function isBarred(app: Scaled, type: string, { number, standsIn: origin = number }: Release): boolean {
  const resumedAt = app.formation.get(type as ProcessType)?.resumedAt ?? 0;
  if (resumedAt <= origin) return false;
  for (const each of newestReleases(app)) {
    if (each.number <= origin) break;
    // A stand-in is the newest that can run if the release command after it has failed.
    if (each.number <= resumedAt && each.status !== 'failed') return (each.standsIn ?? each.number) > origin;
  }
  return false;
}

/** The types with dynos that must not run this release. */
export function barredTypes(app: Scaled, release: Release): readonly ProcessType[] {
  return [...app.formation.values()].flatMap(({ type, quantity }) =>
    quantity > 0 && isBarred(app, type, release) ? type : [],
  );
}

/** Whether any dyno would run this release if it were current. */
export function canRun(app: Scaled, release: Release): boolean {
  return app.formation
    .values()
    .some(
      ({ type, quantity }) =>
        quantity > 0 &&
        Object.hasOwn(release.slug?.processTypes ?? {}, type) &&
        !isBarred(app, type, release),
    );
}

/** The release that the type's dynos run. Undefined while they wait for its release command. */
export function releaseOfType(app: App, type: string): Release | undefined {
  const current = currentRelease(app);
  if (current === undefined || !isBarred(app, type, current)) return current;
  const newest = newestReleases(app).find(
    ({ status, standsIn }) => status === 'succeeded' && standsIn === undefined,
  );
  return newest === undefined || isBarred(app, type, newest) ? undefined : newest;
}

/** The release for jobs and one-off dynos. If only types that came back from zero run, the data belongs to theirs. */
export function releaseOfData(app: App): Release | undefined {
  const current = currentRelease(app);
  const [type] = current === undefined || canRun(app, current) ? [] : barredTypes(app, current);
  return (type && releaseOfType(app, type)) || current;
}

/**
 * The types that this request scales up from zero. A deploy that lacked a type is not the owner's order. With a
 * canary, the owner has chosen to keep an earlier release.
 */
export function resumedTypes(
  { formation, canary }: App,
  wanted: ReadonlyMap<ProcessType, { readonly quantity: number }>,
): readonly ProcessType[] {
  return [...(canary === null ? wanted : [])].flatMap(([type, { quantity }]) => {
    const before = formation.get(type);
    return quantity > 0 && before?.quantity === 0 && before.beforeDeploy === undefined ? type : [];
  });
}

export function newestNumber(app: App): number {
  return newestReleases(app).next().value?.number ?? 0;
}

/** A release that is held back for the failure of a type becomes current again if that type can run nothing else. */
export function endOfHold(app: App, resumed: readonly string[]): readonly OpDraft[] {
  const release = app.heldBack === undefined ? undefined : app.releases.get(app.heldBack);
  if (release === undefined || standingOf(release) !== 'held') return [];
  const [last, hold] = [
    lastLaunch(release.launches?.filter((each) => !each.isCanary) ?? []),
    holdOf(release),
  ];
  if (last === undefined || hold === undefined || !resumed.includes(hold.type)) return [];
  const launch = { ...last, hold: { ...hold, round: hold.round + 1, stage: 'trying' } } as const;
  return [
    { parents: [release.op], body: { kind: 'release.outcome', app: app.id, release: release.op, launch } },
  ];
}
