/*
 * A rollback to an approved release is a *return*. Its edition is approved from the start, and a site that runs the
 * withdrawn code does not wait for its window.
 *
 * Invariant: a return carries only code, config vars, settings, add-ons and volumes that have passed all waves.
 */
import { dequal } from 'dequal';
import type { App } from '../../ledger/apps/app-types.ts';
import { settingId, type Setting } from '../../ledger/ordered-apps/setting.ts';
import { variantKey } from '../../ledger/releases/variants.ts';
import type { Edition, Rollout } from '../../ledger/rollouts/rollout-types.ts';
import { isSameSealed } from '../../ledger/same-sealed.ts';
import type { SiteId } from '../../ledger/sites/site-types.ts';
import type { FrozenApp } from '../apps/app-settings.ts';
import type { SubjectReport } from './sights.ts';

export type Labelled = Pick<Edition, 'label' | 'returnsTo'>;
export type Return = { readonly frozen: FrozenApp; readonly returnsTo: readonly string[] };

/** Null if `wanted` must take the waves, or if the sites have already been ordered back. */
export function returnOf(app: App, rollout: Rollout, wanted: FrozenApp): Return | null {
  const { current, approved, held, passed } = rollout;
  if (current === null || approved?.content.tag !== 'app') return null;
  if (app.releases.get(wanted.release)?.cause !== 'rollback') return null;
  const isSame = ({ content }: Edition): boolean =>
    content.tag === 'app' && hasSameCode(app, content.frozen, wanted);
  if ([current.edition, approved, ...held.values()].every(isSame)) return null;
  const same = passed.filter(isSame);
  const target = same[0]?.content;
  if (target?.tag !== 'app') return null;
  return {
    frozen: withApprovedSettings(wanted, target.frozen, approved.content.frozen),
    returnsTo: [...new Set(same.map(({ label }) => label))],
  };
}

/**
 * Whether a site leaves its release without waiting for its window. That also holds if a later edition has overtaken
 * the return.
 */
export function skipsWindow(
  { passed, pinned }: Rollout,
  site: SiteId,
  ordered: Labelled,
  report: SubjectReport | null,
): boolean {
  const running = report?.running ?? null;
  if (pinned.has(site)) return running !== null && numberOf(running) > numberOf(ordered.label);
  const last = passed.find(({ returnsTo }) => returnsTo !== undefined);
  if (last?.returnsTo === undefined) return false;
  // A return replaces an earlier local change at once. A later one lasts until the window, as usual.
  const isChangedSince = report?.edition === last.id && ['changed', 'waiting'].includes(report.state);
  if (running === null) return ordered.returnsTo !== undefined && !isChangedSince;
  if (numberOf(running) >= numberOf(last.label) || last.returnsTo.includes(running)) return false;
  return ordered.returnsTo !== undefined || isWithdrawn(passed, running);
}

/** Whether a return went back past this release, and no later one came back to it. */
function isWithdrawn(passed: readonly Edition[], release: string): boolean {
  const number = numberOf(passed.find(({ returnsTo }) => returnsTo?.includes(release))?.label ?? release);
  return passed.some(
    ({ label, returnsTo = [] }) => number < numberOf(label) && returnsTo.some((to) => numberOf(to) < number),
  );
}

function numberOf(label: string): number {
  return Number.parseInt(label.slice(1), 10);
}

function hasSameCode({ releases }: App, a: FrozenApp, b: FrozenApp): boolean {
  const [one, other] = [releases.get(a.release), releases.get(b.release)];
  if (!one?.slug || !other?.slug || variantKey(one.slug) !== variantKey(other.slug)) return false;
  return (
    dequal(a.vars, b.vars) &&
    a.vars.every((key) =>
      isSameSealed(one.config.get(key)?.value ?? null, other.config.get(key)?.value ?? null),
    )
  );
}

/** A rollback keeps the app's settings, add-ons and volumes. Those that are still untried follow in the next edition. */
function withApprovedSettings(wanted: FrozenApp, target: FrozenApp, latest: FrozenApp): FrozenApp {
  const byId = ({ settings }: FrozenApp): ReadonlyMap<string, Setting> =>
    new Map(settings.map((each) => [settingId(each), each]));
  const [asked, then, now] = [byId(wanted), byId(target), byId(latest)];
  const settings = [...new Set([...asked.keys(), ...now.keys()])].flatMap((id) => {
    const setting = asked.get(id);
    if (dequal(setting, then.get(id))) return setting ?? [];
    return now.get(id) ?? (setting?.kind === 'formation' ? then.get(id) : undefined) ?? [];
  });
  const addons = wanted.addons.flatMap(
    ({ as }) => [...latest.addons, ...target.addons].find((each) => each.as === as) ?? [],
  );
  const isKept = dequal(settings, wanted.settings);
  const volumes = [...new Set([...wanted.volumes, ...(isKept ? [] : latest.volumes)])]
    .filter((name) => target.volumes.includes(name) || latest.volumes.includes(name))
    .sort();
  const approved = [...(latest.kept ?? []), ...(target.kept ?? [])];
  const kept = volumes.flatMap((name) => approved.find((each) => each.name === name) ?? []);
  return {
    release: wanted.release,
    vars: wanted.vars,
    settings,
    addons,
    volumes,
    ...(kept.length > 0 && { kept }),
  };
}
