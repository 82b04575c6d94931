import { hasSameAttachments, planNames } from '../../ledger/addons/attachments.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { notFound, PlatformError } from '../../errors.ts';
import { imageVersion } from '../../ledger/images/image-version.ts';
import { isInReach } from '../../ledger/reach.ts';
import { isAllOrNothing, releaseCommandOf } from '../../ledger/releases/release-status.ts';
import type { Release, SlugRef } from '../../ledger/releases/release-types.ts';
import { userResource, type UserResource } from '../people/account.ts';
import { appRef, type AppRef } from '../app.ts';
import { releaseUuid } from '../../lib/names/uuids.ts';
import { slugIdOf } from './slug.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { compareReleases, newestReleases } from '../../ledger/releases/release-history.ts';
import { outcomeOf, warningOf } from '../../ledger/outcomes/outcome-of.ts';
import type { Outcome } from '../../ledger/outcomes/outcome-types.ts';
import { awaitsAnswer } from '../../ledger/outcomes/must-answer.ts';
import { officeLabelsOf } from '../../sites/apps/deployed.ts';
import { fallbackFields, type FallbackResource } from './fallback.ts';
import { isUndeployed } from '../../ledger/outcomes/is-undeployed.ts';
import { holdOf, standingOf } from '../../ledger/outcomes/standing.ts';
import { servesInstead } from '../../ledger/outcomes/fallback.ts';
import { STRICT_OFFICE } from '../../previous-release.ts';
import { configStateOf, type ConfigState } from './config-state.ts';

export type ReleaseResource = {
  readonly id: string;
  readonly version: number;
  /** Kith extension: `v5`, or `v5.k3f9` if both sides of a partition created a v5. */
  readonly label: string;
  /** Kith extension, present at a site: the office's label, or null for a release that the site made itself. */
  readonly office_label?: string | null;
  /** Kith extension, present at a site. */
  readonly strict_office?: true;
  readonly description: string;
  /** Kith extension, present on a rollback. Its description ends with the label of its target. */
  readonly rollback?: true;
  /** Kith extension: the first line of the message of the slug's commit, if it came from git. */
  readonly commit_description?: string;
  /** Kith extension: the version of the program in a pulled image, as text for people. */
  readonly image_version?: string;
  readonly status: Release['status'];
  /** Kith extension: whether the dynos stayed up and answer, which `status` does not say. */
  readonly outcome: Outcome | null;
  /** Kith extension: whether dynos run with the release's config vars. */
  readonly config_state?: ConfigState;
  /** Kith extension, present while the outcome is `pending` and also depends on how the release answers. */
  readonly awaits_answer?: true;
  /** Kith extension, present until the release is live: the last release that served before it. */
  readonly fallback?: FallbackResource;
  /** Kith extension, present until the release has taken over from the last live one. */
  readonly undeployed?: true;
  /** Kith extension, present if the release only changed config vars or add-ons, or joined other releases. */
  readonly inherits_code?: true;
  /** Kith extension, present if the release has failed and has never taken over from the last live one. */
  readonly never_served?: true;
  /** Kith extension, present if the release gives new config vars to the serving code while newer code is held back. */
  readonly stands_in?: true;
  /** Kith extension, present while a live release looks broken in a way that Kith leaves to its owner. */
  readonly warning?: {
    readonly cause: string;
    readonly reason: string;
    /** The label of the last live release before it. */
    readonly previous: string;
  };
  readonly current: boolean;
  /** Kith extension, present while the release is on trial. */
  readonly canary?: { readonly percent: number };
  readonly user: UserResource;
  readonly app: AppRef;
  readonly slug: { readonly id: string } | null;
  readonly addon_plan_names: readonly string[];
  /** A secret URL that needs no token. Null if the release has no release command. */
  readonly output_stream_url: string | null;
  readonly eligible_for_rollback: boolean;
  readonly created_at: string;
  readonly updated_at: string;
};

export type VerificationResource = { readonly checked: number; readonly problems: readonly string[] };

/** Whether a release command has run or will run. Add-on config releases may skip it, even if the slug declares one. */
function mayHaveOutput({ slug, status, attempts, settled }: Release): boolean {
  if (releaseCommandOf(slug) === null) return false;
  return status === 'pending' || settled !== null || attempts.length > 0;
}

/**
 * @param outputUrl returns the URL of the release command's output
 * @param isStrict false hides `undeployed`, for a wait that cannot fail
 */
