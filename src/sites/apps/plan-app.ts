/*
 * How a site follows the order of one app. Each step ends with an `app.ordered` op, so any host can continue after a
 * power cut. Only the first step needs the office.
 *
 * 1. The slug is `staged`: every live host that could run it has it. The site then waits for its window.
 * 2. `switching`: the way back is recorded. Add-ons, volumes and most settings follow, and then the release.
 * 3. `releasing`: the release command runs, and once more if it fails. Formation, checks and jobs follow.
 * 4. `launching`, until the release has an outcome (`src/ledger/outcomes/outcome-of.ts`).
 * 5. `trial`: the release is live, but still goes back if its dynos keep crashing. It then becomes `live`.
 *
 * Like any cluster, the site holds a failed release back (`src/ledger/outcomes/fallback.ts`). A failure in steps
 * 2 to 5 also leads through `reverting` to `failed`, which discards the order's release and settings. Only another order
 * starts another attempt, so the site leaves a local admin's changes alone until then.
 */
import type { AppId } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { Command } from '../../ledger/command.ts';
import type { Attempt } from '../../ledger/ordered-apps/ordered-types.ts';
import { currentRelease } from '../../ledger/releases/current-release.ts';
import { outcomeOf } from '../../ledger/outcomes/outcome-of.ts';
import { newestReleases } from '../../ledger/releases/release-history.ts';
import type { Release, SlugRef } from '../../ledger/releases/release-types.ts';
import { linksOf } from '../../ledger/sites/links.ts';
import type { SiteId } from '../../ledger/sites/site-types.ts';
import type { View } from '../../ledger/view.ts';
import type { Shipment } from '../files/shipment.ts';
import { namesakesOf, whyTaken } from './adoption.ts';
import type { AppOrder, AppReport, AppsOrder } from './apps-part.ts';
import { advanced, givenUp, isOrdered, recorded, resumed, stopping, type OrderedApp } from './attempts.ts';
import { deployedOf, isStuck, runningOf } from './deployed.ts';
import { localIdOf } from '../../ledger/ordered-apps/local-app.ts';
import { markOf } from './local-order.ts';
import { absentDataHost, type HostCount } from './site-hosts.ts';
import { settingCommands, hasSettings } from './write-settings.ts';
import { heldRelease, isExcused } from '../../ledger/outcomes/fallback.ts';

export type AppSight = {
  readonly view: View;
  readonly site: SiteId;
  readonly source: AppId;
  /** Null if the site's order does not list the app. */
  readonly order: AppOrder | null;
  readonly all: AppsOrder;
  readonly hosts: HostCount;
  /** For a plan, why the trial has failed. For a report, any recent trouble of a dyno or database. */
  readonly whyCrashing: (app: App) => string | null;
  readonly lacksFiles: (app: App, shipment: Shipment) => boolean;
  readonly isTrialOver: boolean;
};

export type Hold = { readonly do: 'hold'; readonly state: AppReport['state']; readonly reason: string };
export type OrderStep = {
  readonly do: 'stage' | 'begin' | 'switch' | 'mend';
  readonly app: OrderedApp;
  readonly order: AppOrder;
};
export type AppStep =
  | { readonly do: 'rest' }
  | Hold
  | OrderStep
  | { readonly do: 'write'; readonly commands: readonly Command[] }
  | { readonly do: 'adopt'; readonly app: OrderedApp; readonly order: AppOrder; readonly site: SiteId }
  | { readonly do: 'finish'; readonly app: OrderedApp; readonly release: Release }
  | { readonly do: 'retry'; readonly app: OrderedApp; readonly order: AppOrder; readonly slug: SlugRef }
  | { readonly do: 'revert'; readonly app: OrderedApp };

const REST: AppStep = { do: 'rest' };
/** Two hosts cannot tell a dead host from a broken link. */
const FAILOVER_HOSTS_MIN = 3;

export function planApp(sight: AppSight): AppStep {
  const { view, site, source, order, hosts } = sight;
  // A host that is cut off would see every release fail.
  if (2 * hosts.alive < hosts.all)
    return hold('preparing', `Only ${hosts.alive} of the site's ${hosts.all} hosts can be reached`);
  const app = view.apps.get(localIdOf(view, source));
  if (app === undefined) return order === null ? REST : create(sight, order);
  if (!isOrdered(app) || app.ordered.site !== site) return order === null ? REST : claim(sight, app);
  const { attempt } = app.ordered;
  return (
    (attempt && carryOn(sight, app, attempt)) ??
    noteOffice(sight, app) ??
    protect(sight, app) ??
    takeOrder(sight, app)
  );
}

