/* The records and releases that an attempt writes. `plan-app.ts` decides when. */
import { dequal } from 'dequal';
import type { LocalPeer } from '../../interfaces/local-peer.ts';
import { attachmentVars } from '../../ledger/addons/attachments.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type {
  Attempt,
  Fallback,
  Ordered,
  OrderedCommand,
  OrderedRelease,
  Owned,
} from '../../ledger/ordered-apps/ordered-types.ts';
import { settingId, type Setting, type SettingKind } from '../../ledger/ordered-apps/setting.ts';
import { isInReach } from '../../ledger/reach.ts';
import { currentRelease } from '../../ledger/releases/current-release.ts';
import { outcomeOf } from '../../ledger/outcomes/outcome-of.ts';
import type { Release, SlugRef } from '../../ledger/releases/release-types.ts';
import type { View } from '../../ledger/view.ts';
import type { AppOrder } from './apps-part.ts';
import { deployedOf, requestOf, runningOf } from './deployed.ts';
import { localSettings, markOf } from './local-order.ts';
import { readSettings } from './read-settings.ts';
import { endangersData, fallbackOf } from '../../ledger/outcomes/fallback.ts';
import { changedVars, keepsOwnCode, orderedVars, ownCodeOf } from './own-code.ts';

export type OrderedApp = App & { readonly ordered: Ordered };
type Seal = LocalPeer['seal'];
export type Sealer = { readonly seal: Seal; readonly open: LocalPeer['open'] };

/** These need the new code. */
const LATER: ReadonlySet<SettingKind> = new Set(['formation', 'check', 'job', 'jobPause']);
const PAUSE: Setting = { kind: 'jobPause', key: '', value: true };

export function isOrdered(app: App): app is OrderedApp {
  return app.ordered !== undefined;
}

export function recorded({ id, ordered }: OrderedApp, change: Partial<Ordered>): OrderedCommand {
  return { type: 'app.ordered', app: id, record: { ...ordered, ...change, revision: ordered.revision + 1 } };
}

export function advanced(
  app: OrderedApp,
  change: Partial<Attempt>,
  others: Partial<Ordered> = {},
): OrderedCommand {
  const { attempt } = app.ordered;
  return recorded(app, { ...others, attempt: attempt && { ...attempt, ...change } });
}

export function lastLiveMark(attempt: Attempt | null): string | null {
  return (attempt?.stage === 'live' || attempt?.stage === 'trial' ? attempt.mark : attempt?.previous) ?? null;
}

/** Records the way back before anything changes. An attempt that never became live passes its way back on. */
export function begun(view: View, app: OrderedApp, order: AppOrder, { seal, open }: Sealer): OrderedCommand {
  const { attempt, owned, adoption } = app.ordered;
  const wanted = wantedSettings(view, app, order, seal);
  const now = readSettings(view, app);
  const before = wanted.flatMap((each) => {
    const old = now.get(settingId(each)) ?? unset(each);
    return each.kind === 'formation' || !dequal(old, each) ? old : [];
  });
  const release = lastGoodRelease(app);
  const label = release?.id === app.current ? runningOf(app).label : null;
  const inherited = attempt?.stage === 'launching' ? attempt.fallback : null;
  const fallback: Fallback = inherited ?? { release: release?.id ?? null, label, settings: [], owned };
  const previous = lastLiveMark(attempt);
  return recorded(app, {
    ...(adoption && {
      adoption: {
        vars: adoption.vars.filter((key) => !fallback.owned.vars.includes(key)),
        news: adoption.news?.after === previous ? adoption.news : null,
      },
    }),
    attempt: {
      mark: markOf(order),
      previous,
      stage: 'switching',
      request: '',
      ...(order.retries !== undefined && { retries: order.retries }),
      ...(keepsOwnCode(app, order, open) && { keepsCode: true }),
      later: laterSettings(wanted, now),
      fallback: { ...fallback, settings: merged(before, fallback.settings) },
      reason: null,
    },
  });
}

/** The settings that change before the release. */
export function earlySettings(view: View, app: OrderedApp, order: AppOrder, seal: Seal): readonly Setting[] {
  const later = new Set(app.ordered.attempt?.later.map(settingId));
  return wantedSettings(view, app, order, seal).filter((each) => !later.has(settingId(each)));
}

export function released(
  view: View,
  app: OrderedApp,
  order: AppOrder,
  slug: SlugRef,
  { seal, open }: Sealer,
): OrderedCommand {
  const { attempt, revision, adoption } = app.ordered;
  const own = attempt?.keepsCode === true ? ownCodeOf(app) : null;
  const request = requestOf(revision, markOf(order), own === null ? order.release : null);
  const change: Partial<Attempt> = {
    stage: 'releasing',
    request,
    ...(attempt?.stage === 'releasing' && { isRetry: true }),
  };
  const earlier = [...(attempt?.fallback?.owned.vars ?? []), ...deployedOf(app).vars];
  const removable = withoutAddonVars(view, app, earlier).filter(
    (key) => adoption?.vars.includes(key) !== true,
  );
  const vars = own === null ? orderedVars(order, removable) : changedVars(app, own, order, removable, open);
  const owned: Owned = { settings: order.settings.map(unset), vars: Object.keys(order.config) };
  const release: OrderedRelease = {
    cause: 'deploy',
    description:
      own === null
        ? `Deploy ${order.release} from the office`
        : "Apply the office's changes to the site's own code",
    request,
    slug: own?.slug ?? slug,
    config: Object.fromEntries(
      Object.entries(vars).map(([key, value]) => [key, value === null ? null : seal(app.id, key, value)]),
    ),
  };
  return { ...advanced(app, change, { staged: null, owned }), release };
}