export function releaseResource(
  app: App,
  release: Release,
  outputUrl: (release: Release) => string,
  isStrict = true,
): ReleaseResource {
  const warning = warningOf(app, release);
  const resource: ReleaseResource = {
    id: releaseUuid(release.id),
    version: release.number,
    label: release.label,
    ...(app.ordered && { office_label: officeLabelsOf(app, release)[0] ?? null }),
    ...(app.ordered && STRICT_OFFICE),
    description: release.description,
    ...(release.cause === 'rollback' && { rollback: true }),
    ...(release.slug?.subject !== undefined && { commit_description: release.slug.subject }),
    ...(release.slug?.origin && { image_version: imageVersion(release.slug.origin) }),
    status: release.status,
    outcome: outcomeOf(app, release),
    ...(awaitsAnswer(app, release) && { awaits_answer: true }),
    ...fallbackFields(app, release),
    ...(isStrict && isUndeployed(app, release) && { undeployed: true }),
    ...(release.slug !== null && !isAllOrNothing(release.cause) && { inherits_code: true }),
    ...(holdOf(release) !== undefined && standingOf(release) !== 'proven' && { never_served: true }),
    ...(release.standsIn !== undefined && { stands_in: true }),
    ...(warning && { warning: { cause: warning.cause, reason: warning.reason, previous: warning.previous } }),
    current: release.id === app.current,
    ...(app.canary?.release === release.id ? { canary: { percent: app.canary.percent } } : {}),
    user: userResource(release.user),
    app: appRef(app),
    slug: release.slug === null ? null : { id: slugIdOf(release.slug) },
    addon_plan_names: planNames(release),
    output_stream_url: mayHaveOutput(release) ? outputUrl(release) : null,
    eligible_for_rollback:
      release.status === 'succeeded' &&
      release.slug !== null &&
      isInReach(app, release.slug) &&
      (hasSameAttachments(app, release) || servesInstead(app, release)),
    created_at: isoTime(release.createdAt),
    updated_at: isoTime(release.settled?.hlc.ms ?? release.createdAt),
  };
  return { ...resource, config_state: configStateOf(resource) };
}

/** Oldest first. Every peer breaks ties between equal numbers in the same way. */
export function releasesInOrder(app: App): readonly Release[] {
  return [...app.releases.values()].sort(compareReleases);
}

/**
 * Finds a release by id, number (`5`, `v5`), label (`v5.k3f9`) or `current`.
 * At a site, `office-v7` is the newest release made from the office's v7, and `site-v5` is the same as `v5`.
 * @throws PlatformError `not_found`, or `invalid_params` if several releases share the number
 */
export function mustFindRelease(app: App, name: string): Release {
  const wanted = name.replace(/^(?:site-)?v(?=\d)/, '');
  const exact = newestReleases(app).find(
    (release) =>
      release.id === name ||
      (name.startsWith('office-v') && officeLabelsOf(app, release).includes(name.slice('office-'.length))) ||
      releaseUuid(release.id) === name.toLowerCase() ||
      release.label === `v${wanted}` ||
      (name === 'current' && release.id === app.current),
  );
  if (exact !== undefined) return exact;
  const numbered = releasesInOrder(app).filter((release) => String(release.number) === wanted);
  const [only] = numbered;
  if (only !== undefined && numbered.length === 1) return only;
  if (only === undefined) {
    throw notFound('release', `Couldn't find the release "${name}" of "${app.name}".`);
  }
  const labels = numbered.map((release) => release.label).join(', ');
  throw new PlatformError('invalid_params', `"${name}" of "${app.name}" could be ${labels}`, {
    hint: 'Specify the full label. Several releases got this number during a network partition',
  });
}

/** Finds one of the app's released or uploaded slugs by id. */
export function mustFindSlug(app: App, id: string): SlugRef {
  const isWanted = (slug: SlugRef | null): boolean =>
    slug !== null && (slug.id === id || slugIdOf(slug) === id.toLowerCase());
  // Listing the uploads reads them all from disk.
  const found =
    app.uploads.get(id.toLowerCase())?.slug ??
    [...app.uploads.values()].map(({ slug }) => slug).find(isWanted) ??
    newestReleases(app).find(({ slug }) => isWanted(slug))?.slug ??
    undefined;
  if (found !== undefined) return found;
  throw notFound('slug', `Couldn't find the slug "${id}" of "${app.name}".`);
}
