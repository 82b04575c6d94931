/* Which site gets which edition. This depends only on the view, so every host of the office gives the same order. */
import { remembered } from '../../lib/collections/remembered.ts';
import type { AppId, BlobId } from '../../ids.ts';
import type { SiteFile } from '../../sites/files/shipment.ts';
import { linksOf } from '../sites/links.ts';
import type { SiteId, SiteLink } from '../sites/site-types.ts';
import type { KithPackages } from '../../sites/upgrades/upgrade-part.ts';
import type { View } from '../view.ts';
import type { Current, Edition, Rollout, RolloutPlan, Subject } from './rollout-types.ts';
import type { App } from '../apps/app-types.ts';
import { SITE_TRIAL_MS } from '../../outcomes/limits.ts';

const PASSED_KEPT = 3;

const NO_PLAN: RolloutPlan = {
  isOn: false,
  to: null,
  first: [],
  skip: [],
  at: null,
  waitSeconds: SITE_TRIAL_MS / 1_000,
  quantities: {},
  attempt: 0,
};

/** The sites that run this cluster's apps, by name. */
export const appSites = remembered((view: View): readonly SiteLink[] =>
  linksOf(view).filter(({ side, purpose }) => side === 'office' && purpose === 'apps'),
);

export function rolloutOf(view: View, subject: Subject): Rollout {
  return (
    view.rollouts?.get(subject) ?? {
      subject,
      plan: null,
      current: null,
      approved: null,
      passed: [],
      held: new Map(),
      pinned: new Map(),
      vars: new Map(),
      sent: { sites: [], vars: [] },
    }
  );
}

export function planOf(view: View, subject: Subject): RolloutPlan {
  return view.rollouts?.get(subject)?.plan ?? (isApp(subject) ? NO_PLAN : planLikeApps(view));
}

/** Until an admin changes Kith's plan, upgrades take the same waves as the apps. Stacks always do. */
const planLikeApps = remembered((view: View): RolloutPlan => {
  const plans = liveRollouts(view).flatMap(({ plan }) => (plan?.isOn === true ? plan : []));
  const sites = appSites(view).map(({ id }) => id);
  const skip = sites.filter((site) => plans.some((plan) => plan.skip.includes(site)));
  const others = sites.filter((site) => !skip.includes(site));
  const first = others.filter((site) => plans.some((plan) => plan.first.includes(site)));
  return {
    ...NO_PLAN,
    isOn: true,
    first: first.length > 0 ? first : others.slice(0, 1),
    skip,
    ...(plans.length > 0 && { waitSeconds: Math.max(...plans.map(({ waitSeconds }) => waitSeconds)) }),
  };
});

/** The rollouts that an admin steers. Leaves out destroyed apps and a cancelled upgrade. */
export function liveRollouts(view: View): readonly Rollout[] {
  const apps = [...(view.rollouts?.values() ?? [])].filter(
    ({ subject }) => appOfSubject(view, subject)?.destroyed === false,
  );
  return view.upgrade !== null && appSites(view).length > 0 ? [...apps, rolloutOf(view, 'kith')] : apps;
}

export function sendsStacks(view: View): boolean {
  return view.settings.has('patch-stacks') && view.stacks.size > 0 && appSites(view).length > 0;
}

/** `liveRollouts`, and that of the stacks. */
export function allRollouts(view: View): readonly Rollout[] {
  return liveRollouts(view).concat(sendsStacks(view) ? rolloutOf(view, 'stack') : []);
}

export function isApp(subject: Subject): subject is AppId {
  return subject !== 'kith' && subject !== 'stack';
}

export function appOfSubject({ apps }: View, subject: Subject): App | undefined {
  return isApp(subject) ? apps.get(subject) : undefined;
}

export function isTarget({ isOn, to }: RolloutPlan, site: SiteId): boolean {
  return isOn && (to?.includes(site) ?? true);
}

export function targetsOf(view: View, plan: RolloutPlan): readonly SiteLink[] {
  return appSites(view).filter(({ id }) => isTarget(plan, id));
}

/** The plan's first sites that can still vouch for an edition. */
export function firstSitesOf(view: View, plan: RolloutPlan): readonly SiteLink[] {
  return targetsOf(view, plan).filter(
    ({ id }) => plan.first.includes(id) && !plan.skip.includes(id) && plan.holds?.[id] === undefined,
  );
}

export function hasReached({ edition, progress }: Current, site: SiteId): boolean {
  if (progress.tag === 'done') return true;
  if (progress.tag === 'halted') return progress.kept.includes(site);
  return site <= progress.upTo || edition.first.includes(site);
}

export function editionFor(view: View, rollout: Rollout, site: SiteId): Edition | null {
  const { subject, current, held, pinned, approved } = rollout;
  if (current === null || !isTarget(planOf(view, subject), site)) return null;
  return pinned.get(site) ?? (hasReached(current, site) ? current.edition : (held.get(site) ?? approved));
}

export function editionsInUse({ current, approved, held, pinned }: Rollout): readonly Edition[] {
  return [...new Set([current?.edition, approved, ...held.values(), ...pinned.values()])].flatMap(
    (edition) => edition ?? [],
  );
}

/** An admin can also hold a site on one of an app's latest approved editions, whose stack images nothing else keeps. */
export function editionsKept(rollout: Rollout): readonly Edition[] {
  return editionsInUse(rollout).concat(isApp(rollout.subject) ? rollout.passed.slice(0, PASSED_KEPT) : []);
}

export function filesOf({ content }: Edition): readonly SiteFile[] {
  if (content.tag === 'stack') return content.images.map(({ file }) => file);
  return content.tag === 'app' ? content.shipment.files : filesOfPackages(content.packages);
}

export function filesOfPackages({ bundles, signed }: KithPackages): readonly SiteFile[] {
  return [...Object.values(bundles), ...Object.values(signed?.files ?? {}).map(({ file }) => file)];
}

/** A site that returns after a month still needs these, however many releases have followed. */
export function blobsForSites(view: View): readonly BlobId[] {
  return allRollouts(view)
    .flatMap(editionsKept)
    .flatMap(filesOf)
    .map(({ blob }) => blob);
}

export function subjectName(view: View, subject: Subject): string {
  return subject === 'kith' ? 'Kith' : (appOfSubject(view, subject)?.name ?? subject);
}

/** The start of the command that changes a subject's plan. */
export function deployCommand(view: View, subject: Subject): string {
  return subject === 'kith'
    ? 'kith sites:deploy --kith'
    : `kith sites:deploy -a ${subjectName(view, subject)}`;
}
