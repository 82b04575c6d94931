/* What the CLI and the dashboard offer and say when a person rolls back. */
import type { ReleaseResource } from '../deploys/release.ts';
import type { RestorePointResource, UpdateInfoResource } from './update.ts';

type Release = Pick<ReleaseResource, 'id' | 'slug' | 'app' | 'label' | 'image_version' | 'created_at'>;

export type Rollback = {
  readonly current: Release;
  readonly target: Release;
  readonly skipped: readonly Release[];
  /** False if the person only wants to take back the last change that serves. */
  readonly isNamed: boolean;
};

/** An update makes its releases within this time of its point, and the last one may change only config vars. */
const UPDATE_MS = 3_600_000;

/**
 * Where a rollback leads if it names no release. If there are releases to discard, that is the release that serves.
 * From a failed or starting release it skips earlier failures. From any other it skips only releases that never served,
 * so that a second rollback undoes the first. It takes a failed release only if nothing else is left.
 */
export function defaultTarget(newestFirst: readonly ReleaseResource[]): {
  readonly target: ReleaseResource | undefined;
  readonly skipped: readonly ReleaseResource[];
} {
  const [current, ...earlier] = newestFirst.filter((each) => each.eligible_for_rollback);
  const newest = newestFirst.find(({ status }) => status === 'succeeded');
  if (toDiscard(newestFirst).length > 0 || newest?.stands_in)
    return { target: newestFirst.find((each) => each.current), skipped: [] };
  const state = current?.outcome?.state;
  // A person sees a crash before its verdict is recorded.
  const skips = state === 'failed' || (state === 'pending' && current?.rollback !== true);
  // A release that was replaced before its verdict is judged by a later one with its code.
  const isBad = (each: ReleaseResource): boolean =>
    each.never_served === true ||
    (skips && each.outcome?.state === 'failed') ||
    (each.outcome?.state === 'superseded' &&
      newestFirst.some(
        ({ never_served, slug, version }) =>
          never_served && slug?.id === each.slug?.id && version > each.version,
      ));
  const at = Math.max(
    0,
    earlier.findIndex((each) => !isBad(each)),
  );
  return { target: earlier[at], skipped: earlier.slice(0, at) };
}

/**
 * The newest changes that do not serve: their release command has failed or still runs, or they are held back.
 * A rollback that has not succeeded has changed nothing, so the next one aims at the same release.
 */
export function toDiscard(newestFirst: readonly ReleaseResource[]): readonly ReleaseResource[] {
  const at = newestFirst.findIndex(({ status }) => status === 'succeeded');
  const last = newestFirst[at];
  if (last === undefined || last.slug === null) return [];
  const newer = newestFirst.slice(0, at).filter(({ rollback }) => rollback !== true);
  return last.fallback?.state === 'kept' ? [...newer, last] : newer;
}

export function describeDiscard({ label, status }: Pick<ReleaseResource, 'label' | 'status'>): string {
  if (status === 'succeeded') return `Discarding ${label}, which failed and is held back`;
  return `Discarding ${label}, whose release command ${status === 'failed' ? 'failed' : 'has not ended'}`;
}

export function describeSkip(skipped: readonly Release[]): string {
  return `Skipping ${skipped.map(({ label }) => label).join(', ')}, which failed`;
}

/** The restore point whose data suits the release that a rollback leads to. It may have an obstacle. */
export function fittingPoint(info: UpdateInfoResource, rollback: Rollback): RestorePointResource | null {
  const { current, target, skipped, isNamed } = rollback;
  // A repeated attempt saves what the first one has left behind.
  const points = info.points.filter(({ reason }) => reason !== 'retry');
  const latest = points.find(({ reason }) => reason !== 'manual');
  if (!isNamed && latest !== undefined) {
    if (latest.id === info.unfinished && latest.to !== null)
      return info.points.find(({ id }) => id === latest.to) ?? null;
    const isLastChange = Date.parse(current.created_at) - Date.parse(latest.created_at) < UPDATE_MS;
    // The update may have changed only another service, or its code may be rolled back already.
    const fits = !changesCode(rollback) || hasCodeOf(latest, current);
    if (latest.reason === 'update' && isLastChange && fits) return latest;
  }
  // A skipped release may have stored data for weeks, which an older point would discard.
  const ids = [...skipped, target].map(({ id }) => id);
  const exact = points.find(({ releases }) => releases.some(({ uuid }) => ids.some((id) => id === uuid)));
  return exact ?? (changesCode(rollback) ? points.find((point) => hasCodeOf(point, target)) : null) ?? null;
}

/** Null if the code stays, or there is no data. */
export function newerCodeWarning(info: UpdateInfoResource, rollback: Rollback): string | null {
  if (!info.has_data || !changesCode(rollback)) return null;
  return `${nameRelease(rollback.current)} has run on the data of ${info.name} and may have converted it, so ${nameRelease(rollback.target)} may not be able to read it`;
}

/** @param time of the point, as the reader writes times */
export function describeDiscarded({ name, apps }: UpdateInfoResource, time: string): string {
  const subject = apps.length > 1 ? `any service of ${name} has` : `${name} has`;
  return `This discards everything that ${subject} stored since ${time}`;
}

/** Such as `wiki-db 17.2, wiki-web v8`. */
export function versionsIn({ releases }: RestorePointResource): string {
  return releases.map(({ app, label, image_version }) => `${app.name} ${image_version ?? label}`).join(', ');
}

function nameRelease({ label, image_version }: Release): string {
  return image_version === undefined ? label : `${label} with image ${image_version}`;
}

function changesCode({ current, target }: Rollback): boolean {
  return current.slug?.id !== target.slug?.id;
}

function hasCodeOf({ releases }: RestorePointResource, { app, slug }: Release): boolean {
  return releases.some((each) => each.app.id === app.id && slug !== null && each.slug === slug.id);
}