/** The window of an order, unless the app serves nobody. */
export function windowOf(app: OrderedApp, { at }: AppOrder): string | null {
  const { attempt, owned } = app.ordered;
  const isOff = owned.settings.some(({ kind }) => kind === 'jobPause');
  return isOff || isStuck(app) || attempt?.fallback?.release === null || currentRelease(app)?.slug == null
    ? null
    : at;
}

function create({ view, site, source, all }: AppSight, order: AppOrder): AppStep {
  const { name } = order;
  const [last] = [...view.apps.values()]
    .filter(({ ordered }) => ordered?.source === source)
    .sort((a, b) => b.createdAt - a.createdAt);
  if (last?.ordered?.attempt?.mark === markOf(order))
    return hold('changed', 'The app was destroyed at the site');
  for (const app of namesakesOf(view, name)) {
    const why = whyTaken(view, site, all, app);
    if (why !== null && app.name === name) return hold('failed', why);
    if (why !== null || !isOrdered(app)) continue;
    return { do: 'adopt', app, order, site };
  }
  return write({ type: 'app.create', app: localIdOf(view, source), name, fallbackName: name });
}

function claim({ view, site, source }: AppSight, app: App): AppStep {
  if (!isOrdered(app)) {
    const record = {
      site,
      source,
      revision: 1,
      staged: null,
      attempt: null,
      owned: { settings: [], vars: [] },
      copies: {},
    };
    return write({ type: 'app.ordered', app: app.id, record });
  }
  const other = linksOf(view).find(({ id }) => id === app.ordered.site);
  if (other === undefined) return write(recorded(app, { site }));
  return hold('failed', `The app belongs to the site's other link, "${other.name}"`);
}

/** Null if the attempt needs nothing now, and another may replace it. */
function carryOn(sight: AppSight, app: OrderedApp, attempt: Attempt): AppStep | null {
  const { view, order } = sight;
  switch (attempt.stage) {
    case 'switching':
      if (order !== null && markOf(order) === attempt.mark) return { do: 'switch', app, order };
      return write(givenUp(view, app, { mark: null, reason: null }));
    case 'releasing': {
      const release = newestReleases(app).find(({ request }) => request === attempt.request);
      if (release === undefined || release.status === 'pending') return REST;
      if (release.status === 'succeeded') return { do: 'finish', app, release };
      // A power cut also fails the command, and nobody is there to tell the difference.
      const isWanted = order !== null && markOf(order) === attempt.mark && app.heads.includes(release.id);
      if (isWanted && attempt.isRetry !== true && release.slug !== null)
        return absentDataHost(view, app, sight.hosts) === null
          ? { do: 'retry', app, order, slug: release.slug }
          : REST;
      return write(givenUp(view, app, { reason: outcomeOf(app, release)?.reason ?? null }));
    }
    case 'launching':
    case 'trial':
      return judge(sight, app, attempt);
    case 'reverting':
      return isReleasing(app) ? REST : { do: 'revert', app };
    default:
      if (attempt.later.length === 0) return null;
      return write(...settingCommands(view, app, attempt.later), advanced(app, { later: [] }));
  }
}

/** The release that shows how the attempt fares. An add-on or a merge may have replaced the attempt's own. */
export function judgedRelease(app: App): Release | undefined {
  return runningOf(app).request === deployedOf(app).request ? currentRelease(app) : heldRelease(app);
}