/**
 * Ends an attempt, together with a rollback if the order has made a release. One that is held back needs it too, or the
 * next change of a var would bring its code back. `mark` is null if the order is not to blame.
 */
export function givenUp(
  view: View,
  app: OrderedApp,
  change: Pick<Attempt, 'reason'> & { readonly mark?: null },
): OrderedCommand {
  const { attempt, revision } = app.ordered;
  const command = advanced(app, { ...change, stage: 'reverting', later: [] });
  const fallback = attempt?.fallback;
  if (fallback == null) return command;
  const target = fallback.release === null ? undefined : app.releases.get(fallback.release);
  const deployed = deployedOf(app);
  if (deployed.number <= (target?.number ?? 0)) return command;
  // The code stays, so it must keep its rules and mounts.
  const stays = { ...change, stage: 'failed', later: [], fallback: null } as const;
  if (target?.slug == null) return advanced(app, stays);
  // The office decides, so that all sites of one chain act alike.
  if (app.ordered.isStrict === true && app.current !== target.id && endangersData(app, target))
    return advanced(app, { ...stays, previous: null }, { stuck: deployed.request ?? '' });
  const keys = withoutAddonVars(view, app, [...deployed.vars, ...fallback.owned.vars]);
  const release: OrderedRelease = {
    cause: 'rollback',
    description: `Rollback to ${target.label}`,
    request: requestOf(revision, 'back', fallback.label),
    slug: target.slug,
    config: Object.fromEntries(keys.map((key) => [key, target.config.get(key)?.value ?? null])),
  };
  return { ...command, release };
}

export function reverted(app: OrderedApp, reason: string | null): OrderedCommand {
  const owned = app.ordered.attempt?.fallback?.owned ?? app.ordered.owned;
  return advanced(app, { stage: 'failed', fallback: null, reason }, { owned });
}

/** After a failure, the office orders the previous release again. The site already runs that, or a local admin's fix. */
export function resumed(app: OrderedApp, order: AppOrder): OrderedCommand {
  const { request, label } = deployedOf(app);
  const running = label === order.release ? request : null;
  return advanced(app, { mark: markOf(order), stage: 'live', request: running ?? '', reason: null });
}

/** Records the intent first, so that an order that returns halfway through starts the app again. */
export function stopping(app: OrderedApp): OrderedCommand {
  const { owned } = app.ordered;
  const later = [
    ...app.formation.keys().map((key): Setting => ({ kind: 'formation', key, value: null })),
    PAUSE,
  ];
  return recorded(app, {
    staged: null,
    attempt: { mark: null, previous: null, stage: 'off', request: '', later, fallback: null, reason: null },
    owned: { ...owned, settings: merged(owned.settings, [unset(PAUSE)]) },
  });
}

export function wantedSettings(view: View, app: OrderedApp, order: AppOrder, seal: Seal): readonly Setting[] {
  return merged(app.ordered.owned.settings, localSettings(view, order, seal));
}

/** The old code serves during the release command, so it keeps its volumes where they are, and its login. */
function laterSettings(wanted: readonly Setting[], now: ReadonlyMap<string, Setting>): readonly Setting[] {
  const isMount = ({ kind }: Setting): boolean => kind === 'mount' || kind === 'share';
  const isDroppedRule = ({ kind, value }: Setting): boolean => kind === 'rule' && value === null;
  const movesMounts = wanted.some((each) => isMount(each) && !dequal(now.get(settingId(each)) ?? each, each));
  return wanted.filter((each) => {
    if (isMount(each)) return movesMounts;
    // An internal port cannot be opened while a rule guards the app.
    if (each.kind === 'port') return each.value !== null && wanted.some(isDroppedRule);
    return isDroppedRule(each) || LATER.has(each.kind);
  });
}

function lastGoodRelease(app: App): Release | undefined {
  const current = currentRelease(app);
  if (current?.slug == null) return undefined;
  const outcome = outcomeOf(app, current);
  if (outcome?.state !== 'failed' || outcome.cause === 'visitor_errors') return current;
  const fallback = fallbackOf(app, current);
  return fallback?.slug != null && isInReach(app, fallback.slug) ? fallback : undefined;
}

function withoutAddonVars(view: View, app: App, keys: readonly string[]): readonly string[] {
  const taken = attachmentVars(view, app);
  return keys.filter((key) => taken.get(key) == null);
}

function unset(setting: Setting): Setting {
  return { ...setting, value: null };
}

function merged(base: readonly Setting[], over: readonly Setting[]): readonly Setting[] {
  return [...new Map([...base, ...over].map((each) => [settingId(each), each])).values()];
}
