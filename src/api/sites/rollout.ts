import type { PeerStatus } from '../../interfaces/local-peer.ts';
import {
  REASON_LENGTH_MAX,
  type Current,
  type Rollout,
  type RolloutPlan,
  type Subject,
} from '../../ledger/rollouts/rollout-types.ts';
import {
  appOfSubject,
  appSites,
  editionFor,
  firstSitesOf,
  hasReached,
  isTarget,
  liveRollouts,
  planOf,
  rolloutOf,
  subjectName,
} from '../../ledger/rollouts/rollouts.ts';
import { findLink } from '../../ledger/sites/links.ts';
import type { SiteId, SiteLink } from '../../ledger/sites/site-types.ts';
import type { View } from '../../ledger/view.ts';
import type { AppReport } from '../../sites/apps/apps-part.ts';
import { freezeApp } from '../../sites/apps/freeze-app.ts';
import { leftOut } from '../../sites/apps/left-out.ts';
import { varsMarkOf } from '../../sites/rollouts/orders.ts';
import { reportAbout, sightsOf, type Reports } from '../../sites/rollouts/sights.ts';
import { wantedAtSites } from '../../sites/rollouts/wanted.ts';
import { isSettled, mustBegin, type SiteSight } from '../../sites/rollouts/waves.ts';
import { exactDuration } from '../../lib/text/duration.ts';
import { plainLine } from '../../lib/text/plain-text.ts';
import { typesAtSites } from '../../sites/rollouts/closing.ts';
import { listSome } from '../../lib/text/list-some.ts';
import { intendedRelease } from '../../ledger/releases/current-release.ts';

/** Sites are given by name. */
export type RolloutResource = {
  /** The app's id, or `kith` for upgrades of Kith. */
  readonly id: string;
  readonly name: string;
  /** `preparing` while the office reads the files of a release, and `blocked` if it has none that it may send. */
  readonly state: 'off' | 'blocked' | 'preparing' | 'rolling' | 'halted' | 'done';
  /** The state as a sentence. */
  readonly message: string;
  /** What the latest rollout carries: a release such as `v7`, or a version of Kith. */
  readonly release: string | null;
  /** The newest release that passed all waves. New and returning sites get it. */
  readonly approved: string | null;
  readonly halted_at: string | null;
  /** How many sites are chosen, and how many of them report `release` as live. */
  readonly sites: number;
  readonly live: number;
  /** Null means all sites, also later ones. */
  readonly to: readonly string[] | null;
  readonly first: readonly string[];
  readonly skip: readonly string[];
  /** The release on which each held site stays. */
  readonly holds: Readonly<Record<string, string>>;
  /** The sites that are ordered to run the app, and the process types that have dynos there. */
  readonly ordered_at: readonly { readonly id: string; readonly name: string }[];
  readonly process_types: readonly string[];
  readonly at: string | null;
  readonly wait_seconds: number;
  /** Whether sites go back from a failed release even if the app has a volume. Kith 0.24.0 omits it. */
  readonly always_go_back?: boolean;
  readonly quantities: Readonly<Record<string, number>>;
  /** The names of the config vars that every chosen site gets. */
  readonly shared_vars: readonly string[];
  /** What the app has and its sites do not get. */
  readonly left_out: readonly string[];
};

/** An app, or Kith itself, at one site. */
export type SiteRelease = Pick<RolloutResource, 'id' | 'name'> & {
  readonly running: string | null;
  readonly ordered: string | null;
  /** `queued` until the site has an order, and has confirmed it. */
  readonly outcome: AppReport['state'] | 'queued';
  readonly reason: string | null;
};

type Status = Pick<RolloutResource, 'state' | 'message'>;

export function rolloutResource(
  view: View,
  peers: readonly PeerStatus[],
  links: Reports,
  subject: Subject,
): RolloutResource {
  const rollout = rolloutOf(view, subject);
  const { current, approved } = rollout;
  const plan = planOf(view, subject);
  const sites = sightsOf(view, links, rollout);
  const app = appOfSubject(view, subject);
  const release = app && intendedRelease(app);
  const names = (ids: readonly SiteId[]): readonly string[] =>
    appSites(view).flatMap(({ id, name }) => (ids.includes(id) ? name : []));
  return {
    id: subject,
    name: subjectName(view, subject),
    ...statusOf(view, peers, rollout, sites),
    release: current?.edition.label ?? null,
    approved: approved?.label ?? null,
    halted_at:
      current?.progress.tag === 'halted' ? (findLink(view, current.progress.site)?.name ?? null) : null,
    sites: sites.length,
    live: sites.filter(({ standing }) => standing === 'live').length,
    to: plan.to && names(plan.to),
    first: firstSitesOf(view, { ...plan, isOn: true, holds: {} }).map(({ name }) => name),
    skip: names(plan.skip),
    holds: Object.fromEntries(
      [...rollout.pinned].flatMap(([site, { label }]) => names([site]).map((name) => [name, label])),
    ),
    ordered_at: appSites(view).flatMap(({ id, name }) =>
      app && editionFor(view, rollout, id) ? { id, name } : [],
    ),
    process_types: app ? typesAtSites(view, app.id) : [],
    at: plan.at,
    wait_seconds: plan.waitSeconds,
    always_go_back: plan.alwaysGoesBack === true,
    quantities: plan.quantities,
    shared_vars: app && release ? freezeApp(view, app, release).vars : [],
    left_out: app ? leftOut(view, app) : [],
  };
}