function judge(sight: AppSight, app: OrderedApp, { stage, request, fallback }: Attempt): AppStep | null {
  const release = judgedRelease(app);
  const outcome = release && outcomeOf(app, release);
  // A worker can send a live release back. The dynos that then run calmly are those of the old one.
  const isHeld = release !== undefined && release.id === app.heldBack;
  const hasFailed = isHeld || outcome?.cause === 'errors';
  if (deployedOf(app).request !== request || (stage === 'trial' && sight.isTrialOver && !isHeld))
    return write(advanced(app, { stage: 'live', fallback: null }));
  // A visitor must not cause a rollback. `report-app.ts` holds up the other sites instead.
  const hasStarted =
    outcome?.state === 'live' || outcome?.state === 'idle' || outcome?.cause === 'visitor_errors';
  if (stage === 'launching' && hasStarted) return write(advanced(app, { stage: 'trial' }));
  // A first release has no way back, and may still come up. A pending one may be a local admin's fix.
  if (fallback?.release == null || isReleasing(app)) return null;
  if (absentDataHost(sight.view, app, sight.hosts) !== null) return null;
  // The old code must not wait with settings that were meant for the new.
  if (release && isExcused(release) && hasSettings(sight.view, app, fallback.settings)) return null;
  const reason = stage === 'trial' && !hasFailed ? sight.whyCrashing(app) : (outcome?.reason ?? null);
  return reason === null ? null : write(givenUp(sight.view, app, { reason }));
}

/** Records what the site must know without the order at hand. */
function noteOffice({ view, order, all }: AppSight, app: OrderedApp): AppStep | null {
  if (order === null) return null;
  if (order.name !== (app.ordered.name ?? app.name)) return write(recorded(app, { name: order.name }));
  const isStrict = order.strict ?? all.strict ?? false;
  if (isStrict !== (app.ordered.isStrict ?? false)) return write(recorded(app, { isStrict }));
  const isChecked = all.checks === true && !view.settings.has('check-releases');
  return isChecked === (app.ordered.isChecked ?? false) ? null : write(recorded(app, { isChecked }));
}

/**
 * Gives volumes a live copy when the site has a second host, and failover when it has a third. It does each only once,
 * so a later `volumes:replicate` at the site stays.
 */
function protect({ view, order, hosts }: AppSight, app: OrderedApp): AppStep | null {
  if (order === null || hosts.alive < 2) return null;
  const failover = hosts.alive < FAILOVER_HOSTS_MIN ? 'manual' : 'auto';
  const { copies } = app.ordered;
  const volume = app.volumes
    .values()
    .find(
      ({ id, name, ready }) =>
        ready && order.volumes.includes(name) && copies[id] !== 'auto' && copies[id] !== failover,
    );
  if (volume === undefined) return null;
  const { id, mirror } = volume;
  const noted = recorded(app, { copies: { ...copies, [id]: failover } });
  if (mirror?.isOn === false || mirror?.failover === 'auto') return write(noted);
  // Without the mark, the wish would count as a user's choice of the short wait.
  const inheritsWait = view.protection?.hasFailover === true && view.protection.pace !== undefined;
  return write(
    {
      type: 'volume.mirror',
      app: app.id,
      volume: id,
      wish: {
        isOn: true,
        peer: mirror?.inherits === 'all' ? null : (mirror?.peer ?? null),
        failover,
        ...(inheritsWait && { inherits: 'failover' }),
      },
    },
    noted,
  );
}

function takeOrder({ view, order, hosts, lacksFiles }: AppSight, app: OrderedApp): AppStep {
  const { attempt, staged } = app.ordered;
  if (order === null) return attempt?.stage === 'off' ? REST : write(stopping(app));
  if (attempt?.mark === markOf(order)) {
    const { request, label } = runningOf(app);
    const isRun = request === attempt.request && label !== null;
    return isRun && lacksFiles(app, order.slug) ? { do: 'mend', app, order } : REST;
  }
  if (attempt?.stage === 'failed' && attempt.previous === markOf(order)) return write(resumed(app, order));
  if (staged?.mark !== markOf(order) || staged.slug === null) return { do: 'stage', app, order };
  if (app.canary !== null)
    return hold('preparing', 'The site has a canary, which must be promoted or aborted first');
  const absent = absentDataHost(view, app, hosts);
  if (absent !== null)
    return hold('preparing', `The host "${absent}" has a volume or database, and cannot be reached`);
  return isReleasing(app) ? REST : { do: 'begin', app, order };
}

function isReleasing({ heads, releases }: App): boolean {
  return heads.some((id) => releases.get(id)?.status === 'pending');
}

function write(...commands: readonly Command[]): AppStep {
  return { do: 'write', commands };
}

function hold(state: Hold['state'], reason: string): AppStep {
  return { do: 'hold', state, reason };
}
