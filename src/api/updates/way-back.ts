/* What the CLI and the dashboard offer and say when a person rolls back. */
import type { ReleaseResource } from '../deploys/release.ts';
import type { RestorePointResource, UpdateInfoResource } from './update.ts';

type Release = Pick<ReleaseResource, 'id' | 'slug' | 'app' | 'label' | 'image_version' | 'created_at'>;

export type Rollback = {
  readonly current: Release;
  readonly target: Release;
  /** False if the person only wants to take back the last change. */
  readonly isNamed: boolean;
};

/** An update makes its releases within this time of its point, and the last one may change only config vars. */
const UPDATE_MS = 3_600_000;

/** The restore point whose data suits the release that a rollback leads to. It may have an obstacle. */
export function fittingPoint(info: UpdateInfoResource, rollback: Rollback): RestorePointResource | null {
  const { current, target, isNamed } = rollback;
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
  const exact = points.find(({ releases }) => releases.some(({ uuid }) => uuid === target.id));
  return exact ?? (changesCode(rollback) ? points.find((point) => hasCodeOf(point, target)) : null) ?? null;
}

/** Null if the code stays, or there is no data. */
export function newerCodeWarning(info: UpdateInfoResource, rollback: Rollback): string | null {
  if (info.has_data !== true || !changesCode(rollback)) return null;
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