export function siteReleases(
  view: View,
  links: Reports,
  { id: site, side, purpose }: SiteLink,
): readonly SiteRelease[] {
  if (side !== 'office' || purpose !== 'apps') return [];
  const plain = (text: string | null | undefined): string | null =>
    text ? plainLine(text, REASON_LENGTH_MAX) : null;
  return liveRollouts(view)
    .filter(({ subject }) => isTarget(planOf(view, subject), site))
    .map((rollout): SiteRelease => {
      const { subject: id, current } = rollout;
      const edition = editionFor(view, rollout, site);
      const report = reportAbout(links, id, site);
      const hold = edition !== null && rollout.pinned.has(site) ? `Held on ${edition.label}` : null;
      const known = {
        id,
        name: subjectName(view, id),
        running: plain(report?.running),
        ordered: edition?.label ?? null,
      };
      // By now this site may report its previous release as live again.
      if (current?.progress.tag === 'halted' && current.progress.site === site && report?.state !== 'changed')
        return {
          ...known,
          outcome: 'failed',
          reason: `The rollout of ${current.edition.label} halted here`,
        };
      if (report === null || report.edition !== edition?.id)
        return { ...known, outcome: 'queued', reason: hold };
      if (report.state === 'live' && report.varsMark !== varsMarkOf(rollout, site))
        return { ...known, outcome: 'queued', reason: 'The site has not confirmed its new config vars' };
      return { ...known, outcome: report.state, reason: plain(report.reason) ?? hold };
    })
    .sort((a, b) => a.name.localeCompare(b.name, 'en'));
}

function statusOf(
  view: View,
  peers: readonly PeerStatus[],
  rollout: Rollout,
  sites: readonly SiteSight[],
): Status {
  const { subject, current } = rollout;
  const plan = planOf(view, subject);
  if (!plan.isOn) return { state: 'off', message: 'Not deployed to sites' };
  if (firstSitesOf(view, plan).length === 0) {
    const isHeld = sites.some(({ isFirst, isOnlyHeld }) => isFirst && isOnlyHeld);
    return {
      state: 'blocked',
      message: isHeld
        ? 'New releases wait while every first site is held'
        : 'No first site is left. Choose another',
    };
  }
  const wanted = wantedAtSites(view, peers, subject);
  if ('why' in wanted) {
    if (current === null || current.progress.tag === 'done')
      return { state: 'blocked', message: `Nothing new is sent, because ${wanted.why}` };
  } else if (current === null || mustBegin(rollout, wanted, sites))
    return { state: 'preparing', message: `Preparing ${wanted.label}` };
  return { state: current.progress.tag, message: progressText(view, current, sites, plan) };
}

function progressText(
  view: View,
  current: Current,
  sites: readonly SiteSight[],
  { waitSeconds, at }: RolloutPlan,
): string {
  const {
    progress,
    edition: { label, returnsTo },
  } = current;
  const nameOf = (site: SiteId): string => findLink(view, site)?.name ?? 'a removed site';
  const list = (some: readonly SiteSight[]): string =>
    listSome(some.map(({ id, isConnected }) => `${nameOf(id)}${isConnected ? '' : ' (away)'}`));
  if (returnsTo !== undefined) return `${label} is approved, as a rollback to ${returnsTo[0]}`;
  if (progress.tag === 'done') return `${label} has passed all waves`;
  if (progress.tag === 'halted') return `${label} halted at ${nameOf(progress.site)}: ${progress.reason}`;
  const reached = sites.filter(({ id, isSkipped }) => !isSkipped && hasReached(current, id));
  const awaited = reached.filter((site) => !isSettled(site) || (site.isFirst && !site.isConnected));
  const window =
    at !== null && awaited.some(({ standing }) => standing === 'behind')
      ? `. Running sites switch in their window (${at})`
      : '';
  if (awaited.length > 0) return `${label} is waiting for ${list(awaited)}${window}`;
  return progress.wave === 0 && waitSeconds > 0
    ? `${label} must stay live at ${list(reached)} for ${exactDuration(waitSeconds)}`
    : `${label} is moving to the next wave`;
}
