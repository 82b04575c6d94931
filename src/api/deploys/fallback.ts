import type { App } from '../../ledger/apps/app-types.ts';
import { endangersData, fallbackOf, hasSameCode, heldRelease } from '../../ledger/outcomes/fallback.ts';
import { currentRelease } from '../../ledger/releases/current-release.ts';
import { barredTypes } from '../../ledger/outcomes/resumed.ts';
import { holdOf, standingOf } from '../../ledger/outcomes/standing.ts';
import type { Release } from '../../ledger/releases/release-types.ts';
import { releaseUuid } from '../../lib/names/uuids.ts';
import { isUndeployed } from '../../ledger/outcomes/is-undeployed.ts';

export type FallbackResource = {
  readonly id: string;
  readonly version: number;
  readonly label: string;
  /**
   * `kept`: the new release has failed, and Kith kept this one. `ready`: Kith is still trying the new release.
   * `unsafe`: this one will not return unasked, because the new code may have changed the app's files.
   */
  readonly state: 'kept' | 'ready' | 'unsafe';
  /** Present with `kept` while this release is the current one. */
  readonly current?: true;
  /** Present with `kept` while Kith may still try the new release again by itself. */
  readonly may_retry?: true;
  /** The process types that do not return to this release, because they were scaled to zero since. */
  readonly except?: readonly string[];
};

export function fallbackFields(app: App, release: Release): { readonly fallback?: FallbackResource } {
  const standing = standingOf(release);
  const isKept = standing === 'held' || release.status === 'failed';
  // A release stays in spite of a crash if the app has a volume.
  const isOpen = standing === 'unproven' || isUndeployed(app, release);
  const isTried =
    isOpen && ([app.current, app.heldBack].includes(release.id) || release.status === 'pending');
  // A stand-in carries the fallback's code on, and the release after it the held code.
  const isRepeated = standing === 'held' && hasSameCode(release, heldRelease(app));
  const standIn = isRepeated && currentRelease(app)?.standsIn !== undefined ? currentRelease(app) : undefined;
  const found = isKept || isTried ? (standIn ?? fallbackOf(app, release)) : undefined;
  if (found === undefined) return {};
  const except = release.status === 'succeeded' ? barredTypes(app, found) : [];
  const ref = {
    id: releaseUuid(found.id),
    version: found.number,
    label: found.label,
    ...(except.length > 0 && { except }),
  };
  if (!isKept) return { fallback: { ...ref, state: endangersData(app, found) ? 'unsafe' : 'ready' } };
  const last = standIn === undefined ? release : (heldRelease(app) ?? release);
  const mayRetry = last.id === app.heldBack && holdOf(last)?.stage !== 'ended';
  return {
    fallback: {
      ...ref,
      state: 'kept',
      ...(found.id === app.current && { current: true }),
      ...(mayRetry && { may_retry: true }),
    },
  };
}
